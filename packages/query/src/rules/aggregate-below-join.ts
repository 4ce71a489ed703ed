/**
 * Eager aggregation: the largest table of a join is aggregated in its vnodes, by the values that the
 * rest of the plan needs of it. The join then pairs groups instead of rows, and the aggregate above
 * it combines their results. For the energy of each region:
 *
 *     aggregate sum(kwh) by region          aggregate sum(part) by region
 *       join on site = name           =>      join on site = name
 *         scan meters                           aggregate sum(kwh) as part by site
 *         scan sites                              scan meters
 *                                               scan sites
 */
import { isFloatType, SqlType } from '@tdnode/common';
import { canFail, fieldsIn, isVolatile, newField, readsOnly } from '../logical/expr.ts';
import type { Expr, Exprs, Field, Named } from '../logical/expr.ts';
import { joinKeysOf } from '../logical/join-keys.ts';
import { aggregated, mapInputs } from '../logical/nodes.ts';
import type { AggregateNode, LogicalNode, ScanNode } from '../logical/nodes.ts';
import { fieldOfScan, fieldsOf, isPerTable } from '../logical/properties.ts';
import { isIntervalWindow, windowCutter } from '../operators/window.ts';
import { TIMESTAMP } from '../scalar/value-types.ts';
import { keepsRightRows } from '../types/metadata.ts';
import { canInline } from './lift-projection.ts';
import { CallSplitter } from './split-calls.ts';
import { SMALL_INPUT_SHARE } from '../tuning/thresholds.ts';

/** The rewritten plan, and the node in it that has replaced the table. */
export interface EagerAggregate {
  readonly plan: LogicalNode;
  readonly table: LogicalNode;
  readonly groups: LogicalNode;
}

/** An input of a tree of joins and filters, whose rows are each treated on their own. */
interface Member {
  readonly node: LogicalNode;
  readonly scan: ScanNode;
  /** Restates the node's fields over the scan. */
  readonly inline: (expr: Expr) => Expr;
  /** What the joins and filters above it evaluate. */
  readonly conditions: readonly Expr[];
  /** Values that must equal one of a far smaller input, and so probably repeat. */
  readonly lookedUp: readonly Expr[];
  /** An outer join adds rows of NULL for it. */
  readonly isOptional: boolean;
}

/** Undefined if the result could change, or the groups would be nearly as many as the rows. */
export function aggregateBelowJoin(
  node: AggregateNode,
  rowsOf: (node: LogicalNode) => number,
  exprs: Exprs,
): EagerAggregate | undefined {
  // These need single rows: the one that a selector takes, or the neighbours of a time.
  if (node.companions.length > 0 || (node.interp ?? node.lookBack) !== undefined) return undefined;
  const member = largestMember(node.input, rowsOf, exprs);
  if (member === undefined) return undefined;
  const { scan, inline, isOptional } = member;
  const own = new Set<Expr>(fieldsOf(member.node));
  // An expression over a row of NULLs need not be NULL.
  const isMovable = (expr: Expr): boolean =>
    readsOnly(expr, own) && !canFail(expr) && (!isOptional || expr.kind === 'field');
  const time = node.time && inline(node.time) === fieldOfScan(scan, 'time') ? node.time : undefined;
  const shape = node.window?.shape;
  // A group must lie in exactly one window, which the table's own time must decide.
  if (shape && (!time || !isIntervalWindow(shape) || windowCutter(shape).overlaps))
    return undefined;
  const splitter = new CallSplitter(isMovable, time, exprs);
  const results = node.calls.flatMap((call) => splitter.split(call) ?? []);
  // Some results, such as a median, cannot be combined from those of groups.
  if (results.length < node.calls.length) return undefined;

  const grouped = node.keys.map(({ expr }) => expr);
  const inputs = node.calls.flatMap(({ input }) => input ?? []);
  // `rand()` would be computed once for each group instead of each row.
  if ([...member.conditions, ...grouped, ...inputs].some(isVolatile)) return undefined;
  const moved = grouped.filter((expr) => expr.kind === 'call' && isMovable(expr));
  const read = fieldsIn([
    ...member.conditions,
    ...grouped.filter((expr) => !moved.includes(expr)),
    ...splitter.above.flatMap(({ input }) => input ?? []),
  ]).filter((field) => own.has(field));
  const repeats = (field: Field): boolean =>
    isPerTable(scan, inline(field)) ||
    (field.type !== SqlType.TIMESTAMP &&
      !isFloatType(field.type) &&
      (member.lookedUp.includes(field) || grouped.includes(field)));
  // Without keys, even an empty table would have a group.
  if (read.length === 0) return undefined;
  // With a key such as a time or a measured value, nearly each row would be a group.
  if (!read.every(repeats)) return undefined;

  const keys: Named[] = [
    ...read.map(passed),
    ...moved.map((expr) => ({ field: newField('key', expr), expr })),
  ];
  const { groups, groupTime } = groupsOf(member.node, keys, { ...node, time }, splitter, exprs);
  const replaced = (part: LogicalNode): LogicalNode =>
    part === member.node ? groups : mapInputs(part, replaced);
  const above: AggregateNode = {
    ...node,
    input: replaced(node.input),
    keys: node.keys.map(({ field, expr }) => ({
      field,
      expr: keys.find((key) => key.expr === expr)?.field ?? expr,
    })),
    calls: splitter.above,
    time: groupTime,
  };
  const outputs = fieldsOf(node).map(
    (field) => results.find((result) => result.field === field) ?? passed(field),
  );
  return { plan: { kind: 'project', input: above, outputs }, table: member.node, groups };
}

function passed(field: Field): Named {
  return { field, expr: field };
}

/** A group's time is that of the row that `first` or `last` has selected, or else its window's start. */
function groupsOf(
  table: LogicalNode,
  keys: readonly Named[],
  { window: written, time }: AggregateNode,
  { below, selectsRow }: CallSplitter,
  exprs: Exprs,
): { readonly groups: LogicalNode; readonly groupTime: Field | undefined } {
  const newTime = (): Field => newField('time', TIMESTAMP);
  const window = written && { shape: written.shape, start: newTime(), end: newTime() };
  const companions = selectsRow ? [{ field: newTime(), expr: time! }] : [];
  const input = {
    ...aggregated(table, keys, below),
    window,
    companions,
    time,
    followsTables: true,
  };
  if (!selectsRow) return { groups: input, groupTime: window?.start };
  const field = newTime();
  const expr = exprs.call('coalesce', [
    companions[0]!.field,
    window?.start ?? exprs.constant(0, TIMESTAMP),
  ]);
  const outputs = [...fieldsOf(input).map(passed), { field, expr }];
  return { groups: { kind: 'project', input, outputs }, groupTime: field };
}

/** Follows the larger input of each join down to a table. */
function largestMember(
  root: LogicalNode,
  rowsOf: (node: LogicalNode) => number,
  exprs: Exprs,
): Member | undefined {
  const conditions: Expr[] = [];
  const lookedUp: Expr[] = [];
  let node = root;
  let isOptional = false;
  let isJoined = false;
  while (node.kind === 'filter' || node.kind === 'join') {
    if (node.condition !== undefined) conditions.push(node.condition);
    if (node.kind === 'filter') {
      node = node.input;
      continue;
    }
    const { type, near, limit, mark, rowNumber } = node;
    const [left, right] = [rowsOf(node.left), rowsOf(node.right)];
    const side = left >= right ? 'left' : 'right';
    const pairsAll = limit === undefined && type !== 'anti' && type !== 'mark' && type !== 'single';
    // These joins tell single rows apart, by their time or their number.
    if (near !== undefined || rowNumber !== undefined) return undefined;
    // A join that limits or only tests its matches would take a whole group for one row.
    if (side === 'right' && !pairsAll) return undefined;
    if (mark?.test !== undefined) conditions.push(mark.test);
    if (Math.min(left, right) <= Math.max(left, right) * SMALL_INPUT_SHARE.value)
      lookedUp.push(...joinKeysOf(node).keys.map((key) => key[side]));
    isOptional ||= side === 'left' ? keepsRightRows(type) : type === 'left' || type === 'full';
    isJoined = true;
    node = node[side];
  }
  const outputs = node.kind === 'project' ? node.outputs : [];
  const scan = node.kind === 'project' && canInline(node) ? node.input : node;
  // Only stored rows can be aggregated in the vnodes, and a scan of tags has few anyway.
  if (!isJoined || scan.kind !== 'scan' || scan.tagsOnly) return undefined;
  // It would be computed for rows that the join drops, and could fail for those.
  if (outputs.some(({ expr }) => canFail(expr))) return undefined;
  return { node, scan, inline: exprs.inliner(outputs), conditions, lookedUp, isOptional };
}
