/**
 * Generates random groupings and aggregates. For DuckDB they become a subquery whose columns
 * correspond to TDnode's keys and calls.
 */
import { anyValue, condition, expression, plainSite, type Site } from './expressions.ts';
import { isColumn } from './joins.ts';
import {
  axisOf,
  clause,
  hasUniqueTimes,
  list,
  sql,
  typed,
  type Maker,
  type Relation,
  type Shape,
  type Sql,
  type Type,
  type Value,
} from './sql.ts';
import { timeRange } from './time-ranges.ts';
import { fillClause, intervalWindow, rowWindow, type TimeWindow } from './time-windows.ts';

export interface Groups extends Shape {
  /** DuckDB's `from` clause, given the rows that pass `where`. */
  readonly duck: (rows: string) => string;
  readonly partitionBy: readonly Value[];
  readonly groupBy: readonly Value[];
  /** TDnode's window and fill clauses. */
  readonly window: string;
  /** The time conditions that `fill` requires, if there is a fill clause. */
  readonly range: readonly Sql[] | undefined;
  /** Values that the select list must include. */
  readonly required: readonly Value[];
}

/** An aggregate that works with and without `over`. */
export function aggregateCall(site: Site, mayFilter = true): Value {
  const { dice } = site.maker;
  const number = (): Value =>
    expression(site, dice.pick(['int', 'float']), dice.chance(0.3) ? 1 : 0);
  const call = (name: string | Sql, value: Value, type: Type = value.type): Value =>
    typed(type, sql`${name}(${value})`);
  const chosen = dice.either(
    () => typed('int', sql`count(*)`),
    () => call('count', counted(site), 'int'),
    () => call('sum', number()),
    () => call('sum', number()),
    () => call(dice.pick(['min', 'max']), anyValue(site)),
    () => call(dice.pick(['min', 'max']), number()),
    () => call(dice.pick(['avg', 'avg', 'stddev_pop', 'var_samp']), number(), 'inexact'),
    () =>
      typed('inexact', sql`${dice.pick(['covar_pop', 'covar_samp'])}(${number()}, ${number()})`),
  );
  return mayFilter && dice.chance(0.15) ? filtered(site, chosen) : chosen;
}

/** In dialect 2, `count` of a tag counts tables. */
function counted(site: Site): Value {
  const value = anyValue(site);
  return site.maker.dialect === 2 && value.isTag === true
    ? typed('bool', sql`(${value} is null)`)
    : value;
}

function filtered(site: Site, call: Value): Value {
  return typed(call.type, sql`${call} filter (where ${condition(site, 0)})`);
}

/** `time` must order the rows of each group, except for rows with equal values. A missing time is the earliest. */
function edgeCall(site: Site, time: Value): Value {
  const { type, td, duck } = anyValue(site);
  const [own, other] = site.maker.dice.pick([
    ['first', 'arg_min'],
    ['last', 'arg_max'],
    ['last_row', 'arg_max_null'],
  ]);
  return {
    type,
    td: `${own}(${td})`,
    duck: `${other}(${duck}, coalesce(${time.duck}, timestamp '1900-01-01'))`,
  };
}

/** Without `distinct`, the result of many rows would be too long. */
function stringAgg(site: Site): Value {
  const { dice, theme } = site.maker;
  const text = expression(site, 'text', 0);
  const direction = (): string =>
    `${dice.pick(['asc', 'desc'])} nulls ${dice.pick(['first', 'last'])}`;
  const [distinct, key] =
    theme === 'size' || dice.chance(0.3)
      ? ['distinct ', '']
      : ['', sql`${anyValue(site)} ${direction()}, `];
  const call = sql`string_agg(${distinct}${text}, '|' order by ${key}${text} ${direction()})`;
  return typed('text', sql`cast(left(${call}, 100) as nchar(100))`);
}

function groupCall(site: Site): Value {
  const { dice } = site.maker;
  if (dice.chance(0.8)) return aggregateCall(site);
  if (dice.chance(0.2)) return stringAgg(site);
  const call = dice.either(
    () => typed('int', sql`count(distinct ${anyValue(site)})`),
    () =>
      typed(
        'inexact',
        sql`${dice.pick(['sum', 'avg'])}(distinct ${expression(site, dice.pick(['int', 'float']), 0)})`,
      ),
    () => typed('float', sql`median(${expression(site, 'float', 0)})`),
    () => typed('bool', sql`${dice.pick(['bool_and', 'bool_or'])}(${condition(site, 0)})`),
  );
  return dice.chance(0.2) ? filtered(site, call) : call;
}

/**
 * Generates the grouping of a select. `isWhole`: a single group, without keys or windows.
 * `isValue`: the select is a subquery in an expression. `mayFill`: the select may have `fill`.
 */
export function groupsOf(
  maker: Maker,
  from: Relation,
  site: Site,
  { isWhole, isValue, mayFill }: Record<'isWhole' | 'isValue' | 'mayFill', boolean>,
): Groups {
  const { dice, dialect } = maker;
  const plain = plainSite(maker, from.columns);
  const axis = axisOf(from);
  const timed = plainSite(maker, axis.columns);
  const time = !isWhole && dice.chance(maker.theme === 'time' ? 0.7 : 0.55) ? from.time : undefined;
  // Among tables with unrelated times, a window takes the time of the one that the aggregates read.
  const isChoice = time !== undefined && from.columns.some((one) => !axis.columns.includes(one));
  const tbname = from.key?.find(({ isTag }) => isTag);
  const anyKey = (): Value => (tbname && dice.chance(0.35) ? tbname : anyValue(plain));
  const chosen = isWhole
    ? []
    : dice.several(time || dice.chance(0.2) ? 0 : 1, dice.chance(0.3) ? 2 : 1, anyKey);
  const keys = chosen.filter((key, i) => chosen.findIndex(({ td }) => td === key.td) === i);
  const isOrdered = hasUniqueTimes(from, keys);
  const hasEdges = hasUniqueTimes({ key: axis.key, time: from.time }, keys);
  const id = maker.name('w');
  let window: TimeWindow | undefined;
  if (time)
    window =
      dice.chance(0.5) || !(isOrdered || isColumn(time))
        ? intervalWindow(dice, time, id)
        : rowWindow(timed, time, keys, id, isOrdered);
  const { interval } = window ?? {};
  const range =
    interval && mayFill && dialect === 3 && dice.chance(0.5)
      ? timeRange(maker, dice.pick(axis.times))
      : undefined;
  const fill = range && fillClause(dice, range, interval!, id);
  const anyCall = (): Value => {
    const own = isChoice ? timed : plain;
    if (fill?.mode === 'linear') return typed('inexact', sql`avg(${expression(own, 'int', 0)})`);
    const mayNest = !from.isJoin && dice.chance(0.2);
    const call =
      hasEdges && dice.chance(from.isJoin ? 0.5 : 0.35)
        ? edgeCall(mayNest ? site : timed, from.time!)
        : groupCall(!isChoice && dice.chance(0.2) ? site : own);
    return fill && !['int', 'float', 'inexact'].includes(call.type) ? anyCall() : call;
  };
  const calls = dice.several(1, 3, anyCall);
  if (dialect === 2 || (!fill && calls.every(({ type }) => type === 'inexact')))
    calls.push(typed('int', sql`count(*)`));
  // With `fill`, the bounds also choose the time.
  const mustChoose = isChoice && !fill;
  if (mustChoose) calls.unshift(typed('int', sql`count(${counted(timed)})`));
  const bounds =
    time && !interval
      ? [
          { td: '_wstart', duck: `min(${time.duck})` },
          { td: '_wend', duck: `max(${time.duck})` },
        ].map((one) => typed('time', one))
      : [];
  const items: string[] = [];
  const output = ({ type, td, duck }: Value): Value => {
    const name = maker.name('g');
    items.push(`${duck}${type === 'int' ? '::bigint' : ''} as ${name}`);
    return { type, td, duck: name };
  };
  const [keyColumns, callColumns, boundColumns] = [
    keys.map(output),
    calls.map(output),
    bounds.map(output),
  ];
  if (interval)
    boundColumns.push(
      { type: 'time', td: '_wstart', duck: `epoch_ms(${id})` },
      { type: 'time', td: '_wend', duck: `epoch_ms(${id} + ${interval.width})` },
    );
  const duck = (rows: string): string => {
    const by = [...keys.map((_, i) => sql`${i + 1}`), ...(window ? [sql`${id}`] : [])];
    // Dialect 2 has no row for an aggregate of no rows, except as a value.
    const having = dialect === 2 && !isValue ? ' having count(*) > 0' : '';
    const groups = `(select ${[...items, ...(window ? [id] : [])].join(', ')} from ${window?.numbered(axis.isNullable ? `(from ${rows} where ${time!.duck} is not null)` : rows) ?? rows}${clause('group by', by).duck}${having})`;
    return fill?.filled(groups, keyColumns, callColumns) ?? groups;
  };
  // The groups of `group by` differ in dialect 2.
  const partitioned = window || dialect === 2 || dice.chance(0.25) ? keys.length : 0;
  const [start] = boundColumns;
  return {
    duck,
    columns: [...keyColumns, ...boundColumns, ...callColumns],
    key: start ? [...keyColumns, start] : keyColumns,
    time: start,
    size: keys.length === 0 && !window ? 1 : Math.max(from.size, fill ? 30 * 8 ** keys.length : 0),
    partitionBy: keyColumns.slice(0, partitioned),
    groupBy: keyColumns.slice(partitioned),
    window: list([sql`${window?.td ?? ''}`, sql`${fill?.td ?? ''}`], '').td,
    range: range?.conditions,
    // Only an aggregate makes groups of partitions. Without `_wstart`, dialect 2 adds a column; without `count(*)`, it drops rows of NULLs.
    required: [
      ...(mustChoose ? [callColumns[0]!] : []),
      ...(dialect === 2
        ? [...(start ? [start] : []), callColumns.at(-1)!]
        : partitioned === keys.length && !window
          ? [dice.pick(callColumns)]
          : []),
    ],
  };
}
