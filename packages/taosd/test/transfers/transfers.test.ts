/** Placement, backups and dumps of sources and pipes. Their broker and target are unreachable. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { reservePorts } from '@tdnode/launch';
import { until, endPoint, sql } from '@tdnode/testkit';
import { afterAll, expect, test } from 'vitest';
import { clusterOf } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';
import { runTool } from '../run-tool.ts';

const folder = mkdtempSync(join(tmpdir(), 'transfers-'));
const unused = await reservePorts();
const SETTINGS = {
  numOfMnodes: 1,
  backupTarget: pathToFileURL(folder).href,
  mqttBroker: `hall mqtt://u:s3cret@127.0.0.1:${unused.port}`,
  pipeTarget: `centre http://127.0.0.1:${unused.port} token=tdn.u.s3cret`,
};
afterAll(() => {
  unused.release();
  rmSync(folder, { recursive: true });
});

const listed = async (dnode: Taosd) => [
  ...(await sql(dnode, 'show sources')),
  ...(await sql(dnode, 'show pipes')),
];
const statuses = async (dnode: Taosd) => (await listed(dnode)).map((row) => row[2]);

/** Creates `count` sources and as many pipes. */
async function createTransfers(dnode: Taosd, count: number): Promise<void> {
  await sql(dnode, 'create database d');
  await sql(dnode, 'create stable d.m (ts timestamp, v int) tags (g int)');
  await until(async () => (await dnode.metrics())['tdnode_feature_level']! >= 36);
  for (let i = 0; i < count; i++) {
    await sql(dnode, `create source t${i} from hall topic 'a/{b}' into d.r`);
    await sql(dnode, `create pipe t${i} from stable d.m to centre`);
  }
}

test('they are spread over the dnodes, controlled from any, and move when one dies', async () => {
  const cluster = await clusterOf(1, { ...SETTINGS, stream: 0 });
  const { first } = cluster;
  await createTransfers(first, 6);
  const second = await cluster.join({ role: 1 });
  const untilFailingOn = (...dnodes: Taosd[]) =>
    until(async () => {
      const found = (await listed(first)).map((row) => row.slice(2, 4).join(' '));
      expect(new Set(found)).toEqual(new Set(dnodes.map((one) => `failing ${endPoint(one)}`)));
    });
  await untilFailingOn(first, second);
  const name = String(
    (await sql(first, 'show pipes')).find((row) => row[3] === endPoint(second))![0],
  );
  const metric = (status: string) => `tdnode_pipe_status{db="d",pipe="${name}",status="${status}"}`;
  await sql(first, `pause pipe ${name}`);
  await until(async () => (await second.metrics())[metric('paused')] === 1);
  await until(async () =>
    expect(Object.keys(await first.metrics()).join()).not.toContain(`pipe="${name}"`),
  );
  await sql(second, `resume pipe ${name}`);
  await until(async () => (await second.metrics())[metric('failing')] === 1);
  await second.stop('SIGKILL');
  await untilFailingOn(first);
  const shown = JSON.stringify([await listed(first), await sql(first, 'show variables')]);
  const log = await first.finalLog();
  expect(log).toContain(`: pause pipe ${name}`);
  expect(log).toContain('source t0 failed and is retried');
  expect(shown + log + first.output).not.toContain('s3cret');
});

test('they come back paused from a backup and from a dump', async () => {
  const { first: taosd } = await clusterOf(1, SETTINGS);
  const dump = (...words: string[]) =>
    runTool('taosdump', ['-h', 'localhost', '-P', String(taosd.port), ...words], folder);
  const restore = async (text: string) => JSON.stringify(await sql(taosd, `restore ${text}`));
  await createTransfers(taosd, 1);
  const statements = await sql(taosd, 'show statements');
  const clientIds = () => sql(taosd, 'select client_id from information_schema.ins_sources');
  const ids = await clientIds();
  await sql(taosd, 'backup database d');
  await dump('-o', 'dump', '-D', 'd');
  expect(await restore('database d as e')).toContain('pipe t0 is left out');
  for (const bringBack of [
    () => restore('database d'),
    async () => (await dump('-i', 'dump')).err,
  ]) {
    await sql(taosd, 'drop database d');
    const message = await bringBack();
    expect(message).toContain('source t0 is paused until you run: resume source t0');
    expect(message).toContain('pipe t0 is paused');
    expect(await statuses(taosd)).toEqual(['paused', 'paused']);
    expect(await sql(taosd, 'show statements')).toEqual(statements);
    expect(await clientIds()).toEqual(ids);
  }
  await sql(taosd, 'resume pipe t0');
  expect((await dump('-i', 'dump')).err).toBe('');
  await until(async () => expect(await statuses(taosd)).toEqual(['paused', 'failing']));
});
