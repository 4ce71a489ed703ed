/**
 * Across stops and kills, every window of a continuous query is stored exactly once and equals the
 * result of the select. In a cluster, another dnode takes the query over.
 */
import { startCluster, startDnode, type LocalDnode } from '@tdnode/testcluster';
import { expectEqualReplicas, until, endPoint, sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { STREAM_DELAYS, createTables, expectWhole, startWriter, timesOf } from './windows.ts';

test.each(['ms', 'ns'])(
  'across restarts and kills, every window is stored once and is complete, in %s',
  async (unit) => {
    const dnode = await startDnode(STREAM_DELAYS);
    await createTables(dnode, `precision '${unit}'`);
    const calls = 'count(*), sum(v), last(v)';
    await sql(dnode, `create table d.w as select ${calls} from d.m interval(500a) fill(null)`);
    const heads = (await sql(dnode, 'describe d.w')).map(([name]) => name);
    expect(heads).toEqual(['ts', 'count___', 'sum_v_', 'last_v_']);
    const count = async (): Promise<number> => (await sql(dnode, 'select * from d.w')).length;
    let windows = 0;
    const writer = startWriter([dnode]);
    for (const end of ['kill', 'stop', 'kill'] as const) {
      await until(async () => (await count()) >= windows + 3);
      await dnode[end]();
      await dnode.start();
      windows = await count();
    }
    await until(async () => (await count()) >= windows + 3);
    await writer.stop();
    await expectWhole(dnode, 500, calls);
    const [stream] = await sql(dnode, 'show streams');
    expect(stream!.slice(1, 4)).toEqual(['root', 'd.w', endPoint(dnode)]);
    expect(stream!.slice(7, 8)).toEqual([`select ${calls} from d.m interval(500a) fill(null)`]);
    await sql(dnode, 'drop table d.w');
    expect(await sql(dnode, 'show streams')).toEqual([]);
  },
);

test('another dnode takes over without a gap when the running one is killed', async () => {
  const cluster = await startCluster({ dnodes: 3, settings: { ...STREAM_DELAYS, numOfMnodes: 3 } });
  const { first, dnodes } = cluster;
  await until(async () => (await sql(first, 'show mnodes')).length === 3);
  await createTables(first, 'replica 3 quorum 2');
  await sql(dnodes[1]!, 'create table d.w as select count(*) from d.m interval(1s) fill(null)');
  const writer = startWriter(dnodes);
  const isAt = (dnode: LocalDnode, windows: number) => async (): Promise<boolean> => {
    const answer = await dnode.sql('select count(*) from d.w').catch(() => undefined);
    return Number(answer?.data?.[0]?.[0] ?? 0) >= windows;
  };
  await until(isAt(first, 3));
  const [stream] = await sql(first, 'show streams');
  const runner = dnodes.find((dnode) => endPoint(dnode) === stream![3])!;
  const other = dnodes.find((dnode) => dnode !== runner)!;
  const runnerId = dnodes.indexOf(runner) + 1;
  const killedAt = cluster.clock.now();
  await runner.kill();
  await until(isAt(other, 3 + 6));
  await writer.stop();
  const rows = await sql(other, 'select * from d.w');
  const times = timesOf(rows);
  expect(times).toEqual(times.map((_, i) => times[0]! + i * 1000));
  expect(times.at(-1)).toBeGreaterThan(killedAt);
  const [moved] = await sql(other, 'show streams');
  expect(moved![3]).not.toBe(endPoint(runner));
  // A write that was in flight at the kill may have arrived after its window was computed.
  const wanted = new Map(
    (await sql(other, 'select count(*) from d.m interval(1s)')).map(([ts, n]) => [ts, n]),
  );
  const calm = rows.filter((_, i) => Math.abs(times[i]! - killedAt) > 4000);
  expect(calm.length).toBeGreaterThan(0);
  for (const [ts, n] of calm) expect(n).toBe(wanted.get(ts) ?? null);
  // The dnode that runs it reports an error to the mnode.
  await sql(other, 'drop stable d.m');
  for (const dnode of dnodes.filter((one) => one !== runner))
    await until(async () => {
      const [state] = await sql(dnode, 'show cluster streams');
      return state![3] === 'failing' && Number(state![4]) > 0 && String(state![6]).includes('d.m');
    });
  await expectEqualReplicas(other, 'd', [runnerId]);
});
