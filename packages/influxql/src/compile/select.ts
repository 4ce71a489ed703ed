/** Compiles a select, with its subqueries, to one SQL query in dialect 3 for each measurement name. Pure. */
import type { Column, Precision } from '@tdnode/common';
import type { RequestPatterns } from '@tdnode/query';
import { printName, printTableName } from '@tdnode/sql';
import { PLACEHOLDER_TAG } from '@tdnode/coordinator';
import { arePointwise } from '../functions.ts';
import type { Measurement } from '../measurements.ts';
import { withinPolicy } from '../policy.ts';
import { measurementsIn, type ResolvedSelect } from '../resolve.ts';
import type { Expression, Reference, Window } from '../syntax.ts';
import {
  ALL_TIME,
  intersection,
  nowOf,
  splitCondition,
  type Clock,
  type TimeRange,
} from '../time-range.ts';
import { columnRows, type PointSource } from './columns.ts';
import { conditionSql, NEVER } from './condition.ts';
import { columnsSql, filtered, isEmpty, partitionBy, QueryBuilder, type Rows } from './rows.ts';
import { fieldValue, tagValue } from './stored-values.ts';
import { rangeSql, tickOf, Windows } from './timeline.ts';
import { readableRange } from './transforms.ts';
import { castValue, isNull, NULL, tagText, type Value } from './values.ts';

/** More rows than any result has. */
const MAX_ROWS = 2 ** 50;

/** A query whose rows are sorted by series, and by time within each. */
export interface CompiledSelect {
  readonly sql: string;
  /** The result column of each tag and each value; undefined if it is always NULL. Column 0 is the time. */
  readonly tags: readonly (number | undefined)[];
  readonly values: readonly (number | undefined)[];
  /** Replaces column 0, in nanoseconds. */
  readonly fixedTime: bigint | undefined;
}

/** What all selects of one query share. */
interface Context {
  readonly query: QueryBuilder;
  /** The measurement whose series are wanted. */
  readonly name: string;
  readonly precision: Precision;
  readonly clock: Clock;
  readonly patterns: RequestPatterns;
  readonly isDescending: boolean;
}

/** What a subquery takes from the select around it. */
interface Inherited {
  readonly range: TimeRange;
  readonly readable: TimeRange;
  readonly window: Window | undefined;
}

/** One source of a select, before its condition. */
interface Input {
  readonly rows: Rows;
  readonly resolve: (reference: Reference) => Value;
  readonly where: Expression | undefined;
}

/** The query for the series of one name; undefined if there can be none. Throws InfluxQueryError. */
export function compileSelect(
  resolved: ResolvedSelect,
  name: string,
  clock: Clock,
  patterns: RequestPatterns,
): CompiledSelect | undefined {
  const { database } = measurementsIn(resolved).find(({ table }) => table.name === name)!;
  const { isDescending } = resolved.select;
  const query = new QueryBuilder();
  const context = {
    query,
    name,
    precision: database.options.precision,
    clock,
    patterns,
    isDescending,
  };
  const rows = selectRows(resolved, undefined, context);
  if (isEmpty(rows)) return undefined;
  // Sorting by more than the time would prevent an ordered merge of the vnodes' rows, so ties are
  // broken only under a limit.
  const ties = resolved.select.limit ? rows.values.filter(({ isTag }) => isTag === true) : [];
  let at = 1;
  const place = (value: Value): number | undefined => (isNull(value) ? undefined : at++);
  return {
    sql: query.finish(rows, orderBy(rows, isDescending, ties)),
    tags: rows.keys.map(place),
    values: rows.values.map(place),
    fixedTime: rows.fixedTime,
  };
}

function orderBy(
  { keys, time, fixedTime }: Rows,
  isDescending: boolean,
  ties: readonly Value[] = [],
): string {
  const tags = keys.flatMap((key) => (isNull(key) ? [] : tagText(key)));
  const all = fixedTime === undefined ? [...tags, time, ...columnsSql(ties)] : tags;
  if (all.length === 0) return '';
  return ` order by ${all.map((key) => (isDescending ? `${key} desc` : key)).join(', ')}`;
}

function selectRows(
  resolved: ResolvedSelect,
  outer: Inherited | undefined,
  context: Context,
): Rows {
  const { select, columns, groupTags } = resolved;
  const { query, precision, clock, isDescending } = context;
  const expressions = columns.map(({ expression }) => expression);
  const window = select.window ?? outer?.window;
  const { range: own, rest } = splitCondition(select.where, clock);
  const { from, to } = intersection(own, outer?.range ?? ALL_TIME);
  const range = { from, to: to ?? (window === undefined ? undefined : nowOf(clock)) };
  const readable =
    outer?.readable ?? readableRange(expressions, range, window?.every ?? 0n, isDescending);
  const sources = resolved.sources.filter((source) =>
    measurementsIn(source).some(({ table }) => table.name === context.name),
  );
  const points: PointSource = (references, within) => {
    const parts = sources.map((source) => {
      const input =
        'table' in source
          ? storedInput(source, groupTags, rest, within)
          : subqueryInput(
              source,
              rest,
              selectRows(source, { range: within, readable, window }, context),
            );
      return pointsOf(input, groupTags, references, context);
    });
    return parts.length === 1 ? parts[0]! : query.union(parts);
  };
  const fill = select.fill ?? 'null';
  const isWindowed = window !== undefined && !arePointwise(expressions);
  const rows = columnRows(expressions, points, {
    query,
    tick: tickOf(precision),
    range,
    readable,
    windows: isWindowed ? new Windows(window, range, clock, precision) : undefined,
    fill: outer !== undefined && fill === 'null' ? 'none' : fill,
    isDescending,
  });
  return limited(rows, resolved, context);
}

function pointsOf(
  { rows, resolve, where }: Input,
  groupTags: readonly string[],
  references: readonly Reference[],
  { name: measurement, clock, patterns, precision }: Context,
): Rows {
  const cast = (reference: Reference): Value => castValue(resolve(reference), reference.cast);
  const within = (range: TimeRange): string[] => rangeSql(rows.time, range, tickOf(precision));
  const tagOf = (name: string): Value => {
    const value = resolve({ kind: 'reference', name, cast: 'tag' });
    return value.isTag === true ? value : NULL;
  };
  return {
    ...filtered(rows, conditionSql(where, { measurement, clock, patterns, resolve: cast, within })),
    keys: groupTags.map(tagOf),
    // A series of a subquery has every tag that it is grouped by, even if the value is empty.
    values: references
      .map(cast)
      .map((value): Value =>
        rows.keys.includes(value) && !isNull(value)
          ? { sql: `coalesce(${tagText(value)}, '')`, kind: 'string', isTag: true }
          : value,
      ),
    hasUniqueTimes: rows.hasUniqueTimes && rows.keys.length <= groupTags.length,
  };
}

function storedInput(
  { table, database, policy }: Measurement,
  groupTags: readonly string[],
  where: Expression | undefined,
  range: TimeRange,
): Input {
  const { columns, tags } = table.schema;
  // The qualifier keeps user names from colliding with generated ones.
  const nameOf = ({ name }: Column): string => `m.${printName(name)}`;
  const fields = new Map(columns.map((one) => [one.name, fieldValue(one, nameOf(one))]));
  const resolve = ({ name, cast }: Reference): Value => {
    const field = cast === 'tag' ? undefined : fields.get(name);
    return field ?? tagValue(name, table.schema, nameOf);
  };
  const time = nameOf(columns[0]!);
  return {
    rows: {
      from: `${printTableName(table)} m`,
      where: rangeSql(time, range, tickOf(database.options.precision)),
      time,
      keys: [],
      values: [],
      isStored: true,
      hasUniqueTimes: tags.every(
        ({ name }) => name === PLACEHOLDER_TAG || groupTags.includes(name),
      ),
      fixedTime: undefined,
    },
    resolve,
    where: withinPolicy(where, policy, table.schema),
  };
}

function subqueryInput(
  { columns, groupTags }: ResolvedSelect,
  where: Expression | undefined,
  rows: Rows,
): Input {
  const resolve = ({ name, cast }: Reference): Value => {
    const key = rows.keys[groupTags.indexOf(name)];
    const value = rows.values[columns.findIndex((column) => column.name === name)];
    return (cast === 'tag' ? (key ?? value) : (value ?? key)) ?? NULL;
  };
  return { rows: { ...rows, isStored: false }, resolve, where };
}

/**
 * `limit` counts the rows of each series, and `slimit` the series in ascending order. A limit of 0
 * means no limit.
 */
function limited(rows: Rows, { select }: ResolvedSelect, { query, isDescending }: Context): Rows {
  const clause = (words: readonly string[], count = 0, offset: number): string =>
    count + offset === 0
      ? ''
      : ` ${words[0]} ${Math.min(count || Infinity, MAX_ROWS)} ${words[1]} ${Math.min(offset, MAX_ROWS)}`;
  const limit = clause(['limit', 'offset'], select.limit, select.offset);
  const slimit = clause(['slimit', 'soffset'], select.seriesLimit, select.seriesOffset);
  if (columnsSql(rows.keys).length === 0) {
    if (select.seriesOffset > 0) return filtered(rows, NEVER);
    return limit === '' ? rows : query.step(rows, orderBy(rows, isDescending) + limit);
  }
  if (limit + slimit === '') return rows;
  // In the order of time alone, the vnodes can stop after the first rows of each table.
  const order = orderBy(rows.isStored ? { ...rows, keys: [] } : rows, isDescending);
  const sorted = query.step(rows, order);
  const keys = sorted.keys.flatMap((key) => (isNull(key) ? [] : tagText(key)));
  return query.step(sorted, partitionBy(keys) + slimit + limit);
}
