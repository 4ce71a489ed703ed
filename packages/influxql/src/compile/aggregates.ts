/** Functions with one value per window, as one aggregating select with `interval` and `fill`. Pure. */
import type { FieldKind } from '@tdnode/coordinator';
import { numberArgument, TAKES_ANY_KIND } from '../functions.ts';
import { InfluxQueryError } from '../query-error.ts';
import type { Call, Expression } from '../syntax.ts';
import { hasAny, NEVER } from './condition.ts';
import { columnsSql, filtered, over, partitionBy, type Rows, type Scope } from './rows.ts';
import { percentileRows } from './selectors.ts';
import { rangeSql, timestampSql } from './timeline.ts';
import { isNull, isNumeric, NULL, type Value } from './values.ts';

/** The planner fills fewer windows than this per series. */
const MAX_WINDOWS = 1_000_000n;

/**
 * A marker for the standard deviation of one point, which is NULL but has a row and is not filled.
 * It is so low that the values interpolated from it are negative too.
 */
const ONE_POINT = '-1e300';

/** Functions that have a different name in SQL. */
const SQL_NAMES: Readonly<Record<string, string>> = {
  first: 'first_max',
  last: 'last_max',
  mean: 'avg',
  percentile: 'percentile_nearest',
  stddev: 'stddev_samp',
};

/** Functions whose result has a different kind than their argument. */
const RESULT_KINDS: Readonly<Record<string, FieldKind>> = {
  count: 'integer',
  mean: 'float',
  median: 'float',
  stddev: 'float',
};

function isCountDistinct({ name, args: [first] }: Call): boolean {
  return name === 'count' && first?.kind === 'call' && first.name === 'distinct';
}

/** The expression whose values a call takes. */
export function inputOf(call: Call): Expression {
  const first = call.args[0]!;
  return (isCountDistinct(call) && (first as Call).args[0]) || first;
}

/** The argument, or NULL if the function does not take its kind. */
export function accepted({ name }: Call, value: Value): Value {
  return TAKES_ANY_KIND.has(name) || isNumeric(value.kind) ? value : NULL;
}

function aggregateOf(call: Call, value: Value): Value {
  const { name } = call;
  const kind = RESULT_KINDS[name] ?? value.kind;
  const percent = name === 'percentile' ? numberArgument(call) : undefined;
  if (isNull(value) || (percent !== undefined && (percent < 0 || percent > 100)))
    return { ...NULL, kind };
  if (name === 'count')
    return {
      sql: `nullif(count(${isCountDistinct(call) ? 'distinct ' : ''}${value.sql}), 0)`,
      kind,
    };
  if (name === 'stddev')
    return {
      sql: `case when count(${value.sql}) = 1 then ${ONE_POINT} else stddev_samp(${value.sql}) end`,
      kind,
    };
  if (name === 'spread' && kind !== 'float')
    return { sql: `(max(${value.sql}) - min(${value.sql}))`, kind };
  const more = percent === undefined ? '' : `, ${percent}`;
  return { sql: `${SQL_NAMES[name] ?? name}(${value.sql}${more})`, kind };
}

function withValues(rows: Rows): Rows {
  return filtered(rows, hasAny(rows.values));
}

/** Replaces `ONE_POINT`. */
function withDeviations(calls: readonly Call[], rows: Rows, { fill }: Scope): Rows {
  const values = rows.values.map((value, i): Value => {
    if (calls[i]!.name !== 'stddev' || isNull(value)) return value;
    const filled = typeof fill === 'number' ? `coalesce(${value.sql}, ${fill})` : value.sql;
    return {
      ...value,
      sql: `case when ${value.sql} < 0 then null else ${filled} end`,
      isFilled: true,
    };
  });
  return { ...rows, values };
}

/** The results of calls; `input` has the argument of each. */
export function aggregateRows(calls: readonly Call[], input: Rows, scope: Scope): Rows {
  const args = calls.map((call, i) => accepted(call, input.values[i]!));
  const results = calls.map((call, i) => aggregateOf(call, args[i]!));
  const used = args.filter((_, i) => !isNull(results[i]!));
  const rows = withDeviations(
    calls,
    scope.windows === undefined
      ? withValues(wholeRange({ ...input, values: results }, scope.range.from, scope))
      : perWindow({ ...filtered(input, hasAny(used)), values: results }, scope),
    scope,
  );
  if (scope.windows === undefined) return rows;
  if (scope.fill === 'none' && calls.every(({ name }) => name === 'percentile'))
    return withValues(rows);
  if (scope.fill !== 'null' || calls.every(({ name }) => name !== 'count')) return rows;
  // An empty window counts 0, but only in a series that has the field.
  const hasOneField = new Set(columnsSql(used)).size === 1;
  const series = over(rows, scope.range.from === undefined ? `order by ${rows.time}` : '');
  const values = rows.values.map((value, i): Value => {
    if (calls[i]!.name !== 'count' || isNull(value)) return value;
    const count = `coalesce(${value.sql}, 0)`;
    const sql = hasOneField
      ? count
      : `case when count(${value.sql}) ${series} > 0 then ${count} end`;
    return { ...value, sql };
  });
  return hasOneField ? { ...rows, values } : scope.query.step({ ...rows, values });
}

/**
 * The only call of a select, if it picks one point. `input` has its argument, and then the values
 * that go with that point. Without windows, the result has the point's time.
 */
export function selectorRows(call: Call, input: Rows, scope: Scope): Rows {
  const { name } = call;
  const { windows, query } = scope;
  const value = accepted(call, input.values[0]!);
  const beside = input.values.slice(1);
  if (isNull(value)) return filtered({ ...input, values: [NULL, ...beside] }, NEVER);
  if (windows !== undefined && beside.length === 0) return aggregateRows([call], input, scope);
  if (name === 'percentile') {
    const picked = { ...percentileRows(call, input, scope), hasUniqueTimes: true };
    if (windows === undefined) return picked;
    return selectorRows({ ...call, name: 'max' }, picked, scope);
  }
  const values = [aggregateOf(call, value), ...beside];
  if (windows !== undefined)
    return perWindow({ ...filtered(input, hasAny([value])), values }, scope);
  const rows = query.step(
    { ...input, values, hasUniqueTimes: true },
    partitionBy(columnsSql(input.keys)),
  );
  return filtered(rows, hasAny([rows.values[0]!]));
}

/** Aggregates each series over the whole range, giving one row with a constant time. */
export function wholeRange(rows: Rows, time: bigint | undefined, { query, tick }: Scope): Rows {
  const fixedTime = time ?? 0n;
  return query.step(
    { ...rows, time: timestampSql(fixedTime, tick), fixedTime, hasUniqueTimes: true },
    partitionBy(columnsSql(rows.keys)),
  );
}

/** Aggregates each window of each series, and adds the empty windows that the scope's `fill` asks for. */
export function perWindow(rows: Rows, scope: Scope): Rows {
  const { query, range, tick } = scope;
  const windows = scope.windows!;
  // `fill` takes its range from `where`. The first window of a subquery can start before the range.
  const from = range.from === undefined ? undefined : windows.startOf(range.from);
  const bounded = rows.isStored
    ? rows
    : filtered(rows, ...rangeSql(rows.time, { ...range, from }, tick));
  return query.step(
    { ...bounded, time: '_wstart', fixedTime: undefined, hasUniqueTimes: true },
    partitionBy(columnsSql(rows.keys)) + windows.clause + fillClause(scope),
  );
}

/**
 * A numeric fill is applied later, because it also replaces values that are missing for other
 * reasons.
 */
function fillClause({ fill, range: { from, to }, windows, isDescending }: Scope): string {
  if (fill === 'none') return '';
  if (from !== undefined && to !== undefined && (to - from) / windows!.every >= MAX_WINDOWS)
    throw new InfluxQueryError(
      `more than ${MAX_WINDOWS} windows: narrow the time range, or use fill(none)`,
    );
  const previous = isDescending ? 'next' : 'prev';
  return ` fill(${fill === 'previous' ? previous : fill === 'linear' ? fill : 'null'}_open)`;
}
