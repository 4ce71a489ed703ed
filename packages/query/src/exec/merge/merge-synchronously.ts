/**
 * The synchronous fast path of the coordinator, for short queries whose fragments have all finished
 * with little output. Most dashboard queries qualify, and pulling their single batch through
 * asynchronous generators would cost more than computing it.
 */
import { Account, assert, decodeBatch, decodeOwnBatch, workDone, type Batch } from '@tdnode/common';
import type { Gather, PhysicalNode, QueryPlan } from '../../physical/nodes.ts';
import { fillRows } from '../operators/fill.ts';
import { isSmallPivot, pivotRows } from '../operators/pivot.ts';
import { AggregateMerger } from './merge-aggregate.ts';
import { valueBatches } from '../../physical/value-batches.ts';
import { resultOfOneBatch } from './one-batch.ts';
import { QueryMemory } from '../host/query-memory.ts';
import { rowStepOf } from '../rows/row-steps.ts';
import { withTicks } from '../rows/result-ticks.ts';
import {
  MAX_SYNCHRONOUS_BYTES,
  MAX_SYNCHRONOUS_ROWS,
  MAX_SYNCHRONOUS_UNITS,
} from '../../tuning/thresholds.ts';

type Parts = readonly (readonly Uint8Array[])[];

/** Whether the plan's operators allow `mergeSynchronously`, provided that the input is small. */
export function canMergeSynchronously({ root }: QueryPlan): boolean {
  let node = root;
  while (
    node.kind === 'filter' ||
    node.kind === 'project' ||
    node.kind === 'limit' ||
    node.kind === 'fill'
  )
    node = node.input;
  if (node.kind === 'pivot') return isSmallPivot(node);
  return node.kind === 'values'
    ? node.rows.length <= MAX_SYNCHRONOUS_ROWS.value
    : node.kind === 'gather' && node.merge.kind !== 'ordered';
}

/**
 * Computes the result. `parts[i]` has all batches of the plan's target `i`. Returns undefined if
 * that would block the thread for too long.
 */
export function mergeSynchronously(
  plan: QueryPlan,
  parts: Parts,
  account = new Account(),
): readonly Batch[] | undefined {
  using memory = new QueryMemory(plan.memoryBudgetBytes, account);
  const workBefore = workDone();
  let nextPart = 0;
  const rowsOf = (node: PhysicalNode, isProcessed: boolean): readonly Batch[] => {
    if (node.kind === 'values') return [...valueBatches(node)];
    if (node.kind === 'fill')
      return [...fillRows(node, rowsOf(node.input, true), memory, checkRowCount)];
    if (node.kind === 'pivot') return pivotRows(node, rowsOf(node.input, true));
    // Only the union below a pivot gets here.
    if (node.kind === 'set') return node.inputs.flatMap((input) => rowsOf(input, true));
    if (node.kind === 'gather') {
      const own = parts.slice(nextPart, nextPart + node.targets.length);
      nextPart += own.length;
      const batches = gathered(node, own, memory, isProcessed);
      return plan.precision === 'ns'
        ? batches.map((batch) => withTicks(batch, node.columns))
        : batches;
    }
    assert(
      node.kind === 'filter' || node.kind === 'project' || node.kind === 'limit',
      'no other operator runs in one go',
    );
    const step = rowStepOf(node, memory);
    const results: Batch[] = [];
    for (const batch of rowsOf(node.input, isProcessed || node.kind !== 'limit'))
      for (const result of step.isDone ? [] : step.apply(batch)) {
        if (workDone() - workBefore > MAX_SYNCHRONOUS_UNITS.value) throw new InputTooLarge();
        if (result.rows > 0) results.push(result);
      }
    return results;
  };
  try {
    return rowsOf(plan.root, false);
  } catch (error) {
    if (error instanceof InputTooLarge) return undefined;
    throw error;
  }
}

function gathered(
  { merge, columns }: Gather,
  parts: Parts,
  memory: QueryMemory,
  isProcessed: boolean,
): readonly Batch[] {
  const all = parts.length === 1 ? parts[0]! : parts.flat();
  const isLong = all.reduce((sum, bytes) => sum + bytes.length, 0) > MAX_SYNCHRONOUS_BYTES.value;
  if (isLong && isProcessed) throw new InputTooLarge();
  if (merge.kind !== 'aggregate') return all.map((bytes) => decodeOwnBatch(bytes));
  const direct =
    all.length === 1 && parts.length === 1 ? resultOfOneBatch(merge, all[0]!) : undefined;
  if (direct !== undefined) return direct;
  if (isLong) throw new InputTooLarge();
  const merger = new AggregateMerger(merge, memory);
  // The input is small, so the yield points of both generators are ignored.
  for (const bytes of all) for (const _ of merger.add(decodeBatch(bytes)));
  return [...merger.finish(columns)].filter((batch) => batch !== undefined);
}

/** Aborts a synchronous merge whose input is too large. */
class InputTooLarge extends Error {
  override readonly name = 'InputTooLarge';
}

function checkRowCount(rows: number): void {
  if (rows > MAX_SYNCHRONOUS_ROWS.value) throw new InputTooLarge();
}
