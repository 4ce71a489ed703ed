/** Each kind of stream equals its plain query after late rows, corrections, crashes and a failover. */
import { seededRandom } from '@tdnode/common';
import { DirectServer, copyFiles, openWithTables, startCluster } from '@tdnode/testcluster';
import { ManualClock, endPoint, sql, until, isFull } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { STREAM_DELAYS } from './windows.ts';

type Rows = unknown[][];
type Run = (text: string) => Promise<Rows>;

interface Kind {
  readonly options: string;
  readonly mapping?: string;
  /** The keys of `partition by`, which the result table has as `stored`. */
  readonly keys: string;
  readonly stored?: string;
  readonly window: string;
  readonly from?: string;
}

const AT_ONCE = 'trigger at_once';
const EVENTS = 'event_window start with v > 1 end with v = 0';
const BY_TABLE = { keys: 'tbname', stored: "replace(tbname, 'r_', '')" };

const KINDS: readonly Kind[] = [
  { options: '', keys: 'g', window: 'interval(20s)' },
  { options: AT_ONCE, keys: 'g', window: 'interval(1h) sliding(20m)', from: 'm where v > 0' },
  { options: 'trigger max_delay 8s', keys: 'v % 2', stored: 'k', window: 'interval(1d)' },
  { options: AT_ONCE, ...BY_TABLE, window: 'interval(1m)' },
  { options: '', ...BY_TABLE, window: 'session(ts, 9s)', from: 'm where v < 3' },
  { options: AT_ONCE, keys: 'g', window: 'session(ts, 4s)' },
  { options: AT_ONCE, keys: '', window: 'state_window(v > 1)', from: 'a' },
  { options: '', ...BY_TABLE, window: 'state_window(v > 1)' },
  { options: AT_ONCE, ...BY_TABLE, window: 'state_window(v > 0) true_for(10s)' },
  { options: AT_ONCE, keys: 'g, v', stored: 'g, v', window: 'session(ts, 15s)' },
  { options: 'watermark 5s', ...BY_TABLE, window: EVENTS },
  {
    options: AT_ONCE,
    mapping: 'tags (k varchar(8)) subtable(upper(k))',
    keys: 'tbname',
    stored: 'k',
    window: EVENTS,
  },
];

const RESULTS = '_wstart as since, _wend as till, count(*) as n, sum(f) as total';

function createSql(kind: Kind, at: number): string {
  const { options, mapping = '', keys, stored, window, from = 'm' } = kind;
  const partition = keys === '' ? '' : `partition by ${keys} ${stored === 'k' ? 'k' : ''}`;
  const select = `select ${RESULTS} from d.${from} ${partition} ${window}`;
  return `create stream s${at} ${options} fill_history 1 into d.r${at} ${mapping} as ${select}`;
}

/** The stored rows, and those of the plain query without the windows that a row must still close. */
async function storedAndWanted(run: Run, kind: Kind, at: number): Promise<[string[], string[]]> {
  const { options, keys, stored = keys, window, from = 'm' } = kind;
  const [keyItems, partition] = keys === '' ? ['', ''] : [`, ${keys}`, `partition by ${keys}`];
  const all = await run(`select ${RESULTS}${keyItems} from d.${from} ${partition} ${window}`);
  const isLast = (row: unknown[]): boolean => all.findLast((other) => other[4] === row[4]) === row;
  const leavesLast = options === '' && window.startsWith('state');
  const tags = keys === '' ? '' : `, ${stored.replace('r_', `r${at}_`)}`;
  const found = await run(`select since, till, n, total${tags} from d.r${at}`);
  const sorted = (rows: Rows): string[] => rows.map((row) => row.map(String).join()).toSorted();
  return [sorted(found), sorted(all.filter((row) => !leavesLast || !isLast(row)))];
}

async function expectEqualToQueries(run: Run, kinds: readonly Kind[]): Promise<void> {
  for (const [at, kind] of kinds.entries()) {
    const [stored, wanted] = await storedAndWanted(run, kind, at);
    expect(wanted.length, createSql(kind, at)).toBeGreaterThan(0);
    expect(stored, createSql(kind, at)).toEqual(wanted);
  }
}

/** Returns a function that makes a random change to the rows of the ten minutes before a time. */
function changer(seed: number): (nowMs: number, kind?: 'rows') => string {
  const random = seededRandom(seed);
  const below = (n: number): number => Math.floor(random.next() * n);
  return (nowMs, kind) => {
    const table = `d.${'abc'[below(3)]}`;
    const from = Math.floor(nowMs / 1000) * 1000 - 60_000 * (1 + below(2) * below(10));
    const time = (ms: number): string => `'${new Date(ms).toISOString()}'`;
    const range = `ts >= ${time(from)} and ts < ${time(from + 20_000)}`;
    const choice = kind === 'rows' ? 0 : below(4);
    if (choice === 2) return `update ${table} set v = ${below(4)} where ${range}`;
    if (choice === 3) return `delete from ${table} where ${range} and f > ${below(60)}`;
    const row = (): string =>
      `(${time(from + 1000 * below(60))}, ${[0, 1, 2, 3, null][below(5)]}, ${below(100)})`;
    return `insert into ${table} (ts, v, f) values ${Array.from({ length: 8 }, row).join(' ')}`;
  };
}

const IN_MILLISECONDS = [1, 'update 1'] as const;
const IN_NANOSECONDS = [2, "precision 'ns'"] as const;
/** The shorter run keeps the precision that the model of a cluster's life lacks. */
const HISTORIES = isFull ? [IN_MILLISECONDS, IN_NANOSECONDS] : [IN_NANOSECONDS];

test.each(HISTORIES)('late rows, corrections and crashes: seed %i, %s', async (seed, options) => {
  const clock = new ManualClock();
  const settings = { sqlDialect: seed === 1 ? 3.3 : 3 };
  let { server, fs } = await openWithTables(clock, options, settings);
  const run: Run = (text) => server.sql(text);
  const change = changer(seed);
  await run('create table c using m tags (1)');
  for (let i = 0; i < 12; i++) await run(change(clock.now(), 'rows'));
  for (const [at, kind] of KINDS.entries()) await run(createSql(kind, at));
  for (let round = 0; round < 4; round++) {
    for (let step = 0; step < 3; step++) {
      for (let i = 0; i < 4; i++) await run(change(clock.now()));
      await server.advance(3000);
    }
    if (round % 2 === 1) {
      fs = copyFiles(fs);
      await server.close();
      server = await DirectServer.open(fs, clock, settings);
    }
    for (let i = 0; i < 4; i++) await server.advance(10_000);
    const problems = (await run('show cluster streams')).map((row) => row.slice(3, 7).join());
    expect(new Set(problems.map((text) => text.replace('waiting', 'running')))).toEqual(
      new Set(['running,0,,']),
    );
    await expectEqualToQueries(run, KINDS);
  }
  await server.close();
});

test('the dnodes that take over correct what changed meanwhile', async () => {
  const settings = { ...STREAM_DELAYS, numOfMnodes: 3, sqlDialect: 3.3 };
  const { first, dnodes, clock } = await startCluster({ dnodes: 3, settings });
  const kinds = KINDS.filter(({ options }) => options === AT_ONCE);
  const change = changer(3);
  await until(async () => (await sql(first, 'show mnodes')).length === 3);
  await sql(first, 'create database d replica 3');
  await sql(first, 'create table d.m (ts timestamp, v int, f double) tags (g int)');
  await sql(
    first,
    'create table d.a using d.m tags (1) d.b using d.m tags (2) d.c using d.m tags (1)',
  );
  for (let i = 0; i < 12; i++) await sql(first, change(clock.now(), 'rows'));
  for (const [at, kind] of kinds.entries()) await sql(first, createSql(kind, at));
  await until(() => expectEqualToQueries((text) => sql(first, text), kinds));
  const [stream] = await sql(first, 'show cluster streams');
  const runner = dnodes.find((dnode) => endPoint(dnode) === stream![2])!;
  const other = dnodes.find((dnode) => dnode !== runner)!;
  for (let i = 0; i < 8; i++) await sql(other, change(clock.now()));
  await runner.kill();
  for (let i = 0; i < 8; i++) {
    const text = change(clock.now());
    await until(async () => (await other.sql(text)).data !== undefined);
  }
  await until(() => expectEqualToQueries((text) => sql(other, text), kinds));
});
