import type { BlockSummary, NeedsRows } from '@tdnode/common';
import type { AggregateFragment, Condition, FunctionCall } from '@tdnode/contracts';
import { findFunction } from '../../functions/table.ts';
import { judgeBlock } from '../../operators/judge-block.ts';
import { isIntervalWindow, windowCutter } from '../../operators/window.ts';
import { statsOf } from './block-inputs.ts';

/**
 * Guesses from a block's statistics whether an aggregate will decode it, so that a cold scan need
 * not load the others. A wrong guess only costs time.
 */
export function needsRowsOf(
  fragment: AggregateFragment,
  condition: Condition | undefined,
): NeedsRows {
  let takesStats: ReturnType<typeof statsTestOf> | undefined;
  return (block, isShared) => {
    const verdict = condition === undefined ? 'all' : judgeBlock(condition, block);
    if (verdict !== 'all') return verdict === 'some';
    if (isShared && fragment.groupBy.length > 0) return true;
    takesStats ??= statsTestOf(fragment);
    return !takesStats(block);
  };
}

/** Whether a block whose rows all pass lies in one slot, and every function can add it by its statistics. */
function statsTestOf(fragment: AggregateFragment): (block: BlockSummary) => boolean {
  const { window, groupBy, functions, lookBack } = fragment;
  const windows = isIntervalWindow(window) ? windowCutter(window) : undefined;
  const cutsByRows = window !== undefined && windows?.overlaps !== false;
  if (cutsByRows || lookBack !== undefined || groupBy.some(({ kind }) => kind === 'column'))
    return () => false;
  const tests = functions.map(functionTestOf);
  return (block) =>
    (windows === undefined || block.tsLast < windows.end(windows.first(block.tsFirst))) &&
    tests.every((test) => test(block));
}

/**
 * Asks a scratch aggregator whether it accepts the statistics, so that the rule is not repeated
 * here.
 */
function functionTestOf(call: FunctionCall): (block: BlockSummary) => boolean {
  const aggregator = findFunction(call.name)!.create(call);
  aggregator.grow(1);
  return (block) => aggregator.addStats(0, statsOf(call, block), block, 0);
}
