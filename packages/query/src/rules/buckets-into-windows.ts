/**
 * A group key that is a bucket of time becomes an interval window, which needs no value per row:
 *
 *     aggregate avg(v) by site, date_trunc('hour', ts)   →   aggregate avg(v) by site, interval(1h)
 *
 * A key that is not the window's start, such as its seconds since 1970, is computed from that. The
 * rule runs after all others, which can move more filters and sorts past a key than past a window.
 */
import { KEEP_MAX, MS_PER_DAY, SqlType, timeArithmetic, type Precision } from '@tdnode/common';
import type { IntervalWindow } from '@tdnode/contracts';
import { ignoresOrder } from '../functions/aggregator.ts';
import { findFunction } from '../functions/table.ts';
import { newField, type Expr, type Exprs, type Named } from '../logical/expr.ts';
import { sorted, type AggregateNode, type LogicalNode, type ScanNode } from '../logical/nodes.ts';
import { fieldOfScan, fieldsOf, isPerTable } from '../logical/properties.ts';
import { risingBucketsOf } from '../logical/time-buckets.ts';
import { windowsOfBuckets } from '../operators/bucket-windows.ts';
import { tickUs, type Rising } from '../scalar/time-shape.ts';
import { TIMESTAMP } from '../scalar/value-types.ts';
import { MIN_TIME } from '../types/all-time.ts';
import type { PlanEnvironment } from '../types/metadata.ts';
import type { Rule } from './rule.ts';

/** The settings that bound the times of stored rows. */
export type History = Pick<PlanEnvironment, 'now' | 'historyDays'>;

const LONGEST_MONTH_MS = 31 * MS_PER_DAY;
/**
 * Buckets and windows are compared this far into the future. Later changes of clocks only repeat
 * those of these days.
 */
const FUTURE_DAYS = 2 * 366;

/** The rule for tables with this history. */
export function bucketsIntoWindows(history: History): Rule {
  return (node, exprs) => {
    // The rule needs a scan as input: only stored rows are known to have a time that is not NULL
    // and lies within the history.
    if (node.kind !== 'aggregate' || node.input.kind !== 'scan') return undefined;
    const time = fieldOfScan(node.input, 'time');
    if (time === undefined) return undefined;
    for (const key of node.keys) {
      const shape = risingBucketsOf(key.expr, time, exprs);
      if (shape === undefined || !takesWindows(node, node.input, time)) continue;
      const windows = windowsOf(shape, history, exprs.precision);
      if (windows !== undefined) return withWindows(node, { key, shape, time, windows }, exprs);
    }
    return undefined;
  };
}

/** Undefined if no windows equal the buckets at all times that a row or its window's start can have. */
function windowsOf(
  { buckets }: Rising,
  { now, historyDays = KEEP_MAX }: History,
  precision: Precision,
): IntervalWindow | undefined {
  const times = timeArithmetic(precision);
  const nowMs = times.toMs(now);
  const longestMs = buckets.grid.widthMs + buckets.grid.months * LONGEST_MONTH_MS;
  const fromMs = nowMs - historyDays * MS_PER_DAY - longestMs;
  // A window's start must be a valid stored time, whose range is narrower than that of a function's
  // result.
  if (times.fromMs(fromMs) <= MIN_TIME) return undefined;
  return windowsOfBuckets(buckets, { fromMs, toMs: nowMs + FUTURE_DAYS * MS_PER_DAY }, precision);
}

/** Whether the calls, and the order of the groups, can be the same with windows as with a key. */
function takesWindows(node: AggregateNode, scan: ScanNode, time: Expr): boolean {
  const { keys, calls, companions, window, interp, order } = node;
  if (window !== undefined || interp !== undefined) return false;
  const definitions = calls.map(({ name }) => findFunction(name)!);
  // With windows, such functions also use the rows of neighbouring windows, which they do not with
  // a key.
  if (definitions.some((one) => one.order === 'adjacent' || one.consecutive === 'spans'))
    return false;
  // If a subquery has made another column the time, calls that depend on the order of rows use that
  // column, and windows would change it.
  if (node.time !== time && (companions.length > 0 || !definitions.every(ignoresOrder)))
    return false;
  if (order.groups !== 'appearance') return true;
  // The groups must keep the order of their first rows. Windows come in time order, which is the
  // same unless another key depends on row values, or a subquery sorts by something else.
  const keysOfRows = keys.filter(({ expr }) => !isPerTable(scan, expr));
  if (keysOfRows.length > 1) return false;
  return scan.order === undefined || (scan.order.expr === time && keys.length === 1);
}

interface BucketKey {
  readonly key: Named;
  readonly shape: Rising;
  readonly time: Expr;
  readonly windows: IntervalWindow;
}

function withWindows(
  node: AggregateNode,
  { key, shape, time, windows }: BucketKey,
  exprs: Exprs,
): LogicalNode {
  const { precision } = exprs;
  const scan = node.input as ScanNode;
  const { groups } = node.order;
  const isByAppearance = groups === 'appearance';
  const isStart = isWindowStart(shape, key.expr, precision);
  const start = isStart ? key.field : newField('_wstart', TIMESTAMP);
  const descending = isByAppearance ? scan.order?.descending === true : groups === 'descending';
  const aggregate: AggregateNode = {
    ...node,
    keys: node.keys.filter((one) => one !== key),
    window: { shape: windows, start, end: newField('_wend', TIMESTAMP) },
    time,
    order: { ...node.order, windowsDescending: descending },
  };

  // An aggregate sorts by all keys and then by window. If the bucket was not the last key, a stable
  // sort restores the original order.
  const position = node.keys.indexOf(key);
  const leading = [...node.keys.slice(0, position).map(({ field }) => field), start];
  const isInOrder = isByAppearance || position === node.keys.length - 1;
  const ordered = sorted(aggregate, isInOrder ? [] : leading.map((expr) => ({ expr, descending })));
  if (isStart) return ordered;

  const atStart = exprs.mapper((part) => (part === time ? start : undefined));
  const outputs = fieldsOf(node).map((field) => ({
    field,
    expr: field === key.field ? atStart(key.expr) : field,
  }));
  return { kind: 'project', input: ordered, outputs };
}

function isWindowStart(shape: Rising, key: Expr, precision: Precision): boolean {
  const isTime = key.type === SqlType.TIMESTAMP && shape.unitUs === tickUs(precision);
  return isTime && shape.start === 'instant' && shape.shiftMs === 0;
}
