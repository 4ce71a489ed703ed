/** What a restore pauses, leaves out and brings back. */
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { objectsOf } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { TABLES, openSite } from './direct-setup.ts';

/** The settings for a broker and a pipe target that close every connection. */
async function closedRemotes() {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    mqttBroker: `hall mqtt://${address}`,
    pipeTarget: `far http://${address} token=tdn.u.x`,
  };
}

/** Backs up `d` after these statements, and returns an empty server with the same target. */
async function elsewhere(...statements: string[]) {
  const remotes = await closedRemotes();
  const first = await openSite(remotes);
  await first.run(...TABLES, ...statements, 'backup database d');
  const site = await openSite({ ...remotes, backupTarget: `file://${first.target}` });
  site.clock.advance(1000);
  return site;
}

const PIPE = 'create pipe p from database d to far';
const SOURCE = "create source s from hall topic 'p/a' into d.`{measurement}` format line";

test('sources and pipes come back paused, and only under the old name', async () => {
  const { server, run } = await elsewhere(PIPE, SOURCE);
  const statuses = async () =>
    [
      ...(await objectsOf(server.dnode, 'show pipes')),
      ...(await objectsOf(server.dnode, 'show sources')),
    ].map(({ name, status }) => [name, status]);
  expect(String(await run('restore database d as e'))).toMatch(/pipe p is left out/u);
  expect(await statuses()).toEqual([]);
  expect(String(await run('restore database d'))).toContain('resume pipe p');
  expect(await statuses()).toEqual([
    ['p', 'paused'],
    ['s', 'paused'],
  ]);
});

test('a supertable is restored without the states of its rollup', async () => {
  const { run } = await elsewhere('create tsma daily on m function(sum(v)) interval(1d)');
  expect(String(await run('restore stable d.m'))).toContain('states of rollup daily are left out');
});

test('the extremes of integers come back in rows, tags and the states of a rollup', async () => {
  const { server, run, clock } = await openSite({ sqlDialect: 3, maxFirstStreamCompDelay: 1000 });
  await run(
    'create database d',
    'create table m (ts timestamp, a tinyint, b smallint unsigned) tags (k int)',
    'insert into t using m tags (-2147483648) values (now - 3d, -128, 65535) (now - 2d, null, null)',
    'create tsma daily on m function(min(a), max(b), count(a)) interval(1d)',
  );
  const totals = 'select min(a), max(b), count(a), k from @.m partition by k';
  await server.advanceUntil(1000, async () => {
    expect(String(await run(`explain ${totals.replace('@', 'd')}`))).toContain('rollup daily');
  });
  await run('backup database d');
  clock.advance(1000);
  await run('restore database d as e');
  for (const db of ['d', 'e'])
    expect(await run(totals.replace('@', db))).toEqual([[-128, 65_535, 1, -(2 ** 31)]]);
});
