/** A database whose tables have comments, expiry and TIMESTAMP tags. */
import type { ServerClient } from '@tdnode/testkit';
import { expect } from 'vitest';
import { ProtocolClient } from '../../protocols/test/protocol-client.ts';

export const COMMENTS = [
  ['a', "it's\ntwo \\ lines"],
  ['m', '电表'],
  ['n', 'normal'],
];
export const TAGS = [
  ['a', '2020-01-01T00:00:00.123456789Z'],
  ['b', null],
];

/** Runs a statement in dialect 3, and returns its rows. */
export async function run(server: ServerClient, sql: string): Promise<unknown[][]> {
  const { text, headers } = await new ProtocolClient(server).post('/rest/sql?dialect=3', sql);
  const { data } = JSON.parse(text) as { data?: unknown[][] };
  if (data === undefined) throw new Error(`${sql}: ${headers.get('x-taos-detail') ?? text}`);
  return data;
}

export async function fill(server: ServerClient, db: string): Promise<void> {
  await run(server, `create database ${db} vgroups 2 precision 'ns' expire_tables 1`);
  await run(
    server,
    `create stable ${db}.m (ts timestamp, v int) tags (built timestamp) comment '电表'`,
  );
  await run(
    server,
    `create table ${db}.a using ${db}.m tags ('2020-01-01 00:00:00.123456789') comment 'it''s\\ntwo \\\\ lines' ${db}.b using ${db}.m tags (null) ttl 5`,
  );
  await run(server, `create table ${db}.n (ts timestamp, v int) comment 'normal' ttl 7`);
  await run(server, `insert into ${db}.a values (now - 1h, 1) ${db}.b values (now - 1h, 2)`);
}

export async function expectFilled(server: ServerClient, db: string): Promise<void> {
  expect(
    (await run(server, `show ${db}.comments`)).toSorted(([a], [b]) =>
      String(a).localeCompare(String(b)),
    ),
  ).toEqual(COMMENTS);
  expect(await run(server, `select tbname, built from ${db}.m order by v`)).toEqual(TAGS);
  expect(String(await run(server, `show create database ${db}`))).toContain(' EXPIRE_TABLES 1');
  expect(String(await run(server, `show create table ${db}.b`))).toContain(' TTL 5');
  expect(String(await run(server, `show create table ${db}.n`))).toContain(' TTL 7');
}
