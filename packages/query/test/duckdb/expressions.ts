/** Random scalar expressions and conditions, with subqueries in them. */
import { duckType, literalText } from './data.ts';
import { viaSubquery } from './rewrites.ts';
import { isExact, list, sql, typed, type Maker, type Sql, type Type, type Value } from './sql.ts';

/** The context in which an expression is generated. At least one of the columns is exact. */
export interface Site {
  readonly maker: Maker;
  readonly columns: readonly Value[];
  /** The remaining subquery depth, and the columns that subqueries may reference. */
  readonly depth: number;
  readonly visible: readonly Value[];
  /** Whether a literal may be rewritten as a subquery. */
  readonly takesSubqueries: boolean;
}

export function plainSite(maker: Maker, columns: readonly Value[], takesSubqueries = false): Site {
  return { maker, columns, depth: 0, visible: [], takesSubqueries };
}

export function literal({ dice }: Maker, type: Type): Value {
  const text = literalText(dice, type);
  const td = type === 'time' ? `cast(${text} as timestamp)` : text;
  return { type, td, duck: `(${text})::${duckType(type)}` };
}

/** A literal in a comparison, where a string can be a time. */
function compared({ maker, takesSubqueries }: Site, { type, td }: Value): Sql {
  const { dice } = maker;
  let text: Sql;
  if (td.endsWith('tbname')) text = sql`'${dice.pick(['sa0', 'sa3', 'sa5', 'sb2', 'sb4', 'sc1'])}'`;
  else if (type === 'time') text = sql`${literalText(dice, type)}`;
  else text = literal(maker, type === 'int' && dice.chance(0.1) ? 'float' : type);
  if (!takesSubqueries) return text;
  return viaSubquery(maker, text, type === 'time' ? `cast(${text.td} as timestamp)` : text.td);
}

/** An expression that overflows, except in the rows that meet `guard`. */
export function overflowing(value: Value): { readonly guard: Sql; readonly result: Value } {
  const product = sql`${value}${{ td: '', duck: '::hugeint' }} * 4000000000000000000`;
  return {
    guard: sql`${value} between -2 and 2`,
    result: typed('int', sql`((${product}) % 7)${{ td: '', duck: '::bigint' }}`),
  };
}

/** One of the site's exact columns. */
export function anyColumn({ maker, columns }: Site): Value {
  return maker.dice.pick(columns.filter(isExact));
}

/** An expression of any exact type; mostly just a column. */
export function anyValue(site: Site): Value {
  const { dice } = site.maker;
  return dice.chance(0.7)
    ? anyColumn(site)
    : expression(site, anyColumn(site).type, dice.chance(0.2) ? 2 : 1);
}

/** An expression that reads at least one column, with up to `height` levels of operators. */
export function expression(site: Site, type: Type, height: number): Value {
  const { maker } = site;
  const { dice } = maker;
  if (height <= 0) {
    const fitting = site.columns.filter((one) => one.type === type);
    if (fitting.length > 0) return dice.pick(fitting);
    return typed(
      type,
      sql`(case when ${simpleTest(site)} then ${literal(maker, type)} else ${literal(maker, type)} end)`,
    );
  }
  const of = (wanted: Type): Value => expression(site, wanted, dice.between(0, height - 1));
  const other = (wanted: Type): Sql => (dice.chance(0.5) ? literal(maker, wanted) : of(wanted));
  if (site.depth > 0 && dice.chance(0.12))
    return typed(type, sql`coalesce(${scalarSubquery(site, type)}, ${of(type)})`);
  if (type === 'int' && maker.dialect === 3 && dice.chance(0.08)) {
    const { guard, result } = overflowing(expression({ ...site, takesSubqueries: false }, type, 0));
    return typed(
      type,
      dice.either(
        () => sql`(case when ${guard} then ${result} end)`,
        () => sql`(case when not (${guard}) then ${other(type)} else ${result} end)`,
        () => sql`coalesce(case when not (${guard}) then 0 end, ${result})`,
      ),
    );
  }
  if (type === 'bool' && dice.chance(0.8)) return condition(site, height - 1);
  if (type !== 'bool' && dice.chance(0.6)) return typed(type, operation(maker, type, of, other));
  const result = dice.either(
    () => sql`coalesce(${of(type)}, ${other(type)})`,
    () => sql`nullif(${of(type)}, ${other(type)})`,
    () => sql`(case when ${condition(site, height - 1)} then ${other(type)} end)`,
    () =>
      sql`(case when ${condition(site, height - 1)} then ${dice.chance(0.2) ? 'null' : other(type)} else ${other(type)} end)`,
    () =>
      sql`(case ${of('int')} when 1 then ${other(type)} when ${other('int')} then ${other(type)} else ${of(type)} end)`,
  );
  return typed(type, result);
}

function operation(
  { dice, dialect }: Maker,
  type: Type,
  of: (type: Type) => Value,
  other: (type: Type) => Sql,
): Sql {
  const spelled = (td: string, duck: string): Sql => ({ td, duck });
  const cast = (value: Sql, to: string): Sql =>
    sql`cast(${value} as ${spelled(to, duckType(type))})`;
  if (type === 'int')
    return dice.either(
      () => sql`(${of('int')} ${dice.pick(['+', '-', '*'])} ${other('int')})`,
      () => sql`(${of('int')} % ${dice.between(2, 3)})`,
      () => sql`${dice.pick(['abs', '-'])}(${of('int')})`,
      () => cast(sql`${spelled('', 'trunc')}(${of('float')})`, 'bigint'),
      () => cast(of('bool'), 'int'),
      () => sql`${spelled('char_length', 'length')}(${of('text')})`,
      () => sql`${dice.pick(['minute', 'second'])}(${of('time')})`,
    );
  if (type === 'float')
    return dice.either(
      () =>
        sql`(${of('float')} ${dice.pick(['+', '-', '*'])} ${other(dice.pick(['float', 'int']))})`,
      () => sql`(${of(dice.pick(['float', 'int']))} / 2)`,
      () => sql`${dice.pick(['abs', '-', 'floor', 'ceil'])}(${of('float')})`,
      () => sql`coalesce(${of('int')}, ${of('float')})`,
      () => cast(of('int'), 'double'),
    );
  if (type === 'text')
    return dice.either(
      () => sql`(${of('text')} || ${other('text')})`,
      () => sql`${dice.pick(['lower', 'upper'])}(${of('text')})`,
      () => sql`substr(${of('text')}, 1, ${dice.between(1, 2)})`,
      // The arithmetic of dialect 2 gives doubles, which have other digits.
      // DuckDB's cast has no length.
      () =>
        sql`${spelled('', 'left(')}${cast(of(dialect === 3 ? 'int' : 'text'), 'nchar(40)')}${spelled('', ', 40)')}`,
    );
  const seconds = dice.pick([20, 60, 90, 300]);
  const duration = spelled(`${seconds}s`, `interval ${seconds} second`);
  return dice.either(
    () => sql`(${of('time')} ${dice.pick(['+', '-'])} ${duration})`,
    () => sql`time_bucket(${duration}, ${of('time')})`,
    () =>
      sql`date_trunc('${dice.pick(['minute', 'minute', 'hour', 'day', 'month'])}', ${of('time')})${spelled('', '::timestamp')}`,
  );
}

/** A comparison of two values of one type. */
export function comparison({ dice, dialect }: Maker, left: Value, right: Sql): Value {
  const op = dice.pick(
    left.type === 'bool' ? ['=', '<>'] : ['=', '<>', '<>', '<>', '<', '<=', '<=', '>', '>=', '>='],
  );
  // In dialect 2, a NULL tag differs from every literal.
  if (op === '<>' && dialect === 2 && left.isTag === true)
    return typed('bool', sql`(not (${left} = ${right}))`);
  return typed('bool', sql`(${left} ${op} ${right})`);
}

function simpleTest(site: Site): Value {
  const column = anyColumn(site);
  return comparison(site.maker, column, compared(site, column));
}

export function condition(site: Site, height: number): Value {
  const { maker } = site;
  const { dice, dialect } = maker;
  const not = (): string => (dice.chance(0.5) ? 'not ' : '');
  if (site.depth > 0 && dice.chance(0.25)) return typed('bool', subqueryTest(site, not()));
  if (height > 0 && dice.chance(0.4)) {
    const [left, right] = [condition(site, height - 1), condition(site, height - 1)];
    return typed(
      'bool',
      dice.either(
        () => sql`(${left} or ${right})`,
        () => sql`(${not()}(${left} and ${right}))`,
        () => sql`(${left} or not ${right})`,
      ),
    );
  }
  const value =
    height > 0 && dice.chance(0.3) ? expression(site, anyColumn(site).type, 1) : anyColumn(site);
  const peer = (): Value => expression(site, value.type, 0);
  const item = (): Sql =>
    dialect === 3 && dice.chance(0.1) ? dice.either(peer, () => sql`null`) : compared(site, value);
  if (value.type === 'text' && dice.chance(0.3)) {
    // In dialect 2, `_` may be one byte.
    const pattern = dice.pick([
      'a%',
      '%b%',
      '%',
      's%',
      '%中',
      ...(dialect === 3 ? ['_', '__', 'b_', '_%'] : []),
    ]);
    return typed('bool', sql`(${value} ${not()}${{ td: 'like', duck: 'ilike' }} '${pattern}')`);
  }
  if (value.type === 'bool' && dice.chance(0.3)) return value;
  const test = dice.either<Sql>(
    () => comparison(maker, value, compared(site, value)),
    () => comparison(maker, value, compared(site, value)),
    () => comparison(maker, value, peer()),
    () => sql`(${value} is ${dice.chance(0.8) ? 'not ' : ''}null)`,
    () => sql`(${value} is ${not()}distinct from ${item()})`,
    () => sql`(${value} ${not()}in (${list(dice.several(1, 4, item))}))`,
    () => sql`(${value} ${not()}between ${item()} and ${item()})`,
  );
  return typed('bool', test);
}

function subquery({ maker, depth, visible }: Site, type: Type, atMostOneRow: boolean): Sql {
  const outer = maker.dice.chance(0.6) ? visible.filter(isExact) : [];
  return sql`(${maker.query({ depth: depth - 1, types: [type], outer, atMostOneRow })})`;
}

export function scalarSubquery(site: Site, type: Type): Value {
  return typed(type, subquery(site, type, true));
}

function subqueryTest(site: Site, not: string): Sql {
  const value = anyColumn(site);
  return site.maker.dice.either<Sql>(
    () => sql`(${not}exists ${subquery(site, value.type, false)})`,
    () => sql`(${value} ${not}in ${subquery(site, value.type, false)})`,
    () =>
      comparison(
        site.maker,
        value,
        sql`${site.maker.dice.pick(['any', 'all'])} ${subquery(site, value.type, false)}`,
      ),
    () => comparison(site.maker, value, scalarSubquery(site, value.type)),
  );
}
