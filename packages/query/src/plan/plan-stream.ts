import { invalidOperation, ticksOfStored, type Column } from '@tdnode/common';
import {
  conjunctsOf,
  expandedStar,
  expressionsOf,
  someExpression,
  type Expression,
  type FromTable,
  type SelectBranch,
  type SelectItem,
  type SelectStatement,
} from '@tdnode/sql';
import { bindTable } from '../bind/from.ts';
import type { Scope } from '../bind/scope.ts';
import { both, callsOf, columnNamed, windowPartOf } from '../bind/syntax.ts';
import type { WindowCutter } from '../operators/window-cutter.ts';
import { isIntervalWindow, windowCutter } from '../operators/window.ts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import type { PlanColumn, PlanEnvironment } from '../types/metadata.ts';
import { timeRangeOf } from './plan-delete.ts';
import { planSelect } from './plan-select.ts';

/**
 * The plan of a continuous query: the schema of its target table, its windows, and the select for a
 * range of them.
 *
 * Each window gives one row, keyed by the window's start, so writes are idempotent; with
 * `partition by tbname` it gives one row per source table. As in TDengine, a query is rejected if
 * it would give several rows per window, or read rows that no window bounds.
 */
export interface StreamPlan {
  /** The columns of the target table: the window's start, then the results. */
  readonly columns: readonly PlanColumn[];
  /**
   * The tags of the target supertable, which has one child table per source table. The rows of
   * `selectOf` then end with the source table's name and tags. Undefined if the target is a single
   * table.
   */
  readonly tags: readonly Column[] | undefined;
  /**
   * A call such as `last(*)` has a result per source column, so `columns` changes with the source's
   * schema.
   */
  readonly hasStar: boolean;
  /** Other results follow such a call, so a new source column shifts them. */
  readonly hasInnerStar: boolean;
  readonly windows: WindowCutter;
  /** The inclusive bounds that `where` puts on stored times; undefined if unbounded. */
  readonly from: number | undefined;
  readonly to: number | undefined;
  /** Windows without rows have a row of NULLs. */
  readonly fillsNull: boolean;
  /**
   * Results depend on adjacent windows, so computing windows together differs from computing each
   * alone.
   */
  readonly looksAround: boolean;
  /** A late row changes the window of the table's next row too, however much later that is. */
  readonly looksBack: boolean;
  /**
   * The select over rows with stored times in `[from, to)`. Its result may include partial windows.
   */
  readonly selectOf: (from: number, to: number) => SelectStatement;
  /**
   * Like `selectOf`, for the windows in which the source has rows, whatever their values. Its
   * columns are the window's start, a count and, with `partition by`, the table's name.
   */
  readonly occupiedOf: (from: number, to: number) => SelectStatement;
}

/** Characters that TDengine replaces with `_` in column names. */
const NOT_IN_NAMES = /[()*,./\\+\-% ]/g;
const NAME_BYTES_MAX = 64;

/**
 * Plans a continuous query. Throws TaosError if the select is not allowed in one. `environment.now`
 * is its creation time. Without `copiesTags`, the results have none of the source's tags.
 */
export function planStream(
  select: SelectStatement,
  environment: PlanEnvironment,
  { copiesTags = true } = {},
): StreamPlan {
  const branch = onlyBranch(select);
  const source = bindTable(onlyTable(branch), environment);
  const { scope } = source;
  if (branch.window?.kind === 'interval' && branch.window.isAuto)
    throw invalidOperation('invalid time window', 'a continuous query takes an offset, not auto');
  const fillsNull = isFilledWithNull(branch);
  const sourceTags = branch.partitionBy.length > 0 ? partitionTags(branch, scope) : undefined;
  const tags = sourceTags && (copiesTags ? sourceTags : []);
  const bare =
    tags === undefined
      ? withStart({ ...branch, fill: undefined }, environment)
      : withPartitionColumns(branch, tags);
  const functions = callsOf(branch).map(({ definition }) => definition);
  if (functions.length === 0)
    throw invalidOperation('column projection is not compatible with interval');
  const refused = functions.find(
    ({ family, consecutive }) => family !== 'aggregate' || consecutive === 'spans',
  );
  if (refused !== undefined)
    throw invalidOperation('functions not allowed in select clause', refused.name);
  const plan = planSelect({ ...select, branches: [bare] }, environment);
  let node = plan.root;
  while (node.kind === 'project') node = node.input;
  const window =
    'merge' in node && node.merge.kind === 'aggregate' ? node.merge.shape.window : undefined;
  if (!isIntervalWindow(window)) throw invalidOperation(NEEDS_INTERVAL);
  const { from, to } = timeRangeOf(branch.where, source, environment);
  const counting = countingBranch(branch, scope);
  const occupied = tags ? withPartitionColumns(counting, []) : withStart(counting, environment);
  const column = scope.time!.name;
  return {
    columns: namesOf(
      tags === undefined ? plan.columns : withoutPartitionColumns(plan.columns, tags, branch),
    ),
    tags,
    hasStar: branch.items.some(({ expression }) => expandedStar(expression)),
    hasInnerStar: branch.items.slice(0, -1).some(({ expression }) => expandedStar(expression)),
    windows: windowCutter(window),
    from: from === MIN_TIME ? undefined : from,
    to: to === MAX_TIME ? undefined : to,
    fillsNull,
    looksAround: functions.some(({ order }) => order === 'adjacent'),
    looksBack: functions.some(({ consecutive }) => consecutive !== undefined),
    selectOf: (first, end) => bounded(select, bare, { column, first, end }),
    occupiedOf: (first, end) => bounded(select, occupied, { column, first, end }),
  };
}

const NEEDS_INTERVAL = 'time interval is required';

/**
 * Makes the window's start the first column. Dialect 2 adds it implicitly, unless the select names
 * a window pseudo column.
 */
function withStart(branch: SelectBranch, { dialect }: PlanEnvironment): SelectBranch {
  const { items, start, end } = branch;
  if (windowPartOf(items[0]!.expression) === 'start') return branch;
  if (
    items.some(({ expression }) =>
      someExpression(expression, (part) => windowPartOf(part) !== undefined),
    )
  )
    throw invalidOperation('invalid column name', 'the start of the window comes first: _wstart');
  if (dialect === 2) return branch;
  return {
    ...branch,
    items: [
      { expression: columnNamed('_wstart', branch), alias: 'ts', text: '_wstart', start, end },
      ...items,
    ],
  };
}

/** Counts the rows that pass the conditions on times, tags and table names. */
function countingBranch(branch: SelectBranch, scope: Scope): SelectBranch {
  const span = { start: branch.start, end: branch.end };
  const isValue = (part: Expression): boolean =>
    part.kind === 'column' && (scope.find(part)?.role ?? 'column') === 'column';
  const where = conjunctsOf(branch.where)
    .filter((conjunct) => !someExpression(conjunct, isValue))
    .reduce<Expression | undefined>(both, undefined);
  const args = [columnNamed(scope.time!.name, span)];
  const expression: Expression = { kind: 'call', name: 'count', args, ...span };
  const items = [{ expression, alias: undefined, text: 'count', ...span }];
  return { ...branch, items, where, fill: undefined };
}

function onlyBranch({ branches, tail }: SelectStatement): SelectBranch {
  const [branch, ...more] = branches;
  if (branch === undefined || more.length > 0)
    throw invalidOperation('a continuous query is one select, without union');
  if (branch.from.length === 0) throw invalidOperation('from missing in subclause');
  if (branch.window?.kind !== 'interval') throw invalidOperation(NEEDS_INTERVAL);
  if (branch.groupBy.length > 0)
    throw invalidOperation(
      'group by not allowed in continuous query',
      'the target table has one row per window: partition by tbname creates a supertable with one table per source table',
    );
  const { orderBy, slimit, limit, having, distinct } = branch;
  const isPlain =
    orderBy.length === 0 && tail === undefined && slimit === undefined && limit === undefined;
  if (!isPlain || having !== undefined || distinct)
    throw invalidOperation('order by, limit, having and distinct not allowed in continuous query');
  const isNested = (part: Expression): boolean =>
    'select' in part || (part.kind === 'call' && part.over !== undefined);
  if (
    (branch.qualify ?? branch.distinctOn) !== undefined ||
    expressionsOf(branch).some((one) => someExpression(one, isNested))
  )
    throw invalidOperation('subqueries and window functions not allowed in continuous query');
  return branch;
}

function onlyTable({ from }: SelectBranch): FromTable {
  const [table, second] = from;
  if (table?.kind !== 'table' || second !== undefined)
    throw invalidOperation(
      'invalid table name',
      'a continuous query reads one table or supertable',
    );
  return table;
}

/** Validates `partition by tbname` on a supertable, and returns its tags. */
function partitionTags({ partitionBy, fill }: SelectBranch, scope: Scope): readonly Column[] {
  const [key, second] = partitionBy;
  const isByTable = key?.kind === 'column' && key.name === 'tbname' && second === undefined;
  if (!isByTable || !scope.isSupertable)
    throw invalidOperation(
      'group by not allowed in continuous query',
      'only partition by tbname of a supertable is supported; for a group of tables, use a separate query with where',
    );
  if (fill !== undefined)
    throw invalidOperation(
      'fill option not supported in stream computing',
      'fill cannot be combined with partition by',
    );
  return scope.table!.schema.tags;
}

/** Rewrites the select list to the window's start, the results, the table name and its tags. */
function withPartitionColumns(branch: SelectBranch, tags: readonly Column[]): SelectBranch {
  const span = { start: branch.start, end: branch.end };
  const columnOf = (name: string): Expression => ({
    kind: 'column',
    table: undefined,
    name,
    ...span,
  });
  const itemOf = (name: string): SelectItem => ({
    expression: columnOf(name),
    alias: undefined,
    text: name,
    ...span,
  });
  const parts = ['tbname', ...tags.map(({ name }) => name)];
  const own = new Set(['_wstart', ...parts]);
  const results = branch.items.filter(
    ({ expression }) => expression.kind !== 'column' || !own.has(expression.name),
  );
  return {
    ...branch,
    items: [itemOf('_wstart'), ...results, ...parts.map(itemOf)],
    partitionBy: parts.map(columnOf),
  };
}

/** The window's start has its alias, unless a result or tag has that name, and otherwise `ts`. */
function withoutPartitionColumns(
  resultColumns: readonly PlanColumn[],
  tags: readonly Column[],
  { items }: SelectBranch,
): PlanColumn[] {
  const [start, ...results] = resultColumns.slice(0, resultColumns.length - 1 - tags.length);
  const alias = items.find(({ expression }) => windowPartOf(expression) === 'start')?.alias;
  const name = columnName(alias ?? 'ts');
  const isTaken = resultColumns.slice(1).some((other) => columnName(other.name) === name);
  return [{ ...start!, name: isTaken ? 'ts' : name }, ...results];
}

function isFilledWithNull({ fill }: SelectBranch): boolean {
  if (fill === undefined) return false;
  const mode = fill.mode.toLowerCase();
  if (mode !== 'none' && mode !== 'null')
    throw invalidOperation(
      'fill option not supported in stream computing',
      'only fill(none) and fill(null) are supported',
    );
  return mode === 'null';
}

function namesOf(resultColumns: readonly PlanColumn[]): PlanColumn[] {
  const columns = resultColumns.map((column) => ({ ...column, name: columnName(column.name) }));
  if (new Set(columns.map(({ name }) => name)).size < columns.length)
    throw invalidOperation(
      'duplicated column name in new table',
      'give the results distinct aliases: select avg(a) as x',
    );
  return columns;
}

/** The target column for a result: `avg(current)` is stored in `avg_current_`. */
function columnName(resultName: string): string {
  const name = resultName.toLowerCase().replace(NOT_IN_NAMES, '_');
  return Buffer.from(name).subarray(0, NAME_BYTES_MAX).toString();
}

function bounded(
  select: SelectStatement,
  branch: SelectBranch,
  range: { readonly column: string; readonly first: number; readonly end: number },
): SelectStatement {
  const span = { start: select.start, end: select.end };
  const compare = (op: '>=' | '<', time: number): Expression => ({
    kind: 'binary',
    op,
    left: { kind: 'column', table: undefined, name: range.column, ...span },
    right: { kind: 'number', form: 'integer', text: String(ticksOfStored(time)), ...span },
    ...span,
  });
  const inRange = both(compare('>=', range.first), compare('<', range.end));
  const where = both(branch.where, inRange);
  return { ...select, branches: [{ ...branch, where }] };
}
