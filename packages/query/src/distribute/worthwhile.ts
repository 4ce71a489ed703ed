/** Whether a part saves more than it costs. Without one, a short query has the coordinator's fast path. */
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
  // Rows are better sent before they multiply.
  if (operators.some(multipliesRows) && !has('filter')) return false;
  const computes = has('window') || has('hashJoin');
  // One table keeps one core busy wherever it is read, so only fewer rows are a gain.
  if (table.kind !== 'stable') return computes && has('filter');
  if (computes || has('filter') || retainsValues(merge)) return true;
  // The remaining operators only pay by running side by side, and cost less than a question.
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
