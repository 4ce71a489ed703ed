/**
 * What earlier selects have shown about similar ones. Hints only choose a plan: a select checks
 * whatever its result depends on, and corrects a hint that was wrong.
 */
import { BoundedCache, timeArithmetic } from '@tdnode/common';
import type { Condition } from '@tdnode/contracts';
import {
  MIN_TIME,
  inputsOf,
  type PhysicalNode,
  type PlanEnvironment,
  type TagQuestion,
  type TagSpan,
} from '@tdnode/query';

const MAX_HINTS = 1024;
const MAX_KEY_LENGTH = 256;
/** The parts of an `and` or `or` that a key describes. */
const DESCRIBED_PARTS = 3;

/** The hints of one thread. */
export class PartHints {
  /** By `planKeyOf`: the plans whose parts all had small sources. */
  readonly small = new BoundedCache<string, true>(MAX_HINTS);
  /** By `questionKeyOf`, with the monotonic time of the answer. */
  readonly spans = new BoundedCache<string, { readonly span: TagSpan; readonly atMs: number }>(
    MAX_HINTS,
  );
}

/** Equal for plans with the same operators over similar reads. */
export function planKeyOf(node: PhysicalNode, environment: PlanEnvironment): string {
  if (node.kind === 'gather' && node.targets.length > 0)
    return `${node.columns.length} ${readKeyOf(node, environment)}`;
  let key = '';
  for (const input of inputsOf(node))
    if (key.length < MAX_KEY_LENGTH) key += planKeyOf(input, environment);
  return `${key} ${node.kind}`.slice(0, MAX_KEY_LENGTH);
}

/** Equal for questions about the same tags of similar reads. */
export function questionKeyOf(question: TagQuestion, environment: PlanEnvironment): string {
  const tags = question.tags.map(({ colId }) => colId).join();
  return `${tags} ${readKeyOf(question, environment)}`.slice(0, MAX_KEY_LENGTH);
}

/**
 * A key that ignores the filter's values and the exact time range. So it is equal for the refreshes
 * of a chart, and for the same chart of another device.
 */
function readKeyOf(
  { table, targets }: Pick<TagQuestion, 'table' | 'targets'>,
  { precision, now }: PlanEnvironment,
): string {
  const { fragment } = targets[0]!;
  const { from, to } = 'scan' in fragment ? fragment.scan : { from: MIN_TIME, to: now };
  const ticks =
    from === MIN_TIME ? Infinity : timeArithmetic(precision).between(from, Math.min(to, now));
  const work = (fragment.kind === 'aggregate' && fragment.window?.kind) || fragment.kind;
  const filter = fragment.filter === undefined ? '' : withoutValues(fragment.filter);
  return `${table.schemaUid ?? table.uid} ${table.kind} ${work} ${Math.round(Math.log2(ticks))} ${filter}`;
}

function withoutValues(condition: Condition): string {
  if ('parts' in condition)
    return `${condition.kind}(${condition.parts.slice(0, DESCRIBED_PARTS).map(withoutValues).join()})`;
  if (condition.kind !== 'test') return condition.kind;
  const { operand } = condition;
  return operand.source === 'tag' ? String(operand.colId) : operand.source;
}
