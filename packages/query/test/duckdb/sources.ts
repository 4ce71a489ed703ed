/** Random `from` clauses: tables, subqueries, common table expressions, and joins of them. */
import { COLUMNS, TABLES, TAGS, type Table } from './data.ts';
import { join } from './joins.ts';
import { wrapped } from './rewrites.ts';
import {
  list,
  sql,
  type Maker,
  type Query,
  type Relation,
  type Sql,
  type Type,
  type Value,
} from './sql.ts';

/** The maximum number of row pairs in a join. */
const MAX_PAIRS = { any: 3000, time: 6000, size: 40_000 };
/** Mostly tables with some rows. */
const COMMON = {
  any: ['sa', 'sa', 'sa', 'sb', 'sb', 'sa0', 'sa3', 'sb2', 'na', 'nb'],
  time: ['sa', 'sa', 'sb', 'sb', 'sa0', 'sa3', 'sc0', 'sc1', 'na', 'na', 'nd', 'nd', 'nd'],
  size: ['sl', 'sl', 'sl', 'nd', 'nb'],
};
const SMALL_TABLES = TABLES.filter(({ name }) => !name.startsWith('sl'));

export function relation(maker: Maker, depth: number): Relation {
  const { dice, theme } = maker;
  let rows = source(maker, depth);
  for (const chance of { any: [0.25, 0.25], time: [0.9, 0.3], size: [0.7] }[theme]) {
    if (!dice.chance(chance)) break;
    const right = source(maker, depth);
    if (rows.size * right.size <= MAX_PAIRS[theme]) rows = join(maker, rows, right);
  }
  return rows;
}

function source(maker: Maker, depth: number): Relation {
  const { dice, named } = maker;
  if (named.size > 0 && dice.chance(0.45)) {
    const [name, query] = dice.pick([...named]);
    return derived(maker, query, sql`${name}`);
  }
  if (depth > 0 && dice.chance(0.35)) {
    const query = maker.query({ depth: depth - 1 });
    return derived(maker, query, sql`(${query})`);
  }
  const name = dice.pick(COMMON[maker.theme]);
  return stored(
    maker,
    dice.chance(0.12) ? dice.pick(SMALL_TABLES) : TABLES.find((one) => one.name === name)!,
  );
}

function stored(maker: Maker, { name, kind, size, sharesTimes }: Table): Relation {
  const alias = maker.name('t');
  const column = (own: string, type: Type, isTag = false): Value => ({
    type,
    td: `${alias}.${own}`,
    duck: `${alias}_${own}`,
    isTag,
  });
  const [time, tbname] = [column('ts', 'time'), column('tbname', 'text', true)];
  const values = COLUMNS.map((one) => column(one.name, one.type));
  const tags = [...TAGS.map((one) => column(one.name, one.type, true)), tbname];
  const renamed = `${alias}(${list([time, ...values, ...tags]).duck})`;
  const names =
    kind === 'supertable'
      ? ['*', 'tbname']
      : kind === 'child'
        ? ['*', ...TAGS.map((one) => one.name), 'tbname']
        : ['*'];
  return {
    td: `${wrapped(maker, name, names)} ${alias}`,
    duck: `${name} ${renamed}`,
    // A column that is listed twice is chosen twice as often.
    columns: [
      time,
      time,
      ...values,
      ...(kind === 'normal' ? [] : tags),
      ...(kind === 'supertable' ? tags : []),
    ],
    key: sharesTimes ? [time, tbname] : [time],
    time,
    size,
    id: name === 'nd' ? values[0] : undefined,
    ...(kind === 'supertable' ? { tables: `${name}_tables ${renamed}` } : {}),
  };
}

function derived(maker: Maker, query: Query, text: Sql): Relation {
  const alias = maker.name('t');
  const columns = query.columns.map(({ type, td }): Value => ({
    type,
    td: `${alias}.${td}`,
    duck: `${alias}_${td}`,
  }));
  const outside = (column: Value): Value => columns[query.columns.indexOf(column)]!;
  return {
    td: `${text.td} ${alias}`,
    duck: `${text.duck} ${alias}(${list(columns).duck})`,
    columns,
    key: query.key?.map(outside),
    time: query.time && outside(query.time),
    size: query.size,
  };
}
