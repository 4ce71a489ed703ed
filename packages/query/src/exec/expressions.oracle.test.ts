/**
 * Checks random expressions in the select list, `where`, functions, partitions and orders against a
 * row-at-a-time evaluator, and series and value functions against their definitions.
 */
import { SqlType } from '@tdnode/common';
import { isFull } from '@tdnode/testkit';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { column, query, text } from '../../test/world.ts';
import type { Value, World } from '../../test/world.ts';

const T = 1_600_000_000_000;
const SEED = { seed: Number(process.env['TDNODE_SEED'] ?? 4711), numRuns: isFull ? 400 : 200 };

interface Row {
  readonly table: string;
  readonly g: number;
  readonly ts: number;
  readonly a: number | null;
  readonly f: number | null;
  readonly s: string | null;
}

interface Sample {
  readonly world: World;
  /** Table by table, in time order. */
  readonly rows: readonly Row[];
}

const maybe = <V>(value: fc.Arbitrary<V>): fc.Arbitrary<V | null> =>
  fc.option(value, { nil: null, freq: 4 });
const cells = fc.record({
  ts: fc.nat({ max: 100 }).map((n) => T + n * 100),
  a: maybe(fc.integer({ min: -5, max: 5 })),
  f: maybe(fc.integer({ min: -20, max: 20 }).map((n) => n / 4)),
  s: maybe(fc.constantFrom('', 'a', 'Ab', ' b ', 'äb')),
});
const samples: fc.Arbitrary<Sample> = fc
  .record({
    tables: fc.array(
      fc.record({
        g: fc.integer({ min: 0, max: 2 }),
        vgId: fc.constantFrom(2, 3),
        rows: fc.uniqueArray(cells, { selector: ({ ts }) => ts, maxLength: 25 }),
      }),
      { minLength: 1, maxLength: 4 },
    ),
    blockRows: fc.integer({ min: 1, max: 9 }),
    hasStats: fc.boolean(),
  })
  .map(({ tables, ...options }) => {
    const sorted = tables.map((one, i) => ({
      ...one,
      name: `t${i}`,
      rows: [...one.rows].sort((x, y) => x.ts - y.ts),
    }));
    const world: World = {
      columns: [
        column('ts', SqlType.TIMESTAMP, 1),
        column('a', SqlType.INT, 2, 4),
        column('f', SqlType.DOUBLE, 3),
        column('s', SqlType.NCHAR, 4, 8),
      ],
      tags: [column('g', SqlType.INT, 1, 4)],
      tables: sorted.map(({ name, g, vgId, rows }) => ({
        name,
        vgId,
        tags: [g],
        rows: rows.map(({ ts, a, f, s }) => ({ ts, values: [a, f, s === null ? null : text(s)] })),
      })),
      options: { ...options, hasNewestRow: true },
    };
    const rows = sorted.flatMap(({ name, g, rows: own }) =>
      own.map((row) => ({ ...row, table: name, g })),
    );
    return { world, rows };
  });

/** An expression as SQL and as a function of a row. */
interface Term<V> {
  readonly sql: string;
  readonly of: (row: Row) => V | null;
}

const finite = (value: number): number | null => (Number.isFinite(value) ? value : null);

function both<V>(
  [left, right]: readonly [Term<V>, Term<V>],
  sql: string,
  combine: (x: V, y: V) => number | null,
): Term<number> {
  return {
    sql: `(${left.sql} ${sql} ${right.sql})`,
    of(row) {
      const [x, y] = [left.of(row), right.of(row)];
      return x === null || y === null ? null : combine(x, y);
    },
  };
}

const one = (
  name: string,
  { sql, of }: Term<number>,
  apply: (x: number) => number,
): Term<number> => ({
  sql: `${name}(${sql})`,
  of(row) {
    const x = of(row);
    return x === null ? null : finite(apply(x));
  },
});

const comparisons: { readonly [op: string]: (x: number | string, y: number | string) => boolean } =
  {
    '=': (x, y) => x === y,
    '<>': (x, y) => x !== y,
    '<': (x, y) => x < y,
    '>=': (x, y) => x >= y,
  };

const { number, truth, string } = fc.letrec<{
  number: Term<number>;
  truth: Term<number>;
  string: Term<string>;
}>((tie) => ({
  number: fc.oneof(
    { maxDepth: 4 },
    fc.constantFrom<Term<number>>(
      { sql: 'a', of: ({ a }) => a },
      { sql: 'f', of: ({ f }) => f },
      { sql: 'g', of: ({ g }) => g },
      { sql: '2.5', of: () => 2.5 },
    ),
    fc.tuple(tie('number'), tie('number')).map((pair) => both(pair, '+', (x, y) => finite(x + y))),
    fc.tuple(tie('number'), tie('number')).map((pair) => both(pair, '*', (x, y) => finite(x * y))),
    tie('number').map((x) => one('abs', x, Math.abs)),
    tie('number').map((x) => one('floor', x, Math.floor)),
    tie('number').map((x) => one('sqrt', x, Math.sqrt)),
    tie('string').map((s): Term<number> => ({
      sql: `char_length(${s.sql})`,
      of(row) {
        const value = s.of(row);
        return value === null ? null : Array.from(value).length;
      },
    })),
    fc.tuple(tie('truth'), tie('number'), tie('number')).map(([test, x, y]): Term<number> => ({
      sql: `case when ${test.sql} then ${x.sql} else ${y.sql} end`,
      of: (row) => (test.of(row) === 1 ? x.of(row) : y.of(row)),
    })),
  ),
  string: fc.oneof(
    { maxDepth: 4 },
    fc.constantFrom<Term<string>>({ sql: 's', of: ({ s }) => s }, { sql: "'b'", of: () => 'b' }),
    tie('string').map(({ sql, of }): Term<string> => ({
      sql: `lower(${sql})`,
      of: (row) => of(row)?.toLowerCase() ?? null,
    })),
    tie('string').map(({ sql, of }): Term<string> => ({
      sql: `substr(${sql}, 2, 1)`,
      of(row) {
        const value = of(row);
        return value === null ? null : (Array.from(value)[1] ?? '');
      },
    })),
    fc.tuple(tie('string'), tie('string')).map(([x, y]): Term<string> => ({
      sql: `concat(${x.sql}, ${y.sql})`,
      of(row) {
        const [left, right] = [x.of(row), y.of(row)];
        return left === null || right === null ? null : left + right;
      },
    })),
  ),
  truth: fc.oneof(
    { maxDepth: 4 },
    fc
      .tuple(fc.constantFrom(...Object.keys(comparisons)), tie('number'), tie('number'))
      .map(([op, x, y]) => both([x, y], op, (p, q) => (comparisons[op]!(p, q) ? 1 : 0))),
    tie('string').map(({ sql, of }): Term<number> => ({
      sql: `${sql} in ('b', '')`,
      of(row) {
        const value = of(row);
        return value === null ? null : value === 'b' || value === '' ? 1 : 0;
      },
    })),
    tie('string').map(({ sql, of }): Term<number> => ({
      sql: `${sql} match '^.?b'`,
      of(row) {
        const value = of(row);
        return value === null ? null : /^.?b/u.test(value) ? 1 : 0;
      },
    })),
    tie('number').map(({ sql, of }): Term<number> => ({
      sql: `${sql} is null`,
      of: (row) => (of(row) === null ? 1 : 0),
    })),
    fc.nat({ max: 100 }).map((n): Term<number> => ({
      sql: `ts < ${T + n * 100}`,
      of: ({ ts }) => (ts < T + n * 100 ? 1 : 0),
    })),
    tie('truth').map(({ sql, of }): Term<number> => ({
      sql: `not (${sql})`,
      of(row) {
        const value = of(row);
        return value === null ? null : 1 - value;
      },
    })),
    fc.tuple(tie('truth'), tie('truth'), fc.boolean()).map(([x, y, isAnd]): Term<number> => ({
      sql: `(${x.sql} ${isAnd ? 'and' : 'or'} ${y.sql})`,
      of(row) {
        const values = [x.of(row), y.of(row)];
        if (values.includes(isAnd ? 0 : 1)) return isAnd ? 0 : 1;
        return values.includes(null) ? null : isAnd ? 1 : 0;
      },
    })),
  ),
}));

const bag = (rows: readonly (readonly Value[])[]): string[] =>
  rows.map((row) => JSON.stringify(row)).sort();

test('expressions in the select list and in where', async () => {
  await fc.assert(
    fc.property(samples, number, string, truth, async ({ world, rows }, n, s, filter) => {
      const sql = `select ts, abs(0) + ${n.sql}, concat(${s.sql}, 'x') from st where ${filter.sql}`;
      const answer = await query(sql, world);
      const expected = rows
        .filter((row) => filter.of(row) === 1)
        .map((row): Value[] => {
          const joined = s.of(row);
          return [row.ts, n.of(row), joined === null ? null : `${joined}x`];
        });
      expect(bag(answer.rows), sql).toEqual(bag(expected));
    }),
    SEED,
  );
});

function groups(rows: readonly Row[], key: (row: Row) => string): Row[][] {
  const found = new Map<string, Row[]>();
  for (const row of rows) found.set(key(row), [...(found.get(key(row)) ?? []), row]);
  return [...found.values()];
}

test('partitions by expressions, in windows too, and distinct values', async () => {
  await fc.assert(
    fc.property(samples, number, string, async ({ world, rows }, n, s) => {
      const start = ({ ts }: Row): number => Math.floor(ts / 700) * 700;
      const windows = groups(rows, (row) => JSON.stringify([start(row), n.of(row)])).map(
        (list): Value[] => {
          const seen = new Set(list.map(s.of).filter((value) => value !== null));
          return [start(list[0]!), start(list[0]!) + 700, list.length, seen.size];
        },
      );
      const sql = `select _wstart, _wend, count(*), count(distinct ${s.sql}) from st partition by abs(${n.sql}), abs(0) + ${n.sql} interval(700a)`;
      expect(bag((await query(sql, world)).rows), sql).toEqual(bag(windows));
      const distinct = await query(`select distinct floor(${n.sql}), g from st`, world);
      const expected = new Set(
        rows.map((row) => {
          const value = n.of(row);
          return JSON.stringify([value === null ? null : Math.floor(value), row.g]);
        }),
      );
      expect(bag(distinct.rows)).toEqual([...expected].sort());
    }),
    SEED,
  );
});

test('order by expressions', async () => {
  await fc.assert(
    fc.property(
      samples,
      number,
      fc.boolean(),
      fc.nat({ max: 12 }),
      async ({ world, rows }, n, descending, limit) => {
        const sign = descending ? -1 : 1;
        const keyOf = (row: Row): number => n.of(row) ?? -Infinity;
        const expected = rows
          .toSorted((x, y) => {
            const [p, q] = [keyOf(x), keyOf(y)];
            if (p !== q) return p < q ? -sign : sign;
            return x.table === y.table ? y.ts - x.ts : x.table < y.table ? -1 : 1;
          })
          .map((row): Value[] => [row.table, row.ts]);
        const order = `abs(0) + (${n.sql}) ${descending ? 'desc' : 'asc'}, tbname, ts desc`;
        const sql = `select tbname, ts from st order by ${order}`;
        expect((await query(sql, world)).rows, sql).toEqual(expected);
        const cut = await query(`${sql} limit ${limit} offset 2`, world);
        expect(cut.rows).toEqual(expected.slice(2, 2 + limit));
      },
    ),
    SEED,
  );
});

/** The results of the series functions, computed from their definitions. */
function seriesOf(rows: readonly Row[]): Value[][] {
  const present = rows.filter((row): row is Row & { readonly a: number } => row.a !== null);
  return present.map(({ table, ts }, i): Value[] => {
    const until = present.slice(0, i + 1).map(({ a }) => a);
    const lastThree = until.slice(-3);
    const before = present[i - 1];
    const held = until.length - 1 - until.findLastIndex((value) => value <= 0);
    const since = present[i - held + 1];
    const seconds = before === undefined ? 1 : (ts - before.ts) / 1000;
    return [
      table,
      ts,
      until.reduce((x, y) => x + y, 0),
      i < 2 ? null : lastThree.reduce((x, y) => x + y, 0) / 3,
      before === undefined ? null : until[i]! - before.a,
      before === undefined ? null : (until[i]! - before.a) / seconds,
      held === 0 ? -1 : held,
      held === 0 ? -1 : ts - since!.ts,
    ];
  });
}

test('series functions', async () => {
  const calls =
    "csum(a), mavg(a, 3), diff(a), derivative(a, 1s, 0), statecount(a, 'gt', 0), stateduration(a, 'gt', 0)";
  const rounded = (rows: readonly Value[][]): Value[][] =>
    rows.map((row) =>
      row.map((value) => (typeof value === 'number' ? Number(value.toPrecision(14)) + 0 : value)),
    );
  await fc.assert(
    fc.property(samples, async ({ world, rows }) => {
      const expected = groups(rows, ({ table }) => table).flatMap(seriesOf);
      const sql = `select tbname, ts, ${calls} from st partition by tbname`;
      expect(bag(rounded((await query(sql, world)).rows))).toEqual(bag(rounded(expected)));
    }),
    SEED,
  );
});

test('mode, unique, tail, histogram, elapsed', async () => {
  await fc.assert(
    fc.property(samples, async ({ world, rows }) => {
      const values = rows.flatMap(({ a }) => (a === null ? [] : [a]));
      const count = (value: number): number => values.filter((other) => other === value).length;
      const best = values.toSorted((x, y) => count(y) - count(x) || x - y)[0];
      const mode = await query('select mode(a) from st', world);
      expect(mode.rows).toEqual(best === undefined ? [] : [[best]]);
      const unique = await query('select unique(a) from st', world);
      const firsts = [...new Set(values)].map((value): Value[] => {
        const times = rows.filter(({ a }) => a === value).map(({ ts }) => ts);
        return [Math.min(...times), value];
      });
      expect(bag(unique.rows)).toEqual(bag(firsts));
      const tail = await query('select tail(a, 3, 1), tbname from st group by tbname', world);
      const lasts = groups(rows, ({ table }) => table).flatMap((list) =>
        list
          .slice(0, -1)
          .slice(-3)
          .map(({ ts, a, table }): Value[] => [ts, a, table, table]),
      );
      expect(bag(tail.rows)).toEqual(bag(lasts));
      const bins = await query("select histogram(a, 'user_input', '[-6, 0, 5]', 0) from st", world);
      const counts = bins.rows.map(
        ([line]) => (JSON.parse(String(line)) as { count: number }).count,
      );
      const negative = values.filter((value) => value <= 0).length;
      if (rows.length > 0) expect(counts).toEqual([negative, values.length - negative]);
      const elapsed = await query('select elapsed(ts), tbname from st partition by tbname', world);
      const spans = groups(rows, ({ table }) => table).map((list): Value[] => [
        list.at(-1)!.ts - list[0]!.ts,
        list[0]!.table,
      ]);
      expect(bag(elapsed.rows)).toEqual(bag(spans));
    }),
    SEED,
  );
});
