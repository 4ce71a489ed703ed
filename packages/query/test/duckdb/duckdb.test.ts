/**
 * Random queries that combine clauses give DuckDB's results, as generated, rewritten and prepared. Even
 * cases run on one dnode and odd ones on three, and each also with another layout of vgroups or plans.
 * Case n is made from the seed n alone;
 * `TDNODE_SEED` is the first case and `TDNODE_CASES` their number.
 */
import type { DuckDBConnection, DuckDBInstance } from '@duckdb/node-api';
import { LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { sql, isFull, NO_FAILOVER, type SqlResponse } from '@tdnode/testkit';
import { Agent, request } from 'undici';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { withoutPushDown } from '../../src/tuning/rule-switches.ts';
import { difference, type Row } from './compare.ts';
import { makeDataSet, type DataSet } from './data.ts';
import { connectTo, duckRows, isAmbiguous, mayLackMemory, openDuckDB } from './oracle.ts';
import { makeCase, type Case, type Special } from './query.ts';

const FIRST = Number(process.env['TDNODE_SEED'] ?? 0);
const END = FIRST + Number(process.env['TDNODE_CASES'] ?? (isFull ? 50_000 : 250));
const ONLY = process.env['TDNODE_ONLY'] as Special | undefined;
/** The number of consecutive cases that share a data set. */
const PER_DATA_SET = 500;
const AT_ONCE = 4;
/** The cases from one split to the next, and the most times that a case is repeated during one. */
const PER_SPLIT = 50;
const MAX_REPEATS = 200;
const SHOWN_FAILURES = Number(process.env['TDNODE_SHOWN'] ?? 20);

const settings = {
  maxVgroupsPerDb: 3,
  minTablesPerVnode: 4,
  tableIncStepPerVnode: 4,
  restfulRowLimit: 1_000_000,
  queryTimeout: 20,
  ...NO_FAILOVER,
};
const [single, triple] = [new LocalCluster({ settings }), new LocalCluster({ settings })];
/** Large cases, joins and queries by device also run here, one at a time. They spill, and even small joins are arranged by size. */
const cramped = new LocalCluster({ settings: { ...settings, queryBufferSize: 2 } });
/** With this memory, `sd` counts as large, so the planner looks at its tags and sends small sides to it. */
const oneVgroup = { ...settings, maxVgroupsPerDb: 1, queryBufferSize: 12 };
const undivided = new LocalCluster({ settings: oneVgroup });
/** Runs its cases without push-down. It is separate, because a dnode caches plans. */
const central = new LocalCluster({ settings });
/** Its two dnodes start each data set with one vgroup. */
const splitting = new LocalCluster({ settings: oneVgroup });
const LAYOUTS = [
  ['in one vgroup', undivided],
  ['without push-down', central],
  ['in split vgroups', splitting],
] as const;
const clusters = [single, triple, cramped, undivided, central, splitting];
const dispatcher = new Agent();
let instance: DuckDBInstance;
let connections: DuckDBConnection[];

beforeAll(async () => {
  instance = await openDuckDB();
  connections = await Promise.all(Array.from({ length: AT_ONCE }, () => connectTo(instance)));
  for (const cluster of [...clusters, triple, triple, splitting]) await cluster.join();
});
afterAll(async () => {
  await dispatcher.close();
  for (const duck of connections) duck.closeSync();
  instance.closeSync();
});

function startsSplit(seed: number): boolean {
  return seed % PER_SPLIT === 0;
}

function caseOf(seed: number): Case {
  return makeCase(seed, ONLY ?? (startsSplit(seed) ? 'devices' : undefined));
}

function layoutOf(seed: number): (typeof LAYOUTS)[number] {
  return LAYOUTS[seed % LAYOUTS.length]!;
}

/** Returns the rows, or the error message. */
async function tdnodeRows(
  dnode: LocalDnode,
  db: string,
  td: string,
  { dialect, columns }: Case,
  { ticksPerMs }: DataSet,
): Promise<Row[] | string> {
  const { body, headers } = await request(`${dnode.rest}/rest/sqlt/${db}?dialect=${dialect}`, {
    method: 'POST',
    body: td,
    headers: { authorization: `Basic ${btoa('root:taosdata')}` },
    dispatcher,
  });
  const { data, desc } = (await body.json()) as SqlResponse;
  if (data === undefined) return `refused: ${desc}: ${String(headers['x-taos-detail'])}`;
  return data.map((row) =>
    row.map((value, at) => {
      if (value === null || typeof value === 'string') return value;
      return columns[at]?.type === 'time' ? Math.round(Number(value) / ticksPerMs) : Number(value);
    }),
  );
}

/** Splits the vgroup with the most tables, and runs a query again and again until that is done. */
async function duringSplit<T>(db: string, run: () => Promise<T>): Promise<T[]> {
  const vgroups = await sql(splitting.first, `show ${db}.vgroups`);
  const [vgId] = vgroups.toSorted((a, b) => Number(b[1]) - Number(a[1]))[0]!;
  const split = { isOver: false };
  const results: T[] = [];
  const repeat = async (): Promise<void> => {
    while (!split.isOver && results.length < MAX_REPEATS) results.push(await run());
  };
  const job = sql(splitting.first, `split vgroup ${Number(vgId)}`).finally(
    () => (split.isOver = true),
  );
  await Promise.all([job, repeat()]);
  expect(await sql(splitting.first, `show ${db}.vgroups`)).toHaveLength(vgroups.length + 1);
  return results;
}

const slices: [from: number, to: number][] = [];
for (let from = FIRST; from < END; from = slices.at(-1)![1] + 1)
  slices.push([from, Math.min(END, from - (from % PER_DATA_SET) + PER_DATA_SET) - 1]);

test.each(slices)('cases %i to %i', async (from, to) => {
  const number = Math.floor(from / PER_DATA_SET);
  const db = `d${number}`;
  const data = makeDataSet(number, db);
  for (const statement of data.duck) await connections[0]!.run(statement);
  for (const { first } of clusters) for (const statement of data.td) await sql(first, statement);
  expect(await sql(single.first, `show ${db}.vgroups`)).toHaveLength(3);
  expect(await sql(undivided.first, `show ${db}.vgroups`)).toHaveLength(1);
  for (const dnode of triple.dnodes)
    expect((await triple.stateOf(dnode))?.vnodes).toBeGreaterThan(0);

  // The switches apply to the whole thread, so these runs come before all others.
  const centralResults = new Map<number, Row[] | string>();
  await withoutPushDown(async () => {
    for (let seed = from; seed <= to; seed++) {
      if (layoutOf(seed)[1] !== central) continue;
      const one = caseOf(seed);
      centralResults.set(seed, await tdnodeRows(central.first, db, one.td, one, data));
    }
  });

  const failed: number[] = [];
  let [nonEmpty, ambiguous] = [0, 0];
  let lastCramped: Promise<unknown> = Promise.resolve();
  let lastSplit: Promise<(Row[] | string)[]> = Promise.resolve([]);
  const check = async (duck: DuckDBConnection, seed: number): Promise<void> => {
    const one = caseOf(seed);
    // The last of three dnodes has no mnode, and one of the vgroups.
    const { dnodes } = seed % 2 === 0 ? single : triple;
    const run = (text: string, dnode = dnodes.at(-1)!): Promise<Row[] | string> =>
      tdnodeRows(dnode, db, text, one, data);
    const results = new Map([['as generated', run(one.td)]]);
    if (one.rewritten !== one.td) results.set('rewritten', run(one.rewritten));
    // The second run of a select from one table prepares it.
    if (!one.isLarge && !/ join |.select /.test(one.td)) {
      const again = (): Promise<Row[] | string> => run(one.td);
      results.set('prepared', results.get('as generated')!.then(again).then(again));
    }
    const [layout, other] = layoutOf(seed);
    const inLayout = centralResults.get(seed) ?? run(one.td, other.dnodes.at(-1));
    results.set(layout, Promise.resolve(inLayout));
    if (startsSplit(seed)) {
      lastSplit = lastSplit.then(() => duringSplit(db, () => run(one.td, splitting.dnodes.at(-1))));
      for (const [at, rows] of (await lastSplit).entries())
        results.set(`during a split, run ${at}`, Promise.resolve(rows));
    }
    const answer =
      one.duck === undefined
        ? results.get('as generated')!
        : duckRows(duck, one.duck).catch((error: unknown) => `DuckDB refused: ${String(error)}`);
    const crampedResult =
      one.isLarge || one.isByDevice || / join |exists| in \(select/.test(one.td)
        ? lastCramped.then(() => run(seed % 4 < 2 ? one.td : one.rewritten, cramped.first))
        : undefined;
    if (crampedResult !== undefined) {
      lastCramped = crampedResult;
      results.set('with little memory', crampedResult);
    }
    const [expected, ...actuals] = await Promise.all([answer, ...results.values()]);
    if (actuals.every(isAmbiguous)) {
      ambiguous++;
      return;
    }
    if (expected.length > 0) nonEmpty++;
    const faults = typeof expected === 'string' ? [expected] : [];
    if (typeof expected !== 'string')
      for (const [form, result] of results) {
        const actual = await result;
        if (result === crampedResult && mayLackMemory(one.td, actual)) continue;
        const fault = typeof actual === 'string' ? actual : difference(one, actual, expected);
        if (fault !== undefined) faults.push(`${form}: ${fault}`);
      }
    if (faults.length > 0 && failed.push(seed) <= SHOWN_FAILURES)
      process.stderr.write(
        `TDNODE_SEED=${seed}, dialect ${one.dialect}, ${dnodes.length} dnodes\n${faults.join('\n')}\nTDnode:${one.td}\nRewritten:${one.rewritten}\nDuckDB:${one.duck ?? ' none'}\n\n`,
      );
  };
  let next = from;
  await Promise.all(
    connections.map(async (duck) => {
      while (next <= to) await check(duck, next++);
    }),
  );
  for (const { first } of clusters) await sql(first, `drop database ${db}`);

  expect(failed, 'the seeds of failed cases').toEqual([]);
  expect(ambiguous).toBeLessThan(PER_DATA_SET / 50);
  if (to - from >= 100) expect(nonEmpty / (to - from + 1)).toBeGreaterThan(0.5);
});
