/**
 * Aggregates: which calls run in the fragments, what goes with the rows that selectors take, and how the
 * answer's columns come out of it. Columns: the window's start (or the time of a ranked row), the select
 * list, the tags grouped by.
 */
import { invalidOperation, SqlType, ticksPerSecond } from '@tdnode/common';
import { count } from '../functions/count.ts';
import { first } from '../functions/first.ts';
import { last } from '../functions/last.ts';
import type { Step } from '../scalar/program.ts';
import { windowPartOf } from './bind-items.ts';
import type { BoundCall, BoundItem } from './bound-item.ts';
import { someExpression } from './expression-parts.ts';
import { NO_INPUT } from './fragment.ts';
import type {
  AggregateFragment,
  CompanionSource,
  CountTablesFragment,
  FunctionCall,
  Interpolation,
  Window,
} from './fragment.ts';
import { bindFill, fillModeOf, fillValue } from './fill.ts';
import type { FillTarget } from './fill.ts';
import { bindGroupBy, isSameName } from './group-by.ts';
import type { BoundKey } from './group-by.ts';
import { bindHaving } from './having.ts';
import type { Having } from './having.ts';
import type {
  AggregateMerge,
  AggregateOrder,
  AggregateOutput,
  Ordering,
  AggregateShape,
  FillSpec,
  PlanColumn,
  QueryPlan,
  WindowPart,
} from './metadata.ts';
import { checkFamilies, checkStable } from './mixing.ts';
import { bindLimit, bindOrder } from './order.ts';
import { queryPlan, selectorOf } from './branch.ts';
import type { Branch } from './branch.ts';
import { callOf } from './function-call.ts';
import { planSeries } from './plan-series.ts';
import { bareInvalid } from './refuse.ts';
import { mapInputs } from './scan-columns.ts';
import { TBNAME_BYTES } from './scope.ts';
import type { Resolved } from './scope.ts';
import { checkTagsOnly, filterOf, MAX_TIME, MIN_TIME } from './where.ts';
import { windowLimitOf } from './window-limit.ts';
import { bindWindow } from './window.ts';

/** Plans a query with functions. */
export function planAggregate(branch: Branch): QueryPlan {
  const { clauses, items, scope, columns, where, environment } = branch;
  if (items.some((item) => item.kind === 'count-tables')) return planCountTables(branch);
  const keys = bindGroupBy(branch);
  const listed = collectCalls(items);
  const having = bindHaving(clauses, branch, listed.length);
  const calls = [...listed, ...(having?.calls ?? [])];
  checkFamilies(branch, calls);
  const [only] = calls;
  if (only?.definition.family === 'series') return planSeries(branch, calls);
  const window = bindWindow(branch);
  checkStable(
    branch,
    calls,
    keys.map(({ key }) => key),
  );
  // Something must be counted for a group to be there.
  if (calls.length === 0)
    calls.push({ definition: count, input: { kind: 'none' }, parameters: [] });
  const ranked = calls.find(
    ({ definition }) => definition.family === 'entries' && definition.isSelector,
  );
  const orderings = orderingsOf(branch, keys, ranked);
  const companions: CompanionSource[] = [];
  const { outputs, heads } = answerColumns(
    branch,
    { keys, calls, companions },
    {
      hasStarts: window !== undefined && window.kind !== 'state',
      isRanked: ranked !== undefined && scope.hasTime,
    },
  );
  const wantsTime = ranked !== undefined || outputs.some((output) => output.kind === 'time');
  const companionOf =
    wantsTime || companions.length > 0 ? calls.findIndex((call) => call.definition.isSelector) : -1;
  const shape: AggregateShape = {
    functions: calls.map((call, i) => callOf(call, branch, i === companionOf)),
    groupBy: keys.map(({ key }) => key),
    window,
    companions,
    companionOf,
    memoryBudgetBytes: environment.memoryBudgetBytes,
  };
  const interp = only?.definition.family === 'interp' ? bindInterp(branch, calls) : undefined;
  const fill = fillOf(
    branch,
    window,
    outputs.map((output, i) => ({ output, head: heads[i]! })),
  );
  if (fill !== undefined && ranked !== undefined)
    throw invalidOperation('top/bottom not support fill');
  if (fill !== undefined && having !== undefined)
    throw invalidOperation(
      'fill would restore the windows that having removes: filter the filled result with where in an outer query',
    );
  const merge = mergeOf(branch, { shape, outputs, orderings, keys, having, fill });
  const fragment: AggregateFragment = {
    kind: 'aggregate',
    tables: selectorOf(scope),
    filter: filterOf(where),
    scan: { columns: columns.list, from: where.from, to: where.to },
    ...shape,
    windowLimit: windowLimitOf(merge),
    interp,
  };
  return queryPlan(branch, heads, fragment, merge);
}

/** One ordering for each `order by` item; `ranked` is the call of `top` or the like. */
function orderingsOf(
  { clauses, scope }: Branch,
  [first]: readonly BoundKey[],
  ranked: BoundCall | undefined,
): Ordering[] {
  return clauses.orderBy.map((item) =>
    bindOrder(item, {
      scope,
      isGroupKey: (resolved) => first !== undefined && isSameName(first.resolved, resolved),
      rankedColumn: ranked?.input.kind === 'column' ? ranked.input.column.name : undefined,
    }),
  );
}

/** The answer's columns: the time of windows or ranked rows, the select list, the tags grouped by. */
function answerColumns(
  branch: Branch,
  context: OutputContext,
  { hasStarts, isRanked }: { readonly hasStarts: boolean; readonly isRanked: boolean },
): { readonly outputs: AggregateOutput[]; readonly heads: PlanColumn[] } {
  const outputs = bindOutputs(branch, context);
  const heads = branch.items.map((item) => item.head);
  if (listsAll(branch)) return { outputs, heads };
  if (hasStarts || isRanked) {
    outputs.unshift({ kind: isRanked ? 'time' : 'window' });
    heads.unshift({ name: 'ts', type: SqlType.TIMESTAMP, bytes: 8 });
  }
  context.keys.forEach(({ key, resolved }, index) => {
    if (key.kind === 'column') return;
    outputs.push({ kind: 'group', index });
    heads.push(keyHead(resolved));
  });
  return { outputs, heads };
}

/** The fill clause; `interp` has its own use of it. */
function fillOf(
  branch: Branch,
  window: Window | undefined,
  targets: readonly FillTarget[],
): FillSpec | undefined {
  const { fill } = branch.clauses;
  const isInterp = branch.items.some(
    (item) => item.kind === 'call' && item.call.definition.family === 'interp',
  );
  if (fill === undefined || isInterp) return undefined;
  if (window === undefined || window.kind === 'session' || window.kind === 'state')
    throw invalidOperation('fill only available for interval query');
  return bindFill(branch, window, targets);
}

/** At which time `interp` takes values, and how where there is no row. */
function bindInterp(branch: Branch, calls: readonly BoundCall[]): Interpolation {
  const { clauses, where } = branch;
  const isPoint = clauses.window === undefined;
  const mode = fillModeOf(clauses.fill);
  const hasEnd = where.to < MAX_TIME || mode !== 'none';
  const hasTime = isPoint ? where.from === where.to : where.from > MIN_TIME && hasEnd;
  if (!hasTime) throw invalidOperation('point interpolation query needs timestamp');
  const given = clauses.fill?.values ?? [];
  const values = calls.map(({ input }, i) => {
    if (mode !== 'value' || input.kind === 'none') return null;
    const value = given[Math.min(i, given.length - 1)]!;
    return fillValue(value, input.column.type, branch.environment.precision);
  });
  return { at: isPoint ? where.from : undefined, mode, values };
}

function mergeOf(
  branch: Branch,
  parts: {
    readonly shape: AggregateShape;
    readonly outputs: readonly AggregateOutput[];
    readonly orderings: readonly Ordering[];
    readonly keys: readonly BoundKey[];
    readonly having: Having | undefined;
    readonly fill: FillSpec | undefined;
  },
): AggregateMerge {
  const { shape, outputs, orderings, keys, having, fill } = parts;
  const group = orderings.find(({ by }) => by === 'group');
  const entries = orderings.filter(({ by }) => by === 'time' || by === 'value');
  const byColumn = keys.some(({ key }) => key.kind === 'column');
  const order: AggregateOrder = {
    groups:
      byColumn && !branch.scope.isStable
        ? 'appearance'
        : group?.descending === true
          ? 'descending'
          : 'ascending',
    windowsDescending: entries[0]?.by === 'time' && entries[0].descending,
    entries: entries.length > 0 ? entries : [{ by: 'time', descending: false }],
  };
  return {
    kind: 'aggregate',
    shape,
    outputs,
    order,
    having: having?.condition,
    fill,
    keepsEmptyRows: byColumn || shape.window?.kind === 'state',
    groups: bindLimit(branch.clauses.slimit),
    ...bindLimit(branch.clauses.limit),
  };
}

function keyHead(resolved: Resolved): PlanColumn {
  if (resolved.kind === 'tbname')
    return { name: 'tbname', type: SqlType.BINARY, bytes: TBNAME_BYTES };
  const { name, type, bytes } = resolved.column;
  return { name, type, bytes };
}

/** All calls of the select list, those within arithmetic included. */
function collectCalls(items: readonly BoundItem[]): BoundCall[] {
  return items.flatMap((item) => {
    if (item.kind === 'call') return [item.call];
    if (item.kind === 'computed') return collectCalls(item.operands);
    return item.kind === 'arithmetic' ? item.calls : [];
  });
}

interface OutputContext {
  readonly keys: readonly BoundKey[];
  /** Those of the select list and of having; the state of a state window is added. */
  readonly calls: BoundCall[];
  /** Filled with what goes along with selectors' rows. */
  readonly companions: CompanionSource[];
}

/** Whether the answer has the columns of the select list and no others, as in TDengine 3: so say clauses of that time. */
function listsAll({ clauses }: Branch): boolean {
  if (clauses.partitionBy.length > 0) return true;
  return clauses.items.some(({ expression }) =>
    someExpression(expression, (part) => windowPartOf(part) !== undefined),
  );
}

function bindOutputs(branch: Branch, context: OutputContext): AggregateOutput[] {
  let calls = 0;
  const outputOf = (item: BoundItem): AggregateOutput => {
    switch (item.kind) {
      case 'computed': {
        const operands = item.operands.map((operand) => ({
          output: outputOf(operand),
          column: operand.head,
        }));
        return { kind: 'computed', program: item.program, operands };
      }
      case 'window':
        return windowOutput(branch, item.part, context);
      case 'call':
        return { kind: 'function', index: calls++ };
      case 'arithmetic': {
        if (item.columns.length > 0) throw bareInvalid('columns and functions do not mix');
        const base = calls;
        calls += item.calls.length;
        return { kind: 'arithmetic', expression: mapInputs(item.tree, (input) => base + input) };
      }
      case 'constant':
        return { kind: 'constant', value: item.value };
      case 'count-tables':
        throw invalidOperation('functions can not be mixed up');
      case 'of-table':
        return bindPlain(branch, { ...item, kind: 'column' }, context);
      default:
        return bindPlain(branch, item, context);
    }
  };
  return branch.items.map(outputOf);
}

/** Windows that the rows make end with their last row. */
function windowOutput(branch: Branch, part: WindowPart, context: OutputContext): AggregateOutput {
  const { clauses, scope, environment } = branch;
  const start: AggregateOutput = { kind: 'window' };
  if (part === 'start') return start;
  if (clauses.window?.kind === 'interval') return { kind: 'window', part };
  const call: BoundCall = {
    definition: last,
    input: { kind: 'time', column: scope.time },
    parameters: [],
  };
  const end: AggregateOutput = { kind: 'function', index: context.calls.push(call) - 1 };
  if (part === 'end') return end;
  const { type, bytes } = scope.time;
  const step = (colId: number): Step => ({ kind: 'column', colId, type });
  const minus: Step = { kind: 'call', name: '-', args: [0, 1], type: SqlType.BIGINT, bytes: 8 };
  const { precision, timeZone } = environment;
  const program = { steps: [step(0), step(1), minus], precision, zone: timeZone.name };
  const column = { name: '', type, bytes };
  const operands = [end, start].map((output) => ({ output, column }));
  return { kind: 'computed', program, operands };
}

type PlainItem = Extract<BoundItem, { kind: 'time' | 'column' | 'tag' | 'tbname' }>;

/** A column, tag, name or time beside functions: a group key, or what goes with a selector's row. */
function bindPlain(branch: Branch, item: PlainItem, context: OutputContext): AggregateOutput {
  const resolved: Resolved =
    item.kind === 'time' ? { kind: 'time', column: branch.scope.time } : item;
  const key = context.keys.findIndex((one) => isSameName(one.resolved, resolved));
  if (key >= 0) return { kind: 'group', index: key };
  const { window } = branch.clauses;
  if (
    item.kind === 'column' &&
    window?.kind === 'state' &&
    window.column.name === item.column.name
  ) {
    // The state itself: the same in all rows of the window.
    const call = { definition: first, input: item, parameters: [] };
    return { kind: 'function', index: context.calls.push(call) - 1 };
  }
  const name = resolved.kind === 'tbname' ? 'tbname' : resolved.column.name;
  if (item.kind === 'column') {
    throw bareInvalid(
      `${name} is neither aggregated nor grouped: group by ${name}, or use an aggregate such as last(${name})`,
    );
  }
  if (item.kind === 'time' && branch.clauses.window?.kind === 'interval') {
    throw invalidOperation('column projection is not compatible with interval');
  }
  checkSelectors(context.calls, name);
  if (item.kind === 'time') return { kind: 'time' };
  const source: CompanionSource =
    item.kind === 'tbname'
      ? { kind: 'tbname' }
      : { kind: 'tag', colId: item.column.colId, type: item.column.type };
  return { kind: 'companion', index: context.companions.push(source) - 1 };
}

/**
 * What goes with a row, `name` of select list or `order by`, must go with one row: of a single selector, or of `last_row`, which
 * all take the same.
 */
function checkSelectors(calls: readonly BoundCall[], name: string): void {
  const selectors = calls.filter((call) => call.definition.isSelector);
  const isOneRow =
    selectors.length === 1 || selectors.every((call) => call.definition.family === 'last_row');
  if (selectors.length === 0 || !isOneRow) {
    const why =
      selectors.length === 0
        ? `${name} may differ between the rows of a group`
        : `${selectors.map((call) => call.definition.name).join(' and ')} select different rows, and ${name} must come from one row`;
    throw invalidOperation(
      'only one selectivity function allowed in presence of tags function',
      `${why}: add it to group by, or use only one of max, min, first, last`,
    );
  }
}

/** `count(tbname)`: counts tables, not rows. */
function planCountTables(branch: Branch): QueryPlan {
  const { clauses, items, scope, where, environment } = branch;
  if (clauses.window !== undefined) throw invalidOperation('invalid query expression');
  if (clauses.groupBy.length > 0 || items.some((item) => item.kind !== 'count-tables')) {
    throw invalidOperation('functions can not be mixed up');
  }
  checkTagsOnly(where);
  const fragment: CountTablesFragment = {
    kind: 'count-tables',
    tables: selectorOf(scope),
    filter: where.condition,
    functions: items.length,
    memoryBudgetBytes: environment.memoryBudgetBytes,
  };
  const call: FunctionCall = {
    name: 'count',
    input: NO_INPUT,
    type: SqlType.BIGINT,
    parameters: [],
    ticksPerSecond: ticksPerSecond(environment.precision),
    isWhole: false,
    tracksRow: false,
  };
  const merge: AggregateMerge = {
    kind: 'aggregate',
    shape: {
      functions: items.map(() => call),
      groupBy: [],
      window: undefined,
      companions: [],
      companionOf: -1,
      memoryBudgetBytes: environment.memoryBudgetBytes,
    },
    outputs: items.map((_, index) => ({ kind: 'function', index })),
    order: {
      groups: 'appearance',
      windowsDescending: false,
      entries: [],
    },
    having: undefined,
    fill: undefined,
    keepsEmptyRows: false,
    groups: bindLimit(clauses.slimit),
    ...bindLimit(clauses.limit),
  };
  return queryPlan(
    branch,
    items.map((item) => item.head),
    fragment,
    merge,
  );
}
