/**
 * Decides whether running operators in the vnodes saves more than it costs. The cost matters for
 * short queries, which take a faster path in the coordinator if they have no part.
 */
import type { PartOperator } from '@tdnode/contracts';
import type { Distribution } from './distribution.ts';
import { retainsValues } from '../physical/aggregate-shape.ts';

/** `isAggregated`: the part ends with a partial aggregate. */
export function isWorthwhile(
  { source, operators, questions }: Distribution,
  isAggregated: boolean,
): boolean {
  const { merge, table, targets } = source;
  const has = (kind: PartOperator['kind']): boolean => operators.some((one) => one.kind === kind);
  const hasTop = operators.some((one) => one.kind === 'sort' && one.limit !== undefined);
  if (isAggregated || has('aggregate') || hasTop) return true;
  // A join or sequence that multiplies rows would make the vnodes send more, unless a filter
  // removes rows too.
  if (operators.some(multipliesRows) && !has('filter')) return false;
  const computes = has('window') || has('hashJoin');
  // A single table is processed by one core wherever that happens, so a part helps only if a filter
  // reduces the rows that are sent.
  if (table.kind !== 'stable') return computes && has('filter');
  if (computes || has('filter') || retainsValues(merge)) return true;
  // The remaining operators gain only from running in several vgroups in parallel, and that gain is
  // smaller than the cost of asking for a span.
  if (targets.length === 1 || questions.length > 0) return false;
  if (merge.kind !== 'aggregate') return has('sort');
  const limitsGroups = operators.some((one) => one.kind === 'limit' && one.keys.length > 0);
  return merge.shape.window !== undefined && (has('sort') || has('fill') || limitsGroups);
}

function multipliesRows(operator: PartOperator): boolean {
  if (operator.kind !== 'hashJoin') return operator.kind === 'sequence';
  const { leftKeys, near, condition, type } = operator;
  return leftKeys.length === 0 && (near ?? condition) === undefined && type !== 'single';
}
