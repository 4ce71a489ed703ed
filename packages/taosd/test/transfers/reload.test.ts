/** Running sources, pipes and alert rules follow a reload of taos.cfg. */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Cable } from '@tdnode/testcluster';
import { until, sql, skipUnless } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { clusterOf } from '../cluster-harness.ts';
import { waitForLog } from '../logs.ts';
import { hasMosquitto, newMosquitto } from './mosquitto.ts';
import { pipeToken, restPortOf, untilPipe } from '../../../pipes/test/pipe-harness.ts';

test('remotes are added, changed and removed without a restart', async (context) => {
  skipUnless(context, hasMosquitto, 'needs mosquitto and mosquitto_pub');
  const { first: taosd } = await clusterOf(1, { httpWorkers: 2, backupTarget: '/folder' });
  await waitForLog(taosd, 'backups will fail: backupTarget must be file:///folder');
  const { first: centre } = await clusterOf(1);
  const token = await pipeToken(centre);
  const paths: unknown[] = [];
  const receiver = createServer((request, response) => response.end(() => paths.push(request.url)));
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void receiver.close());
  const file = `${taosd.dir}/cfg/taos.cfg`;
  const base = readFileSync(file, 'utf8');
  const reload = async (outcome: string, ...lines: string[]) => {
    writeFileSync(file, base + lines.join('\n'));
    process.kill(taosd.pid, 'SIGHUP');
    await waitForLog(
      taosd,
      `alertTarget ops ${outcome}, mqttBroker hall ${outcome}, pipeTarget centre ${outcome}`,
    );
  };
  for (const server of [taosd, centre]) await sql(server, 'create database d');
  await sql(taosd, 'create table d.t (ts timestamp, v int)');
  await sql(taosd, 'insert into d.t values (now, 1)');

  for (const outcome of ['added', 'changed']) {
    const broker = await newMosquitto();
    await broker.start();
    const cable = await Cable.open(restPortOf(centre));
    onTestFinished(() => cable.close());
    await reload(
      outcome,
      `alertTarget ops alertmanager http://127.0.0.1:${(receiver.address() as AddressInfo).port}/${outcome}`,
      `mqttBroker hall ${broker.url}`,
      `pipeTarget centre http://127.0.0.1:${cable.port} token=${token}`,
    );
    if (outcome === 'added') {
      await sql(taosd, "create source s from hall topic 'a/{b}' into d.m");
      await sql(taosd, 'create pipe p from database d to centre');
      await sql(taosd, 'create alert a every 1s notify ops as select last(v) from d.t');
    }
    await until(async () => {
      await broker.publish(`a/${outcome}`, '{"v":1}');
      const { data = [] } = await centre.sql(`select v from d.m where b = '${outcome}'`);
      return data.length > 0;
    });
    expect(cable.bytes).toBeGreaterThan(0);
    await until(() => paths.join().includes(outcome));
  }

  await reload('removed');
  await untilPipe(taosd, 'p', { status: 'failing' });
  for (const [kind, error] of Object.entries({
    sources: 'no mqttBroker hall',
    pipes: 'no pipeTarget centre',
    alerts: 'no such alertTarget',
  }))
    await until(async () => expect(String(await sql(taosd, `show ${kind}`))).toContain(error));
  expect(await taosd.finalLog()).not.toContain(token);
});
