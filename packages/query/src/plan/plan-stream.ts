import {
  durationTicks,
  invalidOperation,
  ticksOfStored,
  timeArithmetic,
  type Column,
} from '@tdnode/common';
import {
  conjunctsOf,
  expandedStar,
  expressionsOf,
  isBasicStream,
  isColumn,
  someExpression,
  type Expression,
  type FromTable,
  type SelectBranch,
  type SelectStatement,
  type StreamClauses,
  type StreamForm,
} from '@tdnode/sql';
import { bindTable } from '../bind/from.ts';
import { mergesTablesIn } from '../dialect/dialects.ts';
import type { Scope } from '../bind/scope.ts';
import { both, callsOf, columnNamed, nullTest } from '../bind/syntax.ts';
import type { FunctionDefinition } from '../functions/aggregator.ts';
import type { WindowCutter } from '../operators/window-cutter.ts';
import { isIntervalWindow, windowCutter } from '../operators/window.ts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import type { PlanColumn, PlanEnvironment } from '../types/metadata.ts';
import { timeRangeOf } from './plan-delete.ts';
import { inputsOf } from '../physical/nodes.ts';
import { planSelect } from './plan-select.ts';
import { basicLayout, itemOf, listedLayout, type StreamTarget } from './stream-columns.ts';
import {
  GROUP_ID,
  bindPartitions,
  keyNamed,
  type BoundPartitions,
  type StreamPartitions,
} from './stream-partitions.ts';
import { planKeys, type KeysOf } from './stream-keys.ts';

/** The select over rows with stored times in `[from, to)`. */
type RangeSelect = (from: number, to: number) => SelectStatement;

/**
 * Session, state or event windows, whose bounds depend on the rows. With these, the last column of
 * `StreamPlan.selectOf` is the window's end.
 */
export interface RowWindowPlan {
  readonly kind: 'session' | 'state' | 'event';
  /** A row that comes up to this many ticks after a window's end extends that window. */
  readonly gap: number;
  /**
   * Selects the time of each partition's last row, followed by the partition's keys. For state
   * windows only rows with a state count, and for event windows only those that meet the end
   * condition.
   */
  readonly lastBoundOf: RangeSelect;
  /**
   * Selects the start and end of each window. It omits the results, since computing them may fail.
   */
  readonly boundsOf: RangeSelect;
}

/** The selects that give the time of each partition's first or last row, followed by its keys. */
export type EdgeSelects = Readonly<Record<'first' | 'last', RangeSelect>>;

/** How the rows around a window are found. */
export interface NeighbourPlan {
  /**
   * One entry for each call that reads rows outside its window. Its selects consider only the rows
   * in which the call's argument is not NULL.
   */
  readonly ofCalls: readonly EdgeSelects[];
  /** The same selects over all rows, whatever their values. */
  readonly ofAnyRows: EdgeSelects;
}

/**
 * The plan of a continuous query: the schema of its target table, its windows, and the select for a
 * range of them.
 *
 * Each window gives one row per partition, keyed by the window's start, so writes are idempotent. As
 * in TDengine, a query is rejected if it would give several rows per window, or read rows that no
 * window bounds.
 */
export interface StreamPlan {
  /** The columns of the target table: the window's start, then the results. */
  readonly columns: readonly PlanColumn[];
  /** The tags of the target supertable. Undefined, like `partitions`, if the target is a single table. */
  readonly tags: readonly Column[] | undefined;
  readonly partitions: StreamPartitions | undefined;
  /** Whether `create table … as select` could express this query's select and target table. */
  readonly isBasic: boolean;
  /** The number of columns in the rows of `selectOf`. */
  readonly selectWidth: number;
  /** Undefined if the query has interval windows. */
  readonly rowWindows: RowWindowPlan | undefined;
  /**
   * A call such as `last(*)` has a result per source column, so `columns` changes with the source's
   * schema.
   */
  readonly hasStar: boolean;
  /** Other results follow such a call, so a new source column shifts them. */
  readonly hasInnerStar: boolean;
  /**
   * The query's intervals. With `rowWindows`, each tick is one, since a window may start at any
   * tick.
   */
  readonly windows: WindowCutter;
  /** The inclusive bounds that `where` puts on stored times; undefined if unbounded. */
  readonly from: number | undefined;
  readonly to: number | undefined;
  /** Windows without rows have a row of NULLs. */
  readonly fillsNull: boolean;
  /** Set if results depend on the nearest rows outside their window, as that of `twa` does. */
  readonly neighbours: NeighbourPlan | undefined;
  /** A late row changes the window of the table's next row too, however much later that is. */
  readonly looksBack: boolean;
  /** The query's select over a time range. Its result may include partial windows. */
  readonly selectOf: RangeSelect;
  /**
   * Like `selectOf`, but only finds out where the source has rows, whatever their values. For
   * intervals, its columns are the window's start, a count and, if each table is a partition, the
   * table's name. Otherwise they are those of `lastBoundOf`.
   */
  readonly occupiedOf: RangeSelect;
  /**
   * If each table is a partition, selects the partition columns of every table, even an empty one.
   */
  readonly tablesSelect: SelectStatement | undefined;
  /** If partitions consist of whole tables, lists the name and the keys of each table. */
  readonly membersSelect: SelectStatement | undefined;
  readonly keysOf: KeysOf;
  /**
   * Whether the query has a value for a tag of this name, so that its `tags` clause may list it.
   */
  readonly hasTagValue: (name: string) => boolean;
}

/** What a continuous query has besides its select. */
export interface StreamSettings {
  /**
   * The clauses of `create stream`. Without them, only what `create table … as select` can express
   * is allowed.
   */
  readonly options?: StreamClauses | undefined;
  readonly target?: StreamTarget | undefined;
  /** If false, the results have none of the source's tags. */
  readonly copiesTags?: boolean;
}

/**
 * Plans a continuous query. Throws TaosError if the select is not allowed in one. `environment.now`
 * is its creation time.
 */
export function planStream(
  select: SelectStatement,
  environment: PlanEnvironment,
  { options, target = { columns: [], tags: [] }, copiesTags = true }: StreamSettings = {},
): StreamPlan {
  const written = onlyBranch(select, options);
  const source = bindTable(onlyTable(written), environment);
  const { scope } = source;
  const branch = { ...written, fill: undefined };
  const form = { branch, options, dialect: environment.dialect };
  const fillsNull = isFilledWithNull(written);
  checkPartitions({ ...form, branch: written }, scope);
  const partitions = bindPartitions(form, scope, copiesTags);
  const functions = allowedFunctions(form);
  const statementOf = (one: SelectBranch): SelectStatement => ({ ...select, branches: [one] });
  const columnsOf = (one: SelectBranch): readonly PlanColumn[] =>
    planSelect(statementOf(one), environment).columns;
  const layoutOf = isBasicStream(form, scope.isSupertable) ? basicLayout : listedLayout;
  const { columns, tags, ...layout } = layoutOf({ ...form, partitions, target, columnsOf });
  if (environment.isStored !== true) refuseMixedSeries(statementOf(layout.branch), environment);
  const ranged = (one: SelectBranch): RangeSelect => {
    return (first, end) => statementOf(bounded(one, scope, { first, end }));
  };
  const edgesOf = (rows: SelectBranch): EdgeSelects => ({
    first: ranged(edgeBranch('first', rows, scope, partitions)),
    last: ranged(edgeBranch('last', rows, scope, partitions)),
  });
  const rowWindows = rowWindowsOf(
    branch,
    environment,
    (bound) => edgesOf(bound).last,
    ranged(boundsBranch(branch, scope)),
  );
  const ends = rowWindows === undefined ? [] : [itemOf(columnNamed('_wend', branch))];
  const anyValues = withoutValueConditions(branch, scope);
  const tables = { ...branch, items: layout.trailing, ...ALL_TABLES };
  const members = membersBranch(branch, scope, partitions);
  const { from, to } = timeRangeOf(branch.where, source, environment);
  return {
    columns,
    tags,
    partitions,
    isBasic:
      isBasicStream({ ...form, dialect: 3 }, scope.isSupertable) &&
      functions.every(({ family }) => family === 'aggregate'),
    selectWidth: columns.length + layout.trailing.length + ends.length,
    rowWindows,
    hasStar: branch.items.some(({ expression }) => expandedStar(expression)),
    hasInnerStar: branch.items.slice(0, -1).some(({ expression }) => expandedStar(expression)),
    windows: rowWindows
      ? tickCutter(environment)
      : cutterOf(statementOf(layout.branch), environment),
    from: from === MIN_TIME ? undefined : from,
    to: to === MAX_TIME ? undefined : to,
    fillsNull,
    neighbours: neighboursOf(branch, scope, edgesOf),
    looksBack: functions.some(({ consecutive }) => consecutive !== undefined),
    selectOf: ranged({ ...layout.branch, items: [...layout.branch.items, ...ends] }),
    occupiedOf: rowWindows
      ? edgesOf(anyValues).last
      : ranged(countingBranch(anyValues, scope, partitions)),
    tablesSelect: partitions?.kind === 'table' ? statementOf(tables) : undefined,
    membersSelect: members && statementOf(members),
    keysOf: planKeys(onlyTable(written), branch.where, partitions, environment),
    hasTagValue: (name) => name === GROUP_ID || keyNamed(name, form, scope) !== undefined,
  };
}

/**
 * A table that joins a partition later would stop its results, so a new query is refused even if
 * each partition has one table now.
 */
function refuseMixedSeries(select: SelectStatement, environment: PlanEnvironment): void {
  if (mergesTablesIn(environment.dialect)) return;
  const [name] = planSelect(select, environment).seriesChecks?.[0]?.names ?? [];
  if (name === undefined) return;
  throw invalidOperation(
    `${name} cannot combine the rows of several tables`,
    `a continuous query with ${name} needs partition by tbname`,
  );
}

const NEEDS_INTERVAL = 'time interval is required';
const NO_WINDOW = { window: undefined, sliding: undefined } as const;
const ALL_TABLES = { ...NO_WINDOW, where: undefined, partitionBy: [], tagsOnly: true } as const;

function allowedFunctions({ branch, options }: StreamForm): FunctionDefinition[] {
  const functions = callsOf(branch).map(({ definition }) => definition);
  const isInterval = branch.window?.kind === 'interval';
  if (functions.length === 0 && isInterval)
    throw invalidOperation('column projection is not compatible with interval');
  const families = options === undefined ? ['aggregate'] : ['aggregate', 'last_row'];
  const refused = functions.find(
    ({ family, consecutive }) => !families.includes(family) || consecutive === 'spans',
  );
  if (refused === undefined) return functions;
  throw invalidOperation('functions not allowed in select clause', refused.name);
}

/** The intervals of a select. */
function cutterOf(select: SelectStatement, environment: PlanEnvironment): WindowCutter {
  let node = planSelect(select, environment).root;
  while (['project', 'pivot', 'set'].includes(node.kind)) node = inputsOf(node)[0]!;
  const window =
    'merge' in node && node.merge.kind === 'aggregate' ? node.merge.shape.window : undefined;
  if (!isIntervalWindow(window)) throw invalidOperation(NEEDS_INTERVAL);
  return windowCutter(window);
}

function tickCutter({ precision }: PlanEnvironment): WindowCutter {
  const next = (time: number): number => timeArithmetic(precision).add(time, 1);
  return { overlaps: false, first: (time) => time, end: next, next };
}

function rowWindowsOf(
  branch: SelectBranch,
  { precision }: PlanEnvironment,
  lastRowOf: (branch: SelectBranch) => RangeSelect,
  boundsOf: RangeSelect,
): RowWindowPlan | undefined {
  const { window, where } = branch;
  if (window?.kind === 'session') {
    const gap = durationTicks(window.gap.amount, window.gap.unit, precision);
    return { kind: 'session', gap, lastBoundOf: lastRowOf(branch), boundsOf };
  }
  if (window?.kind !== 'state' && window?.kind !== 'event') return undefined;
  const bound = window.kind === 'state' ? nullTest(window.state, true) : window.closes;
  const lastBoundOf = lastRowOf({ ...branch, where: both(where, bound) });
  return { kind: window.kind, gap: 0, lastBoundOf, boundsOf };
}

function neighboursOf(
  branch: SelectBranch,
  scope: Scope,
  edgesOf: (rows: SelectBranch) => EdgeSelects,
): NeighbourPlan | undefined {
  const calls = callsOf(branch).filter(({ definition }) => definition.order === 'adjacent');
  if (branch.window?.kind !== 'interval' || calls.length === 0) return undefined;
  const ofCalls = calls.map(({ call }) => {
    const value = call.args[0]!;
    const isTime = value.kind === 'column' && scope.find(value) === scope.time;
    return edgesOf(
      isTime ? branch : { ...branch, where: both(branch.where, nullTest(value, true)) },
    );
  });
  return { ofCalls, ofAnyRows: edgesOf(withoutValueConditions(branch, scope)) };
}

/** Keeps the conditions on times, tags and table names. */
function withoutValueConditions(branch: SelectBranch, scope: Scope): SelectBranch {
  const isValue = (part: Expression): boolean =>
    part.kind === 'column' && (scope.find(part)?.role ?? 'column') === 'column';
  const where = conjunctsOf(branch.where)
    .filter((conjunct) => !someExpression(conjunct, isValue))
    .reduce<Expression | undefined>(both, undefined);
  return { ...branch, where };
}

function ofTimes(name: string, branch: SelectBranch, scope: Scope): Expression {
  const { start, end } = branch;
  return { kind: 'call', name, args: [columnNamed(scope.time!.name, branch)], start, end };
}

/**
 * Counts the rows of each window, per table if each table is a partition. Other kinds of partitions
 * are counted together, since rows can move between them.
 */
function countingBranch(
  branch: SelectBranch,
  scope: Scope,
  partitions: BoundPartitions | undefined,
): SelectBranch {
  const partitionBy = partitions?.kind === 'table' ? [columnNamed('tbname', branch)] : [];
  const items = [columnNamed('_wstart', branch), ofTimes('count', branch, scope), ...partitionBy];
  return { ...branch, items: items.map(itemOf), partitionBy };
}

function boundsBranch(branch: SelectBranch, scope: Scope): SelectBranch {
  const bounds = ['_wstart', '_wend'].map((name) => columnNamed(name, branch));
  return { ...branch, items: [...bounds, ofTimes('count', branch, scope)].map(itemOf) };
}

/** The time of each partition's first or last row, and its keys. */
function edgeBranch(
  edge: keyof EdgeSelects,
  branch: SelectBranch,
  scope: Scope,
  partitions: BoundPartitions | undefined,
): SelectBranch {
  const items = [ofTimes(edge, branch, scope), ...(partitions?.identity ?? [])];
  return { ...branch, ...NO_WINDOW, items: items.map(itemOf) };
}

function membersBranch(
  branch: SelectBranch,
  scope: Scope,
  partitions: BoundPartitions | undefined,
): SelectBranch | undefined {
  if (partitions === undefined || partitions.hasValueKeys || !scope.isSupertable) return undefined;
  const items = [columnNamed('tbname', branch), ...partitions.identity];
  return { ...branch, ...ALL_TABLES, items: items.map(itemOf) };
}

function onlyBranch(
  { branches, tail }: SelectStatement,
  options: StreamClauses | undefined,
): SelectBranch {
  const [branch, ...more] = branches;
  if (branch === undefined || more.length > 0)
    throw invalidOperation('a continuous query is one select, without union');
  if (branch.from.length === 0) throw invalidOperation('from missing in subclause');
  checkWindow(branch, options);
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

function checkWindow({ window }: SelectBranch, options: StreamClauses | undefined): void {
  if (window?.kind === 'interval') {
    if (!window.isAuto) return;
    throw invalidOperation('invalid time window', 'a continuous query takes an offset, not auto');
  }
  if (options === undefined) throw invalidOperation(NEEDS_INTERVAL);
  if (window === undefined)
    throw invalidOperation(
      NEEDS_INTERVAL,
      'a stream needs interval, session, state_window or event_window; for single rows, use a view or a topic',
    );
  if (window.kind === 'count')
    throw invalidOperation(
      'invalid time window',
      'a stream takes no count_window, since one late row would move all later windows',
    );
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

/** Throws if the partitions do not go with the kind of statement, the windows or `fill`. */
function checkPartitions(form: StreamForm, scope: Scope): void {
  const { branch, options } = form;
  const { partitionBy, fill, window } = branch;
  const hasOneTable = partitionBy.some((key) => isColumn(key, 'tbname'));
  const isByTable = hasOneTable && partitionBy.length === 1 && scope.isSupertable;
  if (options === undefined && partitionBy.length > 0 && !isByTable)
    throw invalidOperation(
      'group by not allowed in continuous query',
      'only partition by tbname of a supertable is supported; for other keys, use create stream',
    );
  if (window?.kind === 'event' && scope.isSupertable && !hasOneTable)
    throw invalidOperation(
      'invalid time window',
      'event_window over a supertable needs partition by tbname',
    );
  const counter = callsOf(branch).find(({ definition }) => definition.consecutive === 'steps');
  if (counter !== undefined && window?.kind !== 'interval' && scope.isSupertable && !hasOneTable)
    throw invalidOperation(
      'functions not allowed in select clause',
      `${counter.definition.name} by session or state over a supertable needs partition by tbname`,
    );
  const hasChildren = partitionBy.length > 0 || (options?.tags ?? options?.subtable) !== undefined;
  const isFilled = options === undefined ? fill !== undefined : isFilledWithNull(branch);
  if (isFilled && (hasChildren || window?.kind !== 'interval'))
    throw invalidOperation(
      'fill option not supported in stream computing',
      'fill cannot be combined with partition by, tags, subtable, or windows other than interval',
    );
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

function bounded(
  branch: SelectBranch,
  scope: Scope,
  range: { readonly first: number; readonly end: number },
): SelectBranch {
  const span = { start: branch.start, end: branch.end };
  const compare = (op: '>=' | '<', time: number): Expression => ({
    kind: 'binary',
    op,
    left: columnNamed(scope.time!.name, span),
    right: { kind: 'number', form: 'integer', text: String(ticksOfStored(time)), ...span },
    ...span,
  });
  const inRange = both(compare('>=', range.first), compare('<', range.end));
  return { ...branch, where: both(branch.where, inRange) };
}
