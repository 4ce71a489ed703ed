/** Random `from` clauses: tables, subqueries, common table expressions and joins. */
import { COLUMNS, TABLES, TAGS, type Table } from './data.ts';
import { anyColumn, comparison, condition, expression, plainSite } from './expressions.ts';
import {
  hasUniqueTimes,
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
const MAX_PAIRS = 3000;
/** Mostly tables with some rows. */
const COMMON = ['sa', 'sa', 'sa', 'sb', 'sb', 'sa0', 'sa3', 'sb2', 'na', 'nb'];

export function relation(maker: Maker, depth: number): Relation {
  const { dice } = maker;
  let rows = source(maker, depth);
  for (let joins = 0; joins < 2 && dice.chance(0.25); joins++) {
    const right = source(maker, depth);
    if (rows.size * right.size <= MAX_PAIRS) rows = join(maker, rows, right);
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
  const name = dice.pick(COMMON);
  return stored(
    maker,
    dice.chance(0.12) ? dice.pick(TABLES) : TABLES.find((one) => one.name === name)!,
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
  return {
    td: `${name} ${alias}`,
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

function join(maker: Maker, left: Relation, right: Relation): Relation {
  const { dice } = maker;
  const columns = [...left.columns, ...right.columns];
  const [leftSite, rightSite] = [plainSite(maker, left.columns), plainSite(maker, right.columns)];
  const pair = (): [Value, Value] => {
    if (left.time && right.time && dice.chance(0.25)) return [left.time, right.time];
    const own = anyColumn(leftSite);
    const type = own.type === 'int' && dice.chance(0.1) ? 'float' : own.type;
    return [own, expression(rightSite, type, dice.chance(0.15) ? 1 : 0)];
  };
  const pairs = dice.several(0, 1, pair);
  const equalities = (): Sql[] => pairs.map(([a, b]) => sql`${a} = ${b}`);
  if (left.time && hasUniqueTimes(right, []) && dice.chance(0.3)) {
    const keys = pairs.every(([{ type }]) => type !== 'time') ? equalities() : [];
    const on = list(
      [...keys, sql`${left.time} ${dice.pick(['>=', '>', '<=', '<'])} ${right.time!}`],
      ' and ',
    );
    const side = dice.pick(['', 'left ']);
    const filter = dice.chance(0.3) ? condition(rightSite, 0) : undefined;
    return {
      td: `${left.td} ${side}asof join ${right.td} on ${on.td}${filter ? ` and ${filter.td}` : ''}`,
      duck: `${left.duck} asof ${side}join (from ${right.duck} where ${filter?.duck ?? 'true'}) on ${on.duck}`,
      columns,
      key: left.key,
      time: left.time,
      size: left.size,
    };
  }
  if (pairs.length === 0 && dice.chance(0.8)) pairs.push(pair());
  else if (dice.chance(0.2)) pairs.push(pair());
  const residual = (): Sql =>
    dice.either(
      () => comparison(maker, ...pair()),
      () => condition(plainSite(maker, columns), 1),
    );
  const on = list(
    [...equalities(), ...(pairs.length === 0 || dice.chance(0.35) ? [residual()] : [])],
    ' and ',
  );
  const kind = dice.pick([
    'inner',
    'inner',
    'inner',
    'left',
    'left',
    'right',
    'full',
    'cross',
    'semi',
    'anti',
  ]);
  if (kind === 'semi' || kind === 'anti') {
    const { key, time, size } = left;
    const text = sql`${left} ${{ td: 'left ', duck: '' }}${kind} join ${right} on ${on}`;
    if (!left.td.includes(' join ') && dice.chance(0.3))
      return {
        ...text,
        td: `${right.td} right ${kind} join ${left.td} on ${on.td}`,
        columns: left.columns,
        key,
        time: undefined,
        size,
      };
    return { ...text, columns: left.columns, key, time, size };
  }
  return {
    ...(kind === 'cross'
      ? sql`${left} cross join ${right}`
      : sql`${left} ${kind} join ${right} on ${on}`),
    columns,
    key: left.key && right.key && kind !== 'full' ? [...left.key, ...right.key] : undefined,
    time: kind === 'right' || kind === 'full' ? undefined : left.time,
    size: Math.max(
      left.size,
      right.size,
      (left.size * right.size) / (kind === 'cross' || pairs.length === 0 ? 1 : 4),
    ),
  };
}
