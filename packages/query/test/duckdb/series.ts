/** Random selects with time-series functions that DuckDB lacks. Their two forms are compared with each other. */
import { condition, expression, plainSite } from './expressions.ts';
import { conjunction } from './rewrites.ts';
import { relation } from './sources.ts';
import { axisOf, clause, hasUniqueTimes, list, sql, typed, type Maker, type Query } from './sql.ts';
import { timeRange } from './time-ranges.ts';
import { intervalWindow } from './time-windows.ts';

export function seriesSelect(maker: Maker): Omit<Query, 'duck'> {
  const { dice } = maker;
  const from = relation(maker, 0);
  const keys = from.key?.filter(({ isTag }) => isTag) ?? [];
  if (!hasUniqueTimes(from, keys)) return seriesSelect(maker);
  const axis = axisOf(from);
  const name = dice.pick(['diff', 'csum', 'twa', 'increase']);
  const value = expression(plainSite(maker, axis.columns), dice.pick(['int', 'float']), 0);
  // Over a join, `increase` needs one table in each group.
  const partitionBy =
    name === 'increase'
      ? [...new Set(from.columns)].filter(({ td }) => td.endsWith('.tbname'))
      : keys;
  const where = [
    ...dice.several(0, 1, () => condition(plainSite(maker, from.columns, true), 0)),
    ...(dice.chance(0.6) ? timeRange(maker, dice.pick(axis.times)).conditions : []),
  ];
  const isPerRow = name === 'diff' || name === 'csum';
  const window = !isPerRow && dice.chance(0.6) ? intervalWindow(dice, from.time!, '').td : '';
  const columns = [
    ...partitionBy,
    ...(window === '' ? [] : [typed('time', sql`_wstart`)]),
    typed('inexact', sql`${name}(${value})`),
  ];
  const filter = clause('where', where.length > 0 ? [conjunction(dice, where)] : []);
  const { td } =
    sql`select ${list(columns)} from ${from}${filter}${clause('partition by', partitionBy)}${window}`;
  return { td, columns, key: undefined, time: undefined, size: from.size, orderedBy: [] };
}
