/**
 * Weeks or months of writes, corrections and expiry under a clock that the test moves. Database `d` keeps raw
 * rows for ten days and has rollups. The model, database `o`, has none and keeps every row.
 */
import { MS_PER_DAY, seededRandom } from '@tdnode/common';
import { DirectServer, copyFiles, openWithTables } from '@tdnode/testcluster';
import { ManualClock, isFull } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const HOUR_MS = 3_600_000;
const KEEP_DAYS = 10;
/** Even the shorter history outlasts `keep` three times. */
const DAYS = isFull ? 75 : 32;
const SPLIT_DAY = isFull ? 30 : 20;
const SEEDS = Number(process.env['TDNODE_ROLLUP_SEEDS'] ?? (isFull ? 2 : 1));
const TABLES = ['a', 'b', 'c', 'e', 'h', 'k'];
const STORED = [
  ...'count(s) sum(v) min(v) max(f) avg(f) first(v) last(s) last(ts) spread(v)'.split(' '),
  ...'stddev(f) increase(v) twa(f)'.split(' '),
];
/** These follow from the states of others. */
const SHARED = ['count(*)', 'count(v)', 'avg(v)', 'sum(f)'];
const WINDOWS = [
  '',
  '',
  ...['1h', '3h', '1d', '1w', '1n', '1d, 2h'].map((one) => `interval(${one})`),
  'interval(6h) sliding(2h)',
];
/** Keys that are buckets of time, or follow from some. */
const BUCKETS = [
  ...['hour', 'day', 'week', 'month'].map((unit) => `date_trunc('${unit}', ts)`),
  'date(ts)',
  'timetruncate(ts, 2h)',
  'timetruncate(ts, 1d)',
  'time_bucket(3h, ts)',
  "time_bucket('1 day', ts, '2020-01-01 06:00:00')",
  "floor(date_part('epoch', ts) / 7200) * 7200",
  "to_char(ts, 'yyyy-mm')",
  'hour(ts)',
  'year(ts) * 100 + month(ts)',
];

class History {
  readonly clock = new ManualClock();
  readonly began = this.clock.now();
  readonly #random;
  readonly #tables = new Set(['a', 'b']);
  #opened!: Awaited<ReturnType<typeof openWithTables>>;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  get server(): DirectServer {
    return this.#opened.server;
  }

  async open(precision: string): Promise<void> {
    this.#opened = await openWithTables(
      this.clock,
      `keep ${KEEP_DAYS} days 1 update 1 precision '${precision}'`,
    );
    for (const sql of [
      `create database o update 1 precision '${precision}'`,
      'create table o.m (ts timestamp, v int, f double, s nchar(8)) tags (g int)',
      'create table o.a using o.m tags (1) o.b using o.m tags (2)',
      `create tsma hourly on m function(${STORED.join()}) interval(1h) keep 3650`,
      'create recursive tsma daily on hourly interval(1d) keep 3650',
    ])
      await this.server.sql(sql);
    await this.#both('create view $.w as select ts, v, f, s, g from $.m where g < 3');
  }

  below(limit: number): number {
    return Math.floor(this.#random.next() * limit);
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)]!;
  }

  async #both(sql: string): Promise<void> {
    for (const db of ['d', 'o']) await this.server.sql(sql.replaceAll('$', db));
  }

  #recentMs(days = KEEP_DAYS - 1): number {
    return this.clock.now() - this.below(days * MS_PER_DAY);
  }

  /** No two tables have a row at one time, so `first` and `last` have one right result. */
  async write(days: number, count: number): Promise<void> {
    const table = this.#pick(TABLES);
    const orNull = (value: string | number): string => (this.below(4) === 0 ? 'null' : `${value}`);
    const rows = Array.from({ length: count }, () => {
      const ms = Math.floor(this.#recentMs(days) / 900_000) * 900_000 + TABLES.indexOf(table) - 1;
      const values = [this.below(100), this.below(1000) / 8, `'s${this.below(9)}'`];
      return `(${literal(ms)}, ${values.map(orNull).join()})`;
    });
    await this.#both(
      `insert into $.${table} using $.m tags (${this.below(4)}) values ${rows.join(' ')}`,
    );
    this.#tables.add(table);
  }

  async change(): Promise<void> {
    const table = this.#pick([...this.#tables]);
    const from = this.#recentMs();
    const range = `ts between ${literal(from)} and ${literal(from + this.below(MS_PER_DAY))}`;
    const target = `$.${this.#pick([table, 'm'])}`;
    await this.#pick([
      () => this.write(KEEP_DAYS - 1, 1),
      () => this.write(KEEP_DAYS - 1, 5),
      () => this.#both(`update ${target} set v = v + 1000, f = null where ${range}`),
      () => this.#both(`delete from ${target} where ${range} and v > 30`),
      () => this.#both(`delete from ${target} where ${range}`),
      () => this.#both(`alter table $.${table} set tag g = ${this.below(4)}`),
      () => this.#drop(table),
    ])();
  }

  async #drop(table: string): Promise<void> {
    if (this.#tables.size === 1) return;
    await this.#both(`drop table $.${table}`);
    await this.server.advance(this.#pick([0, 20_000]));
    if (this.below(4) === 0) this.#tables.delete(table);
    else await this.#both(`undrop table $.${table}`);
  }

  async restart(): Promise<void> {
    const fs = copyFiles(this.#opened.fs);
    await this.server.close();
    this.#opened = { fs, server: await DirectServer.open(fs, this.clock) };
  }

  async split(): Promise<void> {
    const before = await this.server.sql('show vgroups');
    await this.server.sql(`split vgroup ${String(before[0]![0])}`);
    await this.server.advanceUntil(1000, async () => {
      expect(await this.server.sql('show vgroups')).toHaveLength(before.length + 1);
    });
  }

  /** Where raw rows have expired, only whole hours can be answered. */
  #bound(): number {
    if (this.below(2) === 0) return this.#recentMs();
    const ms = this.began + this.below(this.clock.now() - this.began);
    return ms - (ms % HOUR_MS);
  }

  #query(): string {
    const calls = Array.from({ length: 1 + this.below(3) }, () =>
      this.#pick([...SHARED, ...STORED]),
    );
    // `twa` follows one table.
    const hasTwa = calls.includes('twa(f)');
    const source = this.#pick(['m', 'm', 'm', hasTwa ? 'm' : 'w', this.#pick([...this.#tables])]);
    const key = hasTwa ? 'tbname' : this.#pick(['', 'g', source === 'w' ? '' : 'tbname']);
    const bucket = this.below(2) === 0 ? this.#pick(BUCKETS) : '';
    const window = bucket === '' ? this.#pick(WINDOWS) : '';
    const keys = [key, bucket, window && '_wstart'].filter((one) => one !== '');
    const grouping = bucket === '' ? key && `partition by ${key}` : `group by ${keys.join()}`;
    const [from, to] = [this.#bound(), this.#bound()].toSorted((a, b) => a - b);
    const isBounded = this.below(3) > 0;
    const range = isBounded ? `ts >= ${literal(from!)} and ts < ${literal(to!)}` : '1 = 1';
    return [
      `select ${[...keys, ...calls].join()} from $.${source} where ${range}`,
      this.#pick(['', '', 'and g = 1', 'and g <> 2']),
      calls.length === 1 && /\([vfs]\)/.test(calls[0]!)
        ? `and ${calls[0]!.at(-2)} is not null`
        : '',
      grouping,
      window,
      window !== '' && isBounded ? this.#pick(['', 'fill(null)', 'fill(prev)']) : '',
      keys.length > 0 ? `order by ${keys.join()}` : '',
    ].join(' ');
  }

  async compare(): Promise<void> {
    const sql = this.#query();
    const timezone = this.#pick(['UTC', 'Europe/Berlin']);
    const got = await this.server.query(sql.replace('$', 'd'), timezone);
    const model = await this.server.query(sql.replace('$', 'o'), timezone);
    const rows = got.rows.map((row, i) =>
      row.map((value, k) => (isClose(value, model.rows[i]?.[k]) ? model.rows[i]![k] : value)),
    );
    expect({ ...got, rows }, `at ${literal(this.clock.now())} in ${timezone}: ${sql}`).toEqual(
      model,
    );
  }
}

function literal(ms: number): string {
  return `'${new Date(ms).toISOString()}'`;
}

function isClose(a: unknown, b: unknown): boolean {
  return typeof a === 'number' && typeof b === 'number' && Math.abs(a - b) < 1e-6;
}

test.each(Array.from({ length: SEEDS }, (_, seed) => seed))(
  'seed %i',
  { timeout: 300_000 },
  async (seed) => {
    const history = new History(seed);
    await history.open(['ms', 'ns', 'us'][seed % 3]!);
    onTestFinished(() => history.server.close());
    for (let day = 1; day <= DAYS; day++) {
      await history.server.advance(MS_PER_DAY);
      for (let i = 0; i < 3; i++) await history.write(1, 30);
      for (let i = 0; i < 3; i++) {
        await history.server.advance(history.below(30_000));
        await history.change();
        await history.compare();
        await history.compare();
      }
      await history.server.sql('flush database d');
      await history.server.advance(0);
      if (day === SPLIT_DAY) await history.split();
      if (history.below(15) === 0) await history.restart();
      await history.compare();
    }
    // Only the rollups can have answered: raising keep brings no old rows back.
    await history.server.sql('alter database d keep 3650');
    const old = `from m where ts < now - ${2 * KEEP_DAYS}d`;
    expect(await history.server.sql(`select ts ${old} limit 1`)).toEqual([]);
    expect((await history.server.sql(`select count(*) ${old}`))[0]![0]).toBeGreaterThan(100);
  },
);
