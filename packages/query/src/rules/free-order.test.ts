/** Groups that are left unsorted give the rows that sorted ones give, in the same order. */
import { SqlType, seededRandom } from '@tdnode/common';
import { parseStatement, type SelectStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { RULES_OFF, thresholdAt, withSettings, type Setting } from '../../test/tuning.ts';
import { NOW, column, environmentOf, query, text, type World } from '../../test/world.ts';
import { explainPlan, planSelect } from '../index.ts';

const random = seededRandom(7);
const draw = (count: number): number => Math.floor(random.next() * count);
const orNull = <Value>(value: Value): Value | null => (draw(9) === 0 ? null : value);

/** The 64-bit key is a double in some blocks and an integer in others. */
const world: World = {
  columns: [
    column('ts', SqlType.TIMESTAMP, 1),
    column('s', SqlType.BINARY, 2),
    column('k', SqlType.BIGINT, 3),
    column('v', SqlType.INT, 4),
  ],
  tags: [column('g', SqlType.INT, 5)],
  tables: [0, 1, 2, 3].map((table) => ({
    name: `t${table}`,
    tags: [table % 3],
    vgId: 2 + (table % 2),
    rows: Array.from({ length: 600 }, (_, i) => ({
      ts: NOW + i * 1000,
      values: [
        orNull(text(`s${draw(300)}`)),
        orNull(table === 1 && draw(50) === 0 ? 2n ** 60n + BigInt(draw(3)) : draw(200)),
        orNull(draw(4)),
      ],
    })),
  })),
  options: { blockRows: 250, hasStats: true, hasNewestRow: true, dictionaries: 'block' },
  environment: { dialect: 3 },
};

function isUnsorted(sql: string): boolean {
  const select = parseStatement(sql, { dialect: 3 }) as SelectStatement;
  return explainPlan(planSelect(select, environmentOf(world)))
    .join()
    .includes('unsorted');
}

/** A batch may have a small 64-bit integer as a number or as a bigint. */
async function rowsOf(sql: string, settings: readonly Setting[]): Promise<unknown[][]> {
  const { rows } = await withSettings(settings, () => query(sql, world));
  return rows.map((row) => row.map((value) => (value === null ? null : String(value))));
}

const SORTED = RULES_OFF.filter(({ subject }) => subject.startsWith('freeOrder'));
const IN_PARTITIONS = [
  thresholdAt('MAX_UNPARTITIONED_SLOTS', 4),
  thresholdAt('MAX_SPARSE_SLOTS', 50),
];

test.each([
  'select s, count(*) n from st group by s order by n desc limit 70',
  'select count(*) n, sum(v), first(v) from st group by s, k order by n limit 500',
  'select k, g, min(v) m from st group by k, g having count(*) > 1 order by m',
  'select k, max(v) m, ts, tbname from st group by k order by m desc',
  'select s, _wstart, count(*) n from st partition by s interval(1m) order by n desc limit 900',
  'select * from (select s, k, sum(v) x from st group by s, k order by s desc, k desc) order by x limit 99',
  'select count(*), max(n), sum(n * n) from (select s, k, count(*) n from st group by s, k)',
  'select count(*), sum(n) from (select time_bucket(1m, ts) t, s, count(*) n from st group by t, s)',
  'select n, count(*) from (select s, count(*) n from st group by s) group by n order by n',
  'select count(*) from (select distinct s, v from st)',
])('unsorted: %s', async (sql) => {
  const expected = await rowsOf(sql, SORTED);
  expect(expected.flat().join(), 'the result has values').toMatch(/[1-9]/u);
  expect(isUnsorted(sql)).toBe(true);
  expect(await rowsOf(sql, [])).toEqual(expected);
  expect(await rowsOf(sql, IN_PARTITIONS)).toEqual(expected);
});

test.each([
  'select s, count(*) from st group by s',
  'select s, count(*) from st group by s limit 3',
  // The outer groups appear in the order of the inner ones.
  'select n, count(*) from (select s, count(*) n from st group by s) group by n',
  'select first(s) from (select s, count(*) n from st group by s)',
  'select max(n), s from (select s, count(*) n from st group by s)',
  'select sum(n) from (select s, count(*) n from st group by s limit 9)',
  // One table's groups come in order of appearance, which no key expresses.
  'select s, count(*) n from t0 group by s order by n limit 5',
])('sorted: %s', (sql) => {
  expect(isUnsorted(sql)).toBe(false);
});
