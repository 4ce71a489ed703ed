/**
 * Plans of equal statements must share V8 hidden classes. A new class takes microseconds to create,
 * and code that meets objects of many classes is slow.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { SqlType } from '@tdnode/common';
import { parseStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { column, environmentOf, type World } from '../../test/world.ts';
import { planSelect } from './plan-select.ts';

setFlagsFromString('--allow-natives-syntax');
const isOfOneClass = runInNewContext('(a, b) => %HaveSameMap(a, b)') as (
  a: object,
  b: object,
) => boolean;

const world: World = {
  columns: [column('ts', SqlType.TIMESTAMP, 1), column('a', SqlType.INT, 2, 4)],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: [{ name: 't', tags: [1], vgId: 2, rows: [] }],
  options: { blockRows: 10, hasStats: true, hasNewestRow: false },
};

/** Paths of the objects in `a` whose hidden class differs from that of their counterpart in `b`. */
function differing(a: unknown, b: unknown, path = 'plan'): string[] {
  if (typeof a !== 'object' || a === null || typeof b !== 'object' || b === null) return [];
  const parts = Object.entries(a).flatMap(([key, part]) =>
    differing(part, (b as Record<string, unknown>)[key], `${path}.${key}`),
  );
  return isOfOneClass(a, b) ? parts : [path, ...parts];
}

test.each([
  'select a from st where g = 1',
  'select max(a), avg(a), count(*) from st where g = 1 and a > 0 interval(1m)',
  'select avg(a) + 1 from t where ts > 0 and ts < 600000 interval(1m) fill(prev)',
  'select last_row(*) from st group by tbname limit 2',
  'select diff(a) from t',
])('%s', (sql) => {
  const environment = environmentOf(world);
  const plan = (): object => {
    const statement = parseStatement(sql, { dialect: 2 });
    if (statement.kind !== 'select') throw new Error('a select is wanted');
    return planSelect(statement, environment);
  };
  for (let i = 0; i < 50; i++) plan(); // by now V8 has seen the objects' shapes
  expect(differing(plan(), plan())).toEqual([]);
});
