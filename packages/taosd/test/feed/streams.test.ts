/**
 * Continuous queries on real servers. Across stops and kills, every window is stored exactly once
 * and equals the result of the select. In a cluster, another dnode takes them over.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import {
  pause,
  until,
  endPoint,
  sql,
  type SqlResponse,
  expectEqualReplicas,
} from '@tdnode/testkit';
import { afterEach, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import { startTaosd, type Taosd } from '../harness.ts';
import { runTool } from '../run-tool.ts';

/**
 * Allows rows to be late by most of a window, since a busy machine may take that long between `now`
 * and the write.
 */
const SETTINGS = {
  streamCompDelayRatio: 0.9,
  maxFirstStreamCompDelay: 1000,
  retryStreamCompDelay: 200,
};

let disposable: { dispose(): Promise<void> } | undefined;
afterEach(async () => {
  await disposable?.dispose();
  disposable = undefined;
});

type Rows = NonNullable<SqlResponse['data']>;

/** Times (ms) in the first column. */
function timesOf(rows: Rows): number[] {
  return rows.map(([ts]) => Date.parse(`${String(ts).replace(' ', 'T')}Z`));
}

/** Writes a row every few ms through any dnode that responds, until stopped. */
function startWriter(taosds: readonly Taosd[]): { stop: () => Promise<void> } {
  let isStopped = false;
  const write = async (): Promise<void> => {
    for (let i = 0; !isStopped; i++) {
      const taosd = taosds[i % taosds.length]!;
      const text = `insert into d.t${i % 3} values (now, ${i % 100})`;
      await taosd.sql(text).catch(() => undefined);
      await pause(10);
    }
  };
  const work = write();
  return {
    stop: () => {
      isStopped = true;
      return work;
    },
  };
}

async function createTables(taosd: Taosd, options = ''): Promise<void> {
  await sql(taosd, `create database d ${options}`);
  await sql(taosd, 'create table d.m (ts timestamp, v int) tags (g int)');
  for (let t = 0; t < 3; t++) await sql(taosd, `create table d.t${t} using d.m tags (${t})`);
}

/**
 * Expects exactly one row per window from the first to the last, each equal to the result of the
 * select.
 */
async function expectWhole(taosd: Taosd, stepMs: number, calls: string): Promise<void> {
  // A row that came too late for its window is added by a later run.
  await until(async () => {
    const rows = await sql(taosd, 'select * from d.w');
    const times = timesOf(rows);
    expect(times).toEqual(times.map((_, i) => times[0]! + i * stepMs));
    const wanted = await sql(taosd, `select ${calls} from d.m interval(${stepMs}a)`);
    const byTime = new Map(wanted.map((row) => [row[0], row]));
    for (const row of rows) {
      const empty = [row[0], ...row.slice(1).map(() => null)];
      expect(row).toEqual(byTime.get(row[0]) ?? empty);
    }
  });
}

test('across restarts and kills, every window is stored once and is complete', async () => {
  const taosd = await startTaosd(SETTINGS);
  disposable = taosd;
  await createTables(taosd);
  const calls = 'count(*), sum(v), last(v)';
  await sql(taosd, `create table d.w as select ${calls} from d.m interval(500a) fill(null)`);
  const heads = (await sql(taosd, 'describe d.w')).map(([name]) => name);
  expect(heads).toEqual(['ts', 'count___', 'sum_v_', 'last_v_']);
  const count = async (): Promise<number> => (await sql(taosd, 'select * from d.w')).length;
  let windows = 0;
  const writer = startWriter([taosd]);
  for (const signal of ['SIGKILL', 'SIGTERM', 'SIGKILL'] as const) {
    await until(async () => (await count()) >= windows + 3);
    await taosd.stop(signal);
    await taosd.start();
    windows = await count();
  }
  await until(async () => (await count()) >= windows + 3);
  await writer.stop();
  await expectWhole(taosd, 500, calls);
  const [stream] = await sql(taosd, 'show streams');
  expect(stream!.slice(1, 4)).toEqual(['root', 'd.w', endPoint(taosd)]);
  expect(stream!.slice(7, 8)).toEqual([`select ${calls} from d.m interval(500a) fill(null)`]);
  await sql(taosd, 'drop table d.w');
  expect(await sql(taosd, 'show streams')).toEqual([]);
});

test('a nanosecond query resumes after its last row when dumped and restored', async () => {
  const taosd = await startTaosd(SETTINGS);
  const folder = mkdtempSync(path.join(tmpdir(), 'streams-'));
  disposable = {
    dispose: async () => {
      await taosd.dispose();
      rmSync(folder, { recursive: true });
    },
  };
  await createTables(taosd, "precision 'ns'");
  const select = 'select count(*), sum(v), last(v) from m interval(500a) fill(null)';
  expect(await taosd.sql(`create table w as ${select}`, '/rest/sql/d')).toMatchObject({ rows: 1 });
  const parts = 'select max(v) from d.m partition by tbname interval(500a)';
  await sql(taosd, `create table d.parts as ${parts}`);
  const count = async (): Promise<number> => (await sql(taosd, 'select * from d.w')).length;
  const writer = startWriter([taosd]);
  await until(async () => (await count()) >= 3);
  await writer.stop();
  await until(async () => (await count()) >= 6);
  await expectWhole(taosd, 500, 'count(*), sum(v), last(v)');
  const at = ['-h', 'localhost', '-P', String(taosd.port)];
  await runTool('taosdump', [...at, '-o', 'out', 'd'], folder);
  await sql(taosd, 'drop database d');
  await runTool('taosdump', [...at, '-i', 'out'], folder);
  const streams = await sql(taosd, 'show streams');
  expect(streams.map((stream) => [stream[2], stream[7]])).toEqual([
    ['d.w', select],
    ['d.parts', parts],
  ]);
  expect(await sql(taosd, 'select count(tbname) from d.parts')).toEqual([[3]]);
  const restored = await count();
  expect(restored).toBeGreaterThanOrEqual(6);
  await until(async () => (await count()) >= restored + 3);
  await expectWhole(taosd, 500, 'count(*), sum(v), last(v)');
});

test('another dnode takes over without a gap when the running one is killed', async () => {
  const cluster = new TestCluster({ ...SETTINGS, numOfMnodes: 3 });
  disposable = cluster;
  for (let i = 0; i < 3; i++) await cluster.join();
  const { first, dnodes } = cluster;
  await until(async () => (await sql(first, 'show mnodes')).length === 3);
  await createTables(first, 'replica 3 quorum 2');
  await sql(dnodes[1]!, 'create table d.w as select count(*) from d.m interval(1s) fill(null)');
  const writer = startWriter(dnodes);
  const isAt = (taosd: Taosd, windows: number) => async (): Promise<boolean> => {
    const answer = await taosd.sql('select count(*) from d.w').catch(() => undefined);
    return Number(answer?.data?.[0]?.[0] ?? 0) >= windows;
  };
  await until(isAt(first, 3));
  const [stream] = await sql(first, 'show streams');
  const runner = dnodes.find((dnode) => endPoint(dnode) === stream![3])!;
  const other = dnodes.find((dnode) => dnode !== runner)!;
  const runnerId = (await cluster.stateOf(runner))!.id;
  const killedAt = Date.now();
  await runner.stop('SIGKILL');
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
