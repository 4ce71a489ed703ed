/** What a shortage of space gives up, and what copies and compactions may take. */
import { LATE_SPACE_MS } from '@tdnode/common';
import type { LocalCluster } from '@tdnode/testcluster';
import { objectsOf, sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { HttpStream } from '../../http/test/http-stream.ts';
import {
  MIB,
  ROWS_PER_MIB,
  T0,
  createDatabase,
  joinOnDisk,
  leaveFree,
  load,
  spaceOf,
  startOnDisks,
} from './small-disks.ts';

const MINIMAL_MIB = 16;
const MINIMAL = { minimalDataDirGB: MINIMAL_MIB / 1024 };
/** Longer than a shortage waits for space that was given up. */
const SETTLE_MS = 15_000;

async function run(cluster: LocalCluster, ...statements: string[]): Promise<void> {
  for (const text of statements) await sql(cluster.first, text);
  await cluster.advance(1000);
}

async function keptNames({ first }: LocalCluster): Promise<string[]> {
  return (await sql(first, 'show dropped')).map((row) => String(row[2])).toSorted();
}

function untilSpace(cluster: LocalCluster, expected: Record<string, number>): Promise<void> {
  const near = Object.entries(expected).map(([name, size]) => [name, expect.closeTo(size, 0)]);
  return cluster.advanceUntil(1000, async () =>
    expect(await spaceOf(cluster)).toMatchObject(Object.fromEntries(near)),
  );
}

test('a shortage gives up the oldest of any kind, and no more than it needs', async () => {
  const cluster = await startOnDisks([48], MINIMAL);
  const { first } = cluster;
  for (const db of ['d', 'c', 'feed']) await createDatabase(first, db);
  for (const table of ['d.a', 'd.b', 'c.t', 'd.e', 'd.live'])
    await load(first, table, 2 * ROWS_PER_MIB);
  await run(cluster, 'flush database d', 'flush database c', 'drop table d.a');
  await run(cluster, `delete from d.b where ts >= ${T0}`, 'flush database d');
  await run(cluster, 'create topic rows as select * from feed.s');
  // WAL files of the same millisecond are given up together.
  for (let from = 0; from < 2 * ROWS_PER_MIB; from += ROWS_PER_MIB / 2) {
    await load(first, 'feed.t', ROWS_PER_MIB / 2, from);
    await cluster.advance(1);
  }
  await run(cluster, 'flush database feed');
  await run(cluster, 'drop database c');
  await run(cluster, 'drop table d.e');
  await untilSpace(cluster, { live: 4, dropped: 6, retained_wal: 2, garbage: 0, other: 0 });
  const undo = (await spaceOf(cluster))['undo']!;

  const afterLacking = async (mebibytes: number): Promise<string[]> => {
    leaveFree(first, MINIMAL_MIB - mebibytes);
    await cluster.advanceUntil(1000, () => first.fs.freeBytes() >= MINIMAL_MIB * MIB);
    await cluster.advance(3000);
    return keptNames(cluster);
  };
  expect(await afterLacking(1)).toEqual(['b', 'c', 'e']);
  await untilSpace(cluster, { retained_wal: 2 });
  expect(await afterLacking(undo + 0.8)).toEqual(['c', 'e']);
  await untilSpace(cluster, { retained_wal: 1 });
  expect(await afterLacking(2)).toEqual(['e']);
  await untilSpace(cluster, { retained_wal: 0, dropped: 2 });
  await sql(first, 'undrop table d.e');
  expect(await sql(first, 'select count(*) from d.s')).toEqual([[4 * ROWS_PER_MIB]]);
  const metrics = await (
    await fetch(`${first.rest}/metrics`, {
      headers: { authorization: `Basic ${btoa('root:taosdata')}` },
    })
  ).text();
  expect(metrics).toMatch(/tdnode_disk_used_bytes\{folder="\/data",purpose="live".*\} \d{7}\n/u);
});

/** Drops four databases of 2 MiB, `a` first, and leaves the disk 1 MiB short. */
async function startShortOnLateDisk(): Promise<LocalCluster> {
  const cluster = await startOnDisks([48], MINIMAL);
  for (const db of ['a', 'b', 'c', 'd']) {
    await createDatabase(cluster.first, db);
    await load(cluster.first, `${db}.t`, 2 * ROWS_PER_MIB);
    await run(cluster, `flush database ${db}`);
    await run(cluster, `drop database ${db}`);
  }
  await untilSpace(cluster, { dropped: 8 });
  cluster.first.fs.freesLate = true;
  leaveFree(cluster.first, MINIMAL_MIB - 1);
  return cluster;
}

test('a file system that shows freed space late gives up no more than it lacks', async () => {
  const cluster = await startShortOnLateDisk();
  await cluster.advance(30_000);
  expect(await keptNames(cluster)).toEqual(['b', 'c', 'd']);
  cluster.first.fs.commit();
  await cluster.advance(3000);
  // The space that has shown does not count twice.
  cluster.first.fs.capacity -= 2 * MIB;
  await cluster.advance(SETTLE_MS);
  expect(await keptNames(cluster)).toEqual(['c', 'd']);
});

test('removed files whose space never shows stop counting as free', async () => {
  const cluster = await startShortOnLateDisk();
  await cluster.advance(LATE_SPACE_MS + SETTLE_MS);
  expect(await keptNames(cluster)).toEqual(['c', 'd']);
});

test.for([false, true])(
  'a compaction may go below the minimum, and costs no drop (space shows late: %s)',
  async (freesLate) => {
    const cluster = await startOnDisks([48], MINIMAL);
    await createDatabase(cluster.first, 'd');
    for (const table of ['d.a', 'd.b']) await load(cluster.first, table, 3 * ROWS_PER_MIB);
    await run(cluster, 'flush database d', 'drop table d.a');
    leaveFree(cluster.first, MINIMAL_MIB + 1);
    cluster.first.fs.freesLate = freesLate;
    await run(cluster, 'compact database d');
    await cluster.advance(SETTLE_MS);
    expect(await keptNames(cluster)).toEqual(['a']);
  },
);

test('a copy whose room was taken stops, says so, and ends when there is room', async () => {
  const cluster = await startOnDisks([48]);
  await createDatabase(cluster.first, 'd');
  await load(cluster.first, 'd.a', 6 * ROWS_PER_MIB);
  await run(cluster, 'flush database d');
  const second = await joinOnDisk(cluster, 24);
  await cluster.advance(2000);
  // The planner still has the report of an empty disk.
  leaveFree(second, 7);
  await sql(cluster.first, 'alter database d replica 2');
  await cluster.advanceUntil(500, async () => {
    if (second.fs.freeBytes() < 6 * MIB) throw new Error('the copy has begun');
    expect(await objectsOf(cluster.first, 'show cluster moves')).toMatchObject([
      { state: 'blocked' },
    ]);
  });
  second.fs.unlink('/foreign');
  await cluster.advanceUntil(1000, async () =>
    expect((await spaceOf(cluster, 2))['live']).toBeCloseTo(6, 0),
  );
});

test('a load whose memtable would not fit beside its WAL is flushed in time', async () => {
  const cluster = await startOnDisks([24]);
  await createDatabase(cluster.first, 'd');
  await load(cluster.first, 'd.a', 19 * ROWS_PER_MIB);
  await run(cluster, 'flush database d');
  await untilSpace(cluster, { live: 19, wal: 0 });
  expect(cluster.first.log.text).not.toContain('ENOSPC');
});

test('a follower leaves room for its flushes while it catches up', async () => {
  const backlogMib = 16;
  const cluster = await startOnDisks([256, 256, 24]);
  const small = cluster.dnodes[2]!;
  await createDatabase(cluster.first, 'd', 3);
  await run(cluster, 'create topic rows as select * from d.s');
  await small.stop();
  await cluster.advance(5000);
  await load(cluster.first, 'd.a', backlogMib * ROWS_PER_MIB);

  await small.start();
  await cluster.untilReady(small);
  await cluster.advanceUntil(500, async () => {
    const { live = 0, wal = 0 } = await spaceOf(cluster, 3);
    expect(live + wal).toBeCloseTo(backlogMib, 0);
  });
  expect(small.log.text).not.toContain('ENOSPC');
  await run(cluster, 'flush database d');
  await cluster.advanceUntil(500, async () =>
    expect((await spaceOf(cluster, 3))['live']).toBeCloseTo(backlogMib, 0),
  );
});

test('a subscriber is told that the leader has given up its WAL, although a follower has it', async () => {
  const cluster = await startOnDisks([48, 48, 48], MINIMAL);
  const { first } = cluster;
  await createDatabase(first, 'd', 3);
  await load(first, 'd.a', 1);
  await run(cluster, 'create topic rows as select ts from d.s');
  const subscribed = await HttpStream.open(first.rest, { topic: 'rows' });
  subscribed.close();
  await load(first, 'd.a', ROWS_PER_MIB, 1);
  await run(cluster, 'flush database d');
  const vnodes = await sql(first, 'show cluster vnodes');
  const leaderId = Number(vnodes.find(([, , db, role]) => db === 'd' && role === 'master')![1]);
  leaveFree(cluster.dnodes[leaderId - 1]!, MINIMAL_MIB - 4);
  await cluster.advance(SETTLE_MS);

  const resumed = await HttpStream.open(first.rest, { topic: 'rows', resume: subscribed.token });
  expect(await resumed.next()).toMatchObject({
    type: 'failure',
    detail: expect.stringContaining('outside the retained WAL of the leader'),
  });
  resumed.close();
});

test('inserts that have waited for space leave room for their flush', async () => {
  const tables = Array.from({ length: 20 }, (_, i) => `d.t${i}`);
  const cluster = await startOnDisks([32], { maxVgroupsPerDb: 1 });
  const { first } = cluster;
  await createDatabase(first, 'd');
  await run(cluster, 'create topic rows as select * from d.s');
  await load(first, 'd.a', 14 * ROWS_PER_MIB);

  await Promise.all(tables.map((table) => load(first, table, ROWS_PER_MIB / 2)));
  await cluster.advance(3000);
  expect(first.log.text).not.toContain('ENOSPC');
  await run(cluster, 'flush database d');
  await untilSpace(cluster, { live: 24, wal: 0 });
});
