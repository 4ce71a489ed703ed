/**
 * Finds the span of some tags by listing their values in the vnodes. `derive.ts` has an example.
 */
import { SqlType, ticksPerSecond } from '@tdnode/common';
import { NO_INPUT, type Condition, type Fragment, type GroupKey } from '@tdnode/contracts';
import { KeyTable } from '../operators/key-table.ts';
import type { AggregateMerge, Gather, PlanTarget, QueryPlan } from '../physical/nodes.ts';
import type { PlanSteps } from '../plan/plan-steps.ts';
import { ALL_TIME } from '../logical/ranges.ts';
import {
  FEW_COMPARED_TABLES,
  MAX_COMPARED_TABLES,
  ROWS_PER_COMPARED_TABLE,
} from '../tuning/thresholds.ts';

/**
 * The vgroups together list at most this many times `MAX_COMPARED_TABLES` tables. Each may list
 * more than an even share, because tables can be spread unevenly.
 */
const LISTED_FACTOR = 4;

/** The rows with equal values lie in one table, in one vgroup, or anywhere. */
export type TagSpan = 'table' | 'vgroup' | 'any';

/** Asks for the span of some tags among the tables that a gather reads. */
export interface TagQuestion extends Pick<Gather, 'table' | 'targets'> {
  readonly tags: readonly Extract<GroupKey, { kind: 'tag' }>[];
}

export type SpanLookup = (question: TagQuestion) => TagSpan;

type Settings = Pick<QueryPlan, 'precision' | 'memoryBudgetBytes'>;

/**
 * Returns the span, or `any` if finding it would cost more than it saves: there are too many
 * tables, or too few rows per table.
 */
export function* findUsefulSpan(question: TagQuestion, settings: Settings): PlanSteps<TagSpan> {
  const tables = yield* countOf('tables', question, settings);
  if (tables > MAX_COMPARED_TABLES.value) return 'any';
  if (
    tables > FEW_COMPARED_TABLES.value &&
    (yield* countOf('rows', question, settings)) < tables * ROWS_PER_COMPARED_TABLE.value
  )
    return 'any';
  const span = yield* findSpan(question, settings);
  // With a single vgroup, one vnode would have to buffer all the rows, which is no faster than
  // doing so in the coordinator.
  return span === 'vgroup' && question.targets.length === 1 ? 'any' : span;
}

/**
 * Whether no two tables have the same values of the tags. Also false if that would mean comparing
 * more than `maxTables` tables.
 */
export function* tellsTablesApart(
  question: TagQuestion,
  settings: Settings,
  maxTables = Infinity,
): PlanSteps<boolean> {
  const tables = yield* countOf('tables', question, settings);
  if (tables <= 1) return true;
  if (question.tags.length === 0) return false;
  if (tables > Math.min(maxTables, MAX_COMPARED_TABLES.value)) return false;
  return (yield* findSpan(question, settings)) === 'table';
}

/** The span as it is now, or `any` if the tables are too many. */
export function* findSpan(question: TagQuestion, settings: Settings): PlanSteps<TagSpan> {
  const { targets } = question;
  const share = Math.min(1, LISTED_FACTOR / targets.length);
  const limit = Math.ceil(MAX_COMPARED_TABLES.value * share) + 1;
  const plans = targets.map((target) => tagsPlan(question, target, limit, settings));
  const lists = yield plans;
  if (lists === undefined) return 'any';
  const values = new KeyTable(question.tags.length);
  let tables = 0;
  for (const list of lists) {
    if (list === undefined || list.length === limit) return 'any';
    tables += list.length;
    const ofEarlierVgroups = values.count;
    if (list.some((row) => values.group(row) < ofEarlierVgroups)) return 'any';
  }
  return values.count === tables ? 'table' : 'vgroup';
}

/** What a fragment needs to read the same tables as another. */
function sameTables({
  tables,
  filter,
  memoryBudgetBytes,
  rescaling,
}: Fragment): Pick<Fragment, 'tables' | 'filter' | 'memoryBudgetBytes' | 'rescaling'> {
  return {
    tables,
    filter: filter && onTables(filter),
    memoryBudgetBytes,
    ...(rescaling && { rescaling }),
  };
}

/** The condition with its tests of columns taken as true. */
export function onTables(condition: Condition): Condition {
  if ('parts' in condition) return { kind: condition.kind, parts: condition.parts.map(onTables) };
  const isOnRows = condition.kind === 'test' && condition.operand.source === 'column';
  return isOnRows ? { kind: 'constant', value: true } : condition;
}

function tagsPlan(
  { table, tags }: TagQuestion,
  target: PlanTarget,
  limit: number,
  settings: Settings,
): QueryPlan {
  const fragment: Fragment = {
    kind: 'tags',
    outputs: tags,
    distinct: false,
    order: 'none',
    descending: false,
    limit,
    ...sameTables(target.fragment),
  };
  const columns = tags.map(({ type }) => ({ name: '', type, bytes: 0 }));
  const targets = [{ vgId: target.vgId, fragment }];
  return planOf({ kind: 'gather', table, targets, merge: { kind: 'concat' }, columns }, settings);
}

/** Counts the tables, or their rows in the time range. Rows are counted from block statistics. */
function* countOf(
  counted: 'tables' | 'rows',
  { table, targets }: TagQuestion,
  settings: Settings,
): PlanSteps<number> {
  const asked = targets[0]!.fragment;
  const { from, to } = 'scan' in asked ? asked.scan : ALL_TIME;
  const count = {
    name: 'count',
    input: NO_INPUT,
    type: SqlType.BIGINT,
    parameters: [],
    ticksPerSecond: ticksPerSecond(settings.precision),
    isWhole: false,
    tracksRow: false,
    carries: false,
  };
  const merge: AggregateMerge = {
    kind: 'aggregate',
    shape: { functions: [count], groupBy: [], window: undefined, companions: [], companionOf: -1 },
    outputs: [{ kind: 'function', index: 0 }],
    order: { groups: 'appearance', windowsDescending: false, entries: [] },
    dropsEmptyRows: false,
    needsInput: false,
  };
  const ofTables: Fragment = { kind: 'count-tables', functions: 1, ...sameTables(asked) };
  const ofRows: Fragment = {
    kind: 'aggregate',
    scan: { columns: [], from, to },
    interp: undefined,
    lookBack: undefined,
    windowLimit: undefined,
    ...merge.shape,
    ...sameTables(asked),
  };
  const columns = [{ name: '', type: SqlType.BIGINT, bytes: 8 }];
  const fragment = counted === 'tables' ? ofTables : ofRows;
  const own = targets.map(({ vgId }) => ({ vgId, fragment }));
  const plan = planOf({ kind: 'gather', table, targets: own, merge, columns }, settings);
  const [rows] = (yield [plan]) ?? [];
  return Number(rows?.[0]?.[0] ?? 0);
}

function planOf(root: Gather, { precision, memoryBudgetBytes }: Settings): QueryPlan {
  return { root, columns: root.columns, precision, memoryBudgetBytes };
}
