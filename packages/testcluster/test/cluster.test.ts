import { BUILD_LEVEL, OLDEST_LEVEL } from '@tdnode/contracts';
import { ManualClock, refusal, sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { startCluster, startDnode } from '../src/cluster.ts';
import type { LocalDnode } from '../src/local-dnode.ts';

const DAY_MS = 86_400_000;

async function statesOf(dnode: LocalDnode): Promise<unknown[] | undefined> {
  const { data } = await dnode.sql('show dnodes');
  return data?.map((row) => row[4]);
}

test.each([
  [{}, BUILD_LEVEL],
  [{ level: OLDEST_LEVEL }, OLDEST_LEVEL],
])('with %o the dnode is at level %i', async (options, level) => {
  const { first } = await startCluster(options);
  expect(first.core.dnode.features.current()).toBe(level);
});

test('a wrong setting is refused', async () => {
  await expect(startDnode({ dropGrase: 1 })).rejects.toThrow('dropGrase');
});

test('a kill keeps what was acknowledged, flushes nothing, and answers no running request', async () => {
  const dnode = await startDnode();
  await sql(dnode, 'create database d');
  await sql(dnode, 'create table d.t (ts timestamp, v int)');
  await sql(dnode, 'insert into d.t values (now, 1)');
  const running = dnode.sql('insert into d.t values (now + 1s, 2)').then(
    () => 'answered',
    () => 'lost',
  );
  await dnode.kill();
  expect(await running).toBe('lost');
  const files = dnode.fs.list('/data/vnode/vnode2/tsdb');
  expect(files.filter((name) => name.endsWith('.seg'))).toEqual([]);
  await dnode.start();
  expect(await sql(dnode, 'select v from d.t')).toEqual([[1]]);
});

test('an advance runs the work that becomes due', async () => {
  const cluster = await startCluster({ clock: new ManualClock(), settings: { dropGrace: 3600 } });
  await sql(cluster.first, 'create database d');
  await sql(cluster.first, 'drop database d');
  expect(await sql(cluster.first, 'show dropped')).toHaveLength(1);
  await cluster.advance(DAY_MS);
  expect(await sql(cluster.first, 'show dropped')).toEqual([]);
});

test('a dnode that is cut off cannot write, and catches up when its links return', async () => {
  const cluster = await startCluster({ dnodes: 3, settings: { numOfMnodes: 3 } });
  const [one, two, three] = cluster.dnodes;
  await sql(one, 'create database d replica 3 quorum 2');
  await sql(one, 'create table d.t (ts timestamp, v int)');
  await sql(three, 'insert into d.t values (now, 1)');

  for (const other of [one, two]) cluster.cut(three, other);
  await cluster.advance(10_000);
  await until(async () => expect(await statesOf(one)).toEqual(['ready', 'ready', 'offline']));
  await sql(one, 'insert into d.t values (now, 2)');
  await refusal(three, 'create database e');

  for (const other of [one, two]) cluster.heal(three, other);
  await until(async () => expect(await statesOf(three)).toEqual(['ready', 'ready', 'ready']));
  await one.kill();
  await until(async () => expect((await three.sql('select v from d.t')).data).toEqual([[1], [2]]));
});
