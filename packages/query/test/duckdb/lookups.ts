/** Aggregates over readings that are joined to small tables, which the planner may compute below the join. */
import { respelled } from './rewrites.ts';
import { clause, list, sql, typed, values, type Maker, type Query, type Sql } from './sql.ts';

const JOINS = [
  ['inner', 'inner'],
  ['inner', 'inner'],
  ['left', 'right'],
  ['right', 'left'],
  ['full', 'full'],
] as const;
const LINKS = [
  'r.g = e.i',
  'r.g = e.k',
  'r.site = e.s',
  'r.k = e.k',
  'r.g < e.k',
  'r.g = e.k and r.i > 1',
];
const FILTERS = [
  'r.i > 5',
  'r.d is null',
  'e.b',
  '(r.g > 1 or e.n > 1)',
  'r.g not in (select k from nb where nb.s = r.site)',
];

const KEYS = [
  ...values('text', 'e.s', 'e.u', 'r.site', 'r.tbname', 'r.s'),
  ...values('int', 'e.k', 'r.g', 'coalesce(r.i, 1)', 'coalesce(r.g, e.n)'),
];
const CALLS = [
  ...values(
    'int',
    'count(*)',
    'count(r.i)',
    'sum(r.i)',
    'sum(coalesce(r.k, r.i))',
    'count(coalesce(r.k, 1))',
  ),
  ...values(
    'int',
    'count(*) filter (where r.b)',
    'min(r.n)',
    'max(e.n)',
    'count(distinct e.s)',
    'count(distinct r.g)',
    'sum(e.i)',
  ),
  ...values('inexact', 'avg(r.i)', 'avg(r.n)', 'avg(r.f)', 'sum(r.d)'),
  ...values('text', 'max(r.s)'),
  ...values('bool', 'bool_and(r.b)'),
];
const EDGES = Object.entries({
  first: 'arg_min',
  last: 'arg_max',
  last_row: 'arg_max_null',
}).flatMap(([td, duck]) =>
  [...values('int', 'r.i'), ...values('text', 'r.u'), ...values('time', 'r.ts')].map((value) =>
    typed(value.type, sql`${{ td, duck }}(${value}${{ td: '', duck: ', r.ts' }})`),
  ),
);
const START = typed('time', { td: '_wstart', duck: 'time_bucket(interval 5 minute, r.ts)' });

/** A select of dialect 3. */
export function lookupSelect({ dice }: Maker): Sql & Pick<Query, 'columns' | 'orderedBy'> {
  const table = dice.pick(['sa', 'sb', 'sb', 'sc']);
  const small = `${dice.pick(['nd', 'nb', 'na', 'n1', 'ne'])} e`;
  const [kind, mirrored] = dice.pick(JOINS);
  const on = dice.pick(LINKS);
  const wrapped = dice.chance(0.5) ? `(select *, tbname from ${table})` : table;
  const joined = respelled(
    sql`${table} r ${kind} join ${small} on ${on}`,
    `${small} ${mirrored} join ${wrapped} r on ${on}`,
  );
  const third = dice.chance(0.2) ? ` ${dice.pick(JOINS)[0]} join nb o on o.k = e.k` : '';
  const keys = [...new Set(dice.several(0, 2, () => dice.pick(KEYS)))];
  const hasWindow = dice.chance(0.3);
  // Only `sb` has no ties in time, and the readings' columns must choose the time of a window.
  const usable = CALLS.filter(({ td }) => !hasWindow || !td.includes('e.'));
  const calls = dice.several(1, 3, () =>
    dice.pick(table === 'sb' && dice.chance(0.5) ? EDGES : usable),
  );
  const columns = [
    ...keys,
    ...calls,
    ...(hasWindow ? [START, ...values('int', 'count(r.d)')] : []),
  ];
  const where = dice.chance(0.4) ? dice.pick(FILTERS) : 'true';
  const groups = hasWindow
    ? {
        td: `${clause('partition by', keys).td} interval(5m)`,
        duck: ` and r.ts is not null${clause('group by', [...keys, START]).duck}`,
      }
    : clause('group by', keys);
  return {
    ...sql`select ${list(columns)} from ${joined}${third} where ${where}${groups}`,
    columns,
    orderedBy: [],
  };
}
