/**
 * The coordinator's half of a short query, in one go: all that the fragments sent is there, and it is little. Most queries of
 * dashboards are of this kind; drawing their one batch through asynchronous generators would cost more than making it.
 */
import { assert, decodeOwnBatch } from '@tdnode/common';
import type { Batch, SharedPool } from '@tdnode/common';
import type { Gather, PhysicalNode, QueryPlan } from '../physical/nodes.ts';
import { fillRows } from './fill.ts';
import { AggregateMerger } from './merge-aggregate.ts';
import { valueBatches } from './merge-results.ts';
import { answerOfOne } from './one-batch.ts';
import { QueryMemory } from './query-memory.ts';
import { rowStepOf } from './row-steps.ts';
import { withTicks } from './ticks-of-answer.ts';

/** So many bytes are merged or computed with in a few ms by code that V8 has not compiled yet. */
const FEW_BYTES = 64 * 1024;
/** Windows that are filled in here, and values of a plan that are computed with. */
const FEW_ROWS = 2048;

type Parts = readonly (readonly Uint8Array[])[];

/** Whether the plan's result may be made in one go, if it is short. */
export function mayMergeAtOnce({ root }: QueryPlan): boolean {
  let node = root;
  while (
    node.kind === 'filter' ||
    node.kind === 'project' ||
    node.kind === 'limit' ||
    node.kind === 'fill'
  )
    node = node.input;
  return node.kind === 'values'
    ? node.rows.length <= FEW_ROWS
    : node.kind === 'gather' && node.merge.kind !== 'ordered';
}

/** `parts[i]`: all batches of the plan's target `i`. Undefined: they are too many for one go. */
export function mergeAtOnce(
  plan: QueryPlan,
  parts: Parts,
  pool?: SharedPool,
): readonly Batch[] | undefined {
  const memory = new QueryMemory(plan.memoryBudgetBytes, pool);
  const rowsOf = (node: PhysicalNode, isComputedWith: boolean): readonly Batch[] => {
    if (node.kind === 'values') return valueBatches(node);
    if (node.kind === 'fill')
      return [...fillRows(node, rowsOf(node.input, true), memory, expectFew)];
    if (node.kind === 'gather') {
      const batches = gathered(node, parts, memory, isComputedWith);
      return plan.precision === 'ns'
        ? batches.map((batch) => withTicks(batch, node.columns))
        : batches;
    }
    assert(
      node.kind === 'filter' || node.kind === 'project' || node.kind === 'limit',
      'no other operator runs in one go',
    );
    const step = rowStepOf(node, memory);
    return rowsOf(node.input, isComputedWith || node.kind !== 'limit').flatMap((batch) =>
      step.isDone ? [] : [...step.apply(batch)],
    );
  };
  try {
    return rowsOf(plan.root, false);
  } catch (error) {
    if (error instanceof TooMuch) return undefined;
    throw error;
  } finally {
    memory.release();
  }
}

function gathered(
  { merge, columns }: Gather,
  parts: Parts,
  memory: QueryMemory,
  isComputedWith: boolean,
): readonly Batch[] {
  const all = parts.flat();
  const isLong = all.reduce((sum, bytes) => sum + bytes.length, 0) > FEW_BYTES;
  if (isLong && isComputedWith) throw new TooMuch();
  if (merge.kind !== 'aggregate') return all.map((bytes) => decodeOwnBatch(bytes));
  const direct = all.length === 1 && parts.length === 1 ? answerOfOne(merge, all[0]!) : undefined;
  if (direct !== undefined) return direct;
  if (isLong) throw new TooMuch();
  const merger = new AggregateMerger(merge, memory);
  // Both would let others go between: there is too little to do for that.
  for (const bytes of all) for (const _ of merger.add(bytes));
  return [...merger.finish(columns)].filter((batch) => batch !== undefined);
}

/** Ends a run that has more to do than belongs into one go. */
class TooMuch extends Error {
  override readonly name = 'TooMuch';
}

function expectFew(rows: number): void {
  if (rows > FEW_ROWS) throw new TooMuch();
}
