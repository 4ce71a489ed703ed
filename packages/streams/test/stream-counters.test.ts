/** `increase` in continuous queries, while readings come late, after long gaps, as NULL and after resets. */
import { seededRandom } from '@tdnode/common';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const WINDOW_MS = 1000;

type Readings = Map<number, number | null>;

/** `[window, increase]` for each window in which one of the counters has a value. */
function increases(counters: readonly Readings[]): [number, number][] {
  const sums = new Map<number, number>();
  for (const readings of counters) {
    let previous: number | undefined;
    for (const [ts, value] of [...readings].sort(([a], [b]) => a - b)) {
      if (value === null) continue;
      const step = previous === undefined ? 0 : value < previous ? value : value - previous;
      const window = ts - (ts % WINDOW_MS);
      sums.set(window, (sums.get(window) ?? 0) + step);
      previous = value;
    }
  }
  return [...sums].sort(([a], [b]) => a - b);
}

test.each([2, 3].flatMap((dialect) => [1, 2].map((seed) => ({ dialect, seed }))))(
  'dialect $dialect, seed $seed',
  async ({ dialect, seed }) => {
    const random = seededRandom(seed);
    const below = (n: number): number => Math.floor(random.next() * n);
    const clock = new ManualClock();
    const { server } = await (seed === 1 ? openWithTables : openWithTables)(clock);
    await server.sql(`alter user root dialect ${dialect}`);
    await server.sql('create table total as select increase(v) as used from m interval(1s)');
    await server.sql(
      'create table each as select increase(v) as used from m partition by tbname interval(1s)',
    );
    const streams = await server.sql('show cluster streams');
    expect(streams.map((row) => row[7])).toEqual([dialect, dialect]);
    const start = clock.now() - 20_000;
    const counters: Record<string, Readings> = { a: new Map(), b: new Map() };
    const stored = (table: string): Promise<unknown[][]> =>
      server.sql(`select ts, used from ${table} where used is not null`);
    for (let round = 0; round < 8; round++) {
      for (const [table, readings] of Object.entries(counters))
        for (let i = round === 0 ? 0 : below(3); i < 3; i++) {
          const ts = start + below(i === 0 ? 5000 : clock.now() - start);
          if (readings.has(ts)) continue;
          readings.set(ts, i > 0 && below(6) === 0 ? null : below(100));
          await server.sql(`insert into ${table} (ts, v) values (${ts}, ${readings.get(ts)})`);
        }
      for (let i = 0; i < 3; i++) await server.advance(10_000);
      expect(await stored('total')).toEqual(increases(Object.values(counters)));
      for (const [table, readings] of Object.entries(counters))
        expect(await stored(`each_${table}`)).toEqual(increases([readings]));
    }
    await server.close();
  },
);
