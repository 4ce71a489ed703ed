/** The ways in which writes and fragments reach their vnodes, as the metrics count them. */
import { startCluster, type LocalDnode } from '@tdnode/testcluster';
import { sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { startWorker } from './local-worker.ts';

const TABLES = 24;
const tables = Array.from({ length: TABLES }, (_, i) => i);
const INSERT = `insert into ${tables.map((i) => `d.t${i} values (1600000000000, ${i})`).join(' ')}`;
const SELECT = 'select count(*), sum(v) from d.s';
const RESULT = [[TABLES, (TABLES * (TABLES - 1)) / 2]];

/** Each of three dnodes has four vgroups. */
async function start(replica = 1) {
  const cluster = await startCluster({
    dnodes: 3,
    settings: { maxVgroupsPerDb: 12 },
  });
  const { first } = cluster;
  await sql(first, `create database d keep 36500 vgroups 12 replica ${replica}`);
  await sql(first, 'create table d.s (ts timestamp, v int) tags (g int)');
  await sql(first, `create table ${tables.map((i) => `d.t${i} using d.s tags (${i})`).join(' ')}`);
  await until(() => first.core.dnode.health().peers.every((peer) => peer.isReachable));
  await sql(first, INSERT);
  return cluster;
}

/** The counters by their labels' values, or as `frames`. */
async function scrape({ rest }: LocalDnode): Promise<Map<string, number>> {
  const page = await (await fetch(`${rest}/metrics`)).text();
  const lines = page.matchAll(/^tdnode_transport_\w+(?:\{kind="(\w+)",\w+="(\w+)"\})? (\d+)$/gmu);
  return new Map(
    [...lines].map(([, kind, label, count]) => [
      kind ? `${kind} ${label}` : 'frames',
      Number(count),
    ]),
  );
}

async function countsOf(dnode: LocalDnode, work: () => Promise<unknown>): Promise<object> {
  const before = await scrape(dnode);
  await work();
  const added = [...(await scrape(dnode))].map(
    ([name, count]) => [name, count - before.get(name)!] as const,
  );
  return Object.fromEntries(added.filter(([, count]) => count > 0));
}

test('a query of eight remote vgroups takes two frames', async () => {
  const { first } = await start();
  expect(await countsOf(first, () => sql(first, INSERT))).toEqual({
    'write local': 4,
    'write forwarded': 8,
  });
  const expected = { 'query local': 4, 'query forwarded': 8, frames: 2 };
  // The later runs use the cached plan.
  for (let run = 0; run < 4; run++) {
    const select = async () => expect(await sql(first, SELECT)).toEqual(RESULT);
    expect(await countsOf(first, select)).toMatchObject(expected);
  }
  for (const streamed of [
    'select * from d.s order by ts',
    'select sum(v) from d.s group by g order by sum(v)',
  ])
    expect(await countsOf(first, () => sql(first, streamed))).toMatchObject(expected);
});

test("a worker's requests count once, through the main thread or over its own connections", async () => {
  const { first, dnodes } = await start();
  const worker = startWorker(first);
  const insert = () => countsOf(first, () => worker.run(INSERT));
  expect(await insert()).toEqual({
    'write local': 4,
    'write forwarded': 8,
    'write no_thread_connection': 8,
  });
  for (const dnode of dnodes.slice(1)) startWorker(dnode);
  await until(async () => expect(await insert()).toEqual({ 'write local': 4, 'write thread': 8 }));
  expect(await countsOf(first, () => worker.run(SELECT))).toMatchObject({
    'query local': 4,
    'query thread': 8,
    frames: 2,
  });
});

test('only the vgroup with a large result continues by RPC', async () => {
  const { first } = await start();
  const rows = Array.from({ length: 9000 }, (_, i) => `(${1_600_000_000_001 + i},1)`).join('');
  for (const table of tables) {
    const counts = await countsOf(first, () => sql(first, `select * from d.t${table}`));
    if ('query local' in counts) continue;
    await sql(first, `insert into d.t${table} values ${rows}`);
    break;
  }
  const select = async () =>
    expect(await sql(first, 'select * from d.s')).toHaveLength(9000 + TABLES);
  await until(async () =>
    expect(await countsOf(first, select)).toMatchObject({
      'query rpc': 1,
      'query streamed_result': 1,
      frames: 2,
    }),
  );
});

test('the vgroups whose leader has left are retried on other replicas', async () => {
  const { first, dnodes } = await start(3);
  expect(await sql(first, SELECT)).toEqual(RESULT);
  await dnodes[2]!.stop();
  expect(await sql(first, SELECT)).toEqual(RESULT);
});
