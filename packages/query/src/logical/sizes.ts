/** Estimates of the number of rows of plan nodes. */
import { conjunctsOf, type Expr, type Exprs } from './expr.ts';
import { joinKeysOf } from './join-keys.ts';
import { joinPeriodsOf } from './join-periods.ts';
import type { AggregateNode, JoinNode, LogicalNode, ScanNode, SequenceNode } from './nodes.ts';
import { fieldOfScan, isPerTable } from './properties.ts';
import { isNotNullOf, withinRange } from './ranges.ts';
import { splitByTime } from './time-range.ts';
import {
  ASSUMED_GROUP_ROWS,
  ASSUMED_SELECTIVITY,
  ASSUMED_TABLE_ROWS,
} from '../tuning/thresholds.ts';

/**
 * A scan with only those conditions that tags and block statistics decide, so that its rows are
 * cheap to count, and the share of these rows that the other conditions are assumed to pass.
 */
export function countable(
  scan: ScanNode,
  exprs: Exprs,
): { readonly scan: ScanNode; readonly share: number } {
  const time = fieldOfScan(scan, 'time');
  const times = time === undefined ? [] : [time];
  const { rest, ...range } = splitByTime(conjunctsOf(scan.filter), times, exprs);
  const isOfTable = (one: Expr): boolean => isPerTable(scan, one);
  const conditions = [
    ...rest.filter(isOfTable),
    ...times.flatMap((one) => withinRange(one, range, exprs)),
  ];
  const isExact = rest.every((one) => isOfTable(one) || isNotNullOf(one, times));
  return {
    scan: { ...scan, filter: exprs.and(conditions), limit: undefined, tableLimit: undefined },
    share: isExact ? 1 : ASSUMED_SELECTIVITY.value,
  };
}

/** The expected rows of a node other than a scan, given those of its inputs. */
export function expectedRows(
  node: Exclude<LogicalNode, ScanNode>,
  rowsOf: (input: LogicalNode) => number,
  exprs: Exprs,
): number {
  switch (node.kind) {
    case 'values':
      return node.rows.length;
    case 'filter':
      return rowsOf(node.input) * ASSUMED_SELECTIVITY.value;
    case 'project':
    case 'sort':
    case 'window':
    case 'fill':
      return rowsOf(node.input);
    case 'sequence':
      return rowsOf(node.input) * lengthOf(node);
    case 'limit': {
      const { input, keys, rows } = node;
      const groups = keys.length === 0 ? 1 : rowsOf(input) / ASSUMED_TABLE_ROWS.value + 1;
      return Math.min(rowsOf(input), groups * (rows.limit ?? Infinity));
    }
    case 'aggregate':
      return groupsOf(node, rowsOf(node.input));
    case 'join':
      return pairsOf(node, rowsOf(node.left), rowsOf(node.right), exprs);
    case 'set':
      return node.inputs.reduce((sum, input) => sum + rowsOf(input.node), 0);
  }
}

function lengthOf({ start, stop, step }: SequenceNode): number {
  const numberOf = (expr: Expr): number => (expr.kind === 'constant' ? Number(expr.value) : NaN);
  const steps = 'amount' in step ? (numberOf(stop) - numberOf(start)) / numberOf(step.amount) : NaN;
  return Number.isFinite(steps) ? Math.max(0, steps + 1) : ASSUMED_GROUP_ROWS.value;
}

function groupsOf({ input, keys, window }: AggregateNode, rows: number): number {
  if (window !== undefined) return rows / ASSUMED_GROUP_ROWS.value;
  if (keys.length === 0) return 1;
  const areTables = input.kind === 'scan' && keys.every(({ expr }) => isPerTable(input, expr));
  return rows / (areTables ? ASSUMED_TABLE_ROWS.value : ASSUMED_GROUP_ROWS.value);
}

/** Keys are assumed to be unique on the smaller side, and its periods not to overlap. */
function pairsOf(join: JoinNode, left: number, right: number, exprs: Exprs): number {
  const { type, near, limit } = join;
  if (type === 'mark' || type === 'single' || type === 'anti') return left;
  const isKeyed =
    (near ?? joinPeriodsOf(join, exprs)) !== undefined || joinKeysOf(join).keys.length > 0;
  return Math.min(isKeyed ? Math.max(left, right) : left * right, left * (limit ?? Infinity) || 0);
}
