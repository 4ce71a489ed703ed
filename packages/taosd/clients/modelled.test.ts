/**
 * Clients that are not run here. Their requests are modelled on the real ones, with the documented
 * settings; none is captured traffic.
 */
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { taosd } from '../test/shared-server.ts';
import { blocksOf } from './pages.ts';
import { untilStored } from './program.ts';

function settings(page: string, language: string): string {
  return blocksOf(page, [language], taosd.port + 11)[0]!.code;
}

function value(text: string, name: string): string {
  return new RegExp(`\\b${name}(?: =|:) "?([^\\s",}]+)`, 'u').exec(text)![1]!;
}

function authorization(user: string, password: string): string {
  return `Basic ${btoa(`${user}:${password}`)}`;
}

test("Grafana's InfluxDB source", async () => {
  const yaml = settings('grafana', 'yaml');
  const headers = { authorization: authorization(value(yaml, 'user'), value(yaml, 'password')) };
  const url = value(yaml, 'url');
  const db = value(yaml, 'dbName');
  const body = 'room,place=cellar temperature=21.5 1700000000';
  await fetch(`${url}/write?db=${db}&precision=s`, { method: 'POST', headers, body });
  const q = `SELECT mean("temperature") AS "t" FROM "room" WHERE time >= 0ms and time <= 1800000000000ms GROUP BY time(1000d), "place"::tag fill(none) ORDER BY time ASC`;
  const answer = await fetch(`${url}/query?${new URLSearchParams({ db, epoch: 'ms', q })}`, {
    headers,
  });
  expect(await answer.json()).toMatchObject({
    results: [{ series: [{ name: 'room', tags: { place: 'cellar' }, columns: ['time', 't'] }] }],
  });
});

test('Telegraf', async () => {
  const toml = settings('telegraf', 'toml');
  const url = /urls = \["([^"]+)"\]/u.exec(toml)![1]!;
  const db = value(toml, 'database');
  const headers = {
    authorization: authorization(value(toml, 'username'), value(toml, 'password')),
    'user-agent': 'Telegraf/1.28.5 Go/1.21.3',
  };
  const form = { ...headers, 'content-type': 'application/x-www-form-urlencoded' };
  const create = new URLSearchParams({ q: `CREATE DATABASE "${db}"` });
  expect(
    (await fetch(`${url}/query`, { method: 'POST', headers: form, body: create })).status,
  ).toBe(200);
  const packed = {
    ...headers,
    'content-encoding': 'gzip',
    'content-type': 'text/plain; charset=utf-8',
  };
  const body = gzipSync('cpu,cpu=cpu0,host=a usage_user=1.5,usage_idle=98.5 1700000000000000000\n');
  const written = await fetch(`${url}/write?consistency=any&db=${db}`, {
    method: 'POST',
    headers: packed,
    body,
  });
  expect(written.status).toBe(204);
  await untilStored(taosd, `select usage_user from ${db}.cpu`);
});

test('EMQX', async () => {
  const fill = (template: string): string =>
    template
      .replaceAll('${clientid}', 'c1')
      .replaceAll('${timestamp}', '1700000000000')
      .replaceAll('${payload.temperature}', '21.5');
  await taosd.sql('create database emqx');
  await taosd.sql(
    'create table emqx.devices (ts timestamp, temperature double) tags (client binary(64))',
  );
  const headers = { authorization: authorization('root', 'taosdata') };
  const post = (where: string, body: string): Promise<Response> =>
    fetch(taosd.rest + where, { method: 'POST', headers, body });
  expect((await post('/rest/sql/emqx', fill(settings('emqx', 'sql')))).status).toBe(200);
  await untilStored(taosd, 'select temperature from emqx.t_c1');
  const line = fill(settings('emqx', 'text'));
  expect((await post('/write?db=emqx_lines&precision=ms', line)).status).toBe(204);
  await untilStored(taosd, 'select temperature from emqx_lines.devices');
});
