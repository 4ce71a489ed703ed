/**
 * Aggregates that are filtered by the values of one tag become aggregates by that tag, which block
 * statistics, latest values and rollups can serve:
 *
 *     aggregate by device                        pivot by device, for point
 *       avg(v) filter (point = 'temp'),    =>      aggregate avg(v) by device, point
 *       avg(v) filter (point = 'rpm')                scan where point in ('temp', 'rpm')
 *       scan                                       aggregate by device
 *                                                    scan of the other tables
 *
 * The last aggregate keeps the groups that have no listed value. If some calls have no such filter,
 * it computes those instead, over all tables. So no call sees a row that it did not see before.
 *
 * The rule runs during lowering, when it is known which calls are needed.
 */
import { durationTicks, isCalendarUnit, isFloatType } from '@tdnode/common';
import type { IntervalWindow } from '@tdnode/contracts';
import { durationOfText } from '@tdnode/sql';
import { count } from '../functions/count.ts';
import { lastRow } from '../functions/last-row.ts';
import { valueAtLast } from '../functions/row-value.ts';
import { sumOrNull } from '../functions/sum.ts';
import { findFunction } from '../functions/table.ts';
import { keyOf, type Key } from '../functions/value-key.ts';
import { conjunctsOf, fieldsIn, isVolatile, newField, notNullOperand } from '../logical/expr.ts';
import type { Constant, Expr, Exprs, Field } from '../logical/expr.ts';
import { haveSameKeys } from '../logical/join-keys.ts';
import type { AggregateCall, AggregateNode, ScanNode } from '../logical/nodes.ts';
import { isPerTable } from '../logical/properties.ts';
import { holdsValues } from '../logical/series.ts';
import { isIntervalWindow } from '../operators/window.ts';
import { BIGINT, NULL } from '../scalar/value-types.ts';
import {
  MANY_PIVOT_VALUES,
  MANY_PIVOT_VALUES_BY_ROWS,
  MAX_PIVOT_SCANS,
} from '../tuning/thresholds.ts';

/** The aggregates that replace one. All have its keys and its window. */
export interface GroupsByValue {
  /** Their further key. It is NULL, or missing, in a row that belongs to no listed value. */
  readonly label: Field;
  readonly parts: readonly Part[];
  /** By the field of a filtered call: the label of the row that has its result, and its field there. */
  readonly cells: ReadonlyMap<Expr, { readonly value: Constant; readonly field: Field }>;
}

export interface Part {
  readonly node: AggregateNode;
  /** The condition on tables that has been added to its scan. */
  readonly tables: Expr | undefined;
}

/** A call's input that is NULL unless all conditions hold. */
interface FilteredInput {
  readonly conditions: readonly Expr[];
  /** The input with only these of them. */
  readonly under: (conditions: readonly Expr[]) => Expr;
}

/** Values for which the same calls are computed. */
interface ValueSet {
  readonly values: Constant[];
  readonly calls: AggregateCall[];
}

/** Undefined if the result could change, or the query could become slower. */
export function filtersIntoGroups(node: AggregateNode, exprs: Exprs): GroupsByValue | undefined {
  const subject = subjectOf(node, exprs);
  if (subject === undefined || !canRegroup(node)) return undefined;
  const scan =
    node.input.kind === 'scan' && isPerTable(node.input, subject) ? node.input : undefined;
  const { sets, rest, cells } = splitByValue(node.calls, subject, exprs);
  const listed = sets.flatMap(({ values }) => values);
  const isByTable = scan !== undefined && node.keys.every(({ expr }) => isPerTable(scan, expr));
  const hasManyValues =
    listed.length >= (isByTable ? MANY_PIVOT_VALUES.value : MANY_PIVOT_VALUES_BY_ROWS.value);
  const label = newField(subject.name, subject);
  if (scan === undefined) {
    // An input that is not a scan with the subject as its tag can be read only once, and gains
    // nothing from statistics. So it must need a single aggregate, with many values.
    if (sets.length > 1 || rest.length > 0 || !hasManyValues) return undefined;
    // A key that depends on row values would split the series that `lookBack` follows, and
    // `windowLimit` can be applied only table by table.
    if ((node.lookBack ?? node.windowLimit) !== undefined) return undefined;
    return { label, cells, parts: [partOfRows(node, sets[0]!, subject, label, exprs)] };
  }
  if (scan.table.kind !== 'stable' || sets.length > MAX_PIVOT_SCANS.value) return undefined;

  const partOf = (changes: Partial<AggregateNode>, tables: Expr | undefined): Part => {
    const filter = exprs.and([...conjunctsOf(scan.filter), ...conjunctsOf(tables)]);
    return { node: { ...node, ...changes, input: { ...scan, filter } }, tables };
  };
  const keys = [...node.keys, { field: label, expr: subject }];
  const parts = sets.map(({ values, calls }) =>
    partOf(
      { keys, calls: calls.map((call) => unpacked(call, scan)) },
      exprs.call('in', [subject, ...values]),
    ),
  );
  if (rest.length > 0) parts.push(partOf({ calls: rest }, undefined));
  else if (!node.dropsEmptyRows && !hasOneGroup(node)) {
    const isListed = exprs.call('in', [subject, ...listed]);
    const others = exprs.or([exprs.call('is null', [subject]), exprs.call('not', [isListed])]);
    parts.push(partOf({ calls: [groupFinder(parts[0]!.node, scan)] }, others));
  }
  const pays = hasManyValues || parts.every((part) => avoidsRows(part.node, scan, exprs));
  return pays ? { label, cells, parts } : undefined;
}

/** Whether the aggregate has exactly one row, whatever its input. */
export function hasOneGroup({ keys, window, dropsEmptyRows, needsInput }: AggregateNode): boolean {
  return keys.length === 0 && window === undefined && !dropsEmptyRows && !needsInput;
}

/** The field that the filters compare with the most values. */
function subjectOf({ calls }: AggregateNode, exprs: Exprs): Field | undefined {
  const tests = new Set(calls.flatMap((call) => filterOf(call, exprs)?.conditions ?? []));
  const counts = new Map<Field | undefined, number>([[undefined, 0]]);
  let best: Field | undefined;
  for (const test of tests) {
    const subject = equalityOf(test)?.subject;
    if (subject === undefined) continue;
    counts.set(subject, (counts.get(subject) ?? 0) + 1);
    if (counts.get(subject)! > counts.get(best)!) best = subject;
  }
  return best;
}

function filterOf({ name, input }: AggregateCall, exprs: Exprs): FilteredInput | undefined {
  // A function that sees NULLs is not filtered by a `case`: the rows that it makes NULL still
  // count.
  return input === undefined || findFunction(name)!.seesNull ? undefined : filterIn(input, exprs);
}

function filterIn(input: Expr, exprs: Exprs): FilteredInput | undefined {
  if (input.kind !== 'call') return undefined;
  const { name, args } = input;
  if (name === 'row value') {
    const selected = filterIn(args[0]!, exprs);
    if (selected === undefined) return undefined;
    return { ...selected, under: (some) => exprs.call(name, args.with(0, selected.under(some))) };
  }
  if (name !== 'case' || args.length !== 3) return undefined;
  const [condition, value, otherwise] = args as readonly [Expr, Expr, Expr];
  const isNull = otherwise.kind === 'constant' && otherwise.value === null;
  if (!isNull || value.type !== input.type) return undefined;
  return { conditions: conjunctsOf(condition), under: (some) => onlyIf(some, value, exprs) };
}

function onlyIf(conditions: readonly Expr[], value: Expr, exprs: Exprs): Expr {
  const condition = exprs.and(conditions);
  return condition ? exprs.call('case', [condition, value, exprs.constant(null, NULL)]) : value;
}

/** The sides of `field = constant`, if exactly one group by that field passes it. */
function equalityOf(test: Expr): { readonly subject: Field; readonly value: Constant } | undefined {
  if (test.kind !== 'call' || test.args.length !== 2) return undefined;
  if (test.name !== '=' && test.name !== 'in') return undefined;
  const subject = test.args.find((arg) => arg.kind === 'field');
  const value = test.args.find((arg) => arg.kind === 'constant');
  if (subject === undefined || value === undefined || value.value === null) return undefined;
  return haveSameKeys(subject, value) && !isFloatType(value.type) ? { subject, value } : undefined;
}

function canRegroup(node: AggregateNode): boolean {
  const { input, keys, calls, companions, interp, order } = node;
  // These have a row for each selected value or point, or for windows without rows.
  if (companions.length > 0 || interp !== undefined || calls.some(holdsValues)) return false;
  if (calls.some(({ name }) => findFunction(name)!.family === 'entries')) return false;
  // The pivot orders its groups by their keys.
  if (order.groups === 'appearance' && keys.length > 0) return false;
  // Each scan would draw its own random numbers.
  const filter = input.kind === 'scan' ? conjunctsOf(input.filter) : [];
  return ![...filter, ...keys.map(({ expr }) => expr)].some(isVolatile);
}

/** Takes the test of the subject out of each call. `rest` has the calls without one. */
function splitByValue(
  calls: readonly AggregateCall[],
  subject: Field,
  exprs: Exprs,
): Pick<GroupsByValue, 'cells'> & { readonly sets: ValueSet[]; readonly rest: AggregateCall[] } {
  const shared = new Map<string, AggregateCall>();
  const byValue = new Map<Key, ValueSet>();
  const cells = new Map<Expr, { value: Constant; field: Field }>();
  const rest: AggregateCall[] = [];
  for (const call of calls) {
    const filter = filterOf(call, exprs);
    const test = filter?.conditions.find((one) => equalityOf(one)?.subject === subject);
    if (filter === undefined || test === undefined) {
      rest.push(call);
      continue;
    }
    const input = filter.under(filter.conditions.filter((one) => one !== test));
    const signature = `${call.name} ${input.id} ${call.parameters.join()}`;
    const plain = shared.getOrInsertComputed(signature, () => callOver(input, call));
    const { value } = equalityOf(test)!;
    const key = keyOf(value.value!);
    const own = byValue.getOrInsertComputed(key, () => ({ values: [value], calls: [] }));
    if (!own.calls.includes(plain)) own.calls.push(plain);
    cells.set(call.field, { value: own.values[0]!, field: plain.field });
  }
  return { sets: mergedByCalls(byValue.values()), rest, cells };
}

function callOver(input: Expr, call: AggregateCall): AggregateCall {
  const countsRows = call.name === count.name && input.kind === 'constant' && input.value !== null;
  return { ...call, field: newField(call.name, call.field), input: countsRows ? undefined : input };
}

function mergedByCalls(sets: Iterable<ValueSet>): ValueSet[] {
  const merged = new Map<string, ValueSet>();
  for (const set of sets) {
    const ids = set.calls.map(({ field }) => field.id);
    const signature = ids.sort((a, b) => a - b).join();
    const known = merged.get(signature);
    if (known === undefined) merged.set(signature, set);
    else known.values.push(...set.values);
  }
  return [...merged.values()];
}

/** One aggregate for a subject that is no tag. The rows of all other values share a group. */
function partOfRows(
  node: AggregateNode,
  { values, calls }: ValueSet,
  subject: Field,
  label: Field,
  exprs: Exprs,
): Part {
  const isListed = exprs.call('in', [subject, ...values]);
  const ofListed = (value = exprs.constant(1, BIGINT)): Expr => onlyIf([isListed], value, exprs);
  const keys = [...node.keys, { field: label, expr: ofListed(subject) }];
  const own = calls.map((call) => ({ ...call, input: ofListed(call.input) }));
  return { node: { ...node, keys, calls: own }, tables: undefined };
}

/**
 * Turns `valueAtLast` back into `last_row` if, without its filter, it selects the last of all rows.
 */
function unpacked(call: AggregateCall, scan: ScanNode): AggregateCall {
  const { name, input } = call;
  if (name !== valueAtLast.name || input?.kind !== 'call' || input.name !== 'row value')
    return call;
  const [selected, value] = input.args as readonly [Expr, Expr];
  const isOfAllRows =
    selected.kind === 'constant'
      ? selected.value !== null
      : scan.sources.get(selected)?.kind === 'time';
  return isOfAllRows ? { ...call, name: lastRow.name, input: value, parameters: [] } : call;
}

/** A call that cannot fail, for an aggregate of which only the groups matter. */
function groupFinder({ calls, keys, window, time }: AggregateNode, scan: ScanNode): AggregateCall {
  const ofRollup = calls.find((call) => scan.table.rollupIntervals && mayBeStored(call));
  // Use a call that the rollup stores, so that it also finds the groups whose raw rows have
  // expired.
  if (ofRollup !== undefined)
    return findFunction(ofRollup.name)!.splits === 'sum'
      ? { ...ofRollup, name: sumOrNull.name }
      : ofRollup;
  const plain = { parameters: [], carries: false };
  const isByTable = window === undefined && keys.every(({ expr }) => isPerTable(scan, expr));
  // One row of each table is enough, and the vnode knows the newest.
  if (
    isByTable &&
    time !== undefined &&
    calls.some(({ name }) => findFunction(name)!.order === 'newest')
  )
    return { ...plain, field: newField('time', time), name: lastRow.name, input: time };
  return { ...plain, field: newField('rows', BIGINT), name: count.name, input: undefined };
}

function mayBeStored({ name, input }: AggregateCall): boolean {
  return findFunction(name)!.stored !== undefined && input?.kind !== 'call';
}

/** Whether rollups, statistics or latest values are likely to stand in for most rows. */
function avoidsRows(
  { keys, window, calls }: AggregateNode,
  scan: ScanNode,
  { precision }: Exprs,
): boolean {
  const isColumn = (field: Field): boolean => scan.sources.get(field)?.kind === 'column';
  const grouped = keys.map(({ expr }) => expr);
  if (calls.some(({ input }) => input?.kind === 'call') || fieldsIn(grouped).some(isColumn))
    return false;
  if (grouped.some((key) => scan.sources.get(key)?.kind === 'time')) return false;
  // A rollup can apply `is not null`, and statistics can often decide it.
  const tests = conjunctsOf(scan.filter).filter((one) => notNullOperand(one) === undefined);
  if (fieldsIn(tests).some(isColumn)) return false;
  const width = isIntervalWindow(window?.shape) ? widthOf(window.shape) : Infinity;
  const isFinerRollup = (interval: string): boolean => {
    const { amount, unit } = durationOfText(interval)!;
    return (isCalendarUnit(unit) ? Infinity : durationTicks(amount, unit, precision)) <= width;
  };
  if (calls.every(mayBeStored) && scan.table.rollupIntervals?.some(isFinerRollup)) return true;
  // A shorter window seldom holds a whole block, and may have only one row.
  return grouped.every((key) => isPerTable(scan, key)) && width >= durationTicks(1, 'd', precision);
}

/** In ticks. Months count as wider than all others. */
function widthOf(window: IntervalWindow): number {
  return 'width' in window ? window.width : Infinity;
}
