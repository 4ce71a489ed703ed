import type { Condition, Test } from '@tdnode/contracts';
import type { BlockSummary } from '../scan.ts';

export type Verdict = 'all' | 'none' | 'some';

/** Decides from statistics alone whether all, none or some rows of a block pass. */
export function judgeBlock(condition: Condition, block: BlockSummary): Verdict {
  switch (condition.kind) {
    case 'constant':
      return condition.value ? 'all' : 'none';
    case 'table':
      return 'some';
    case 'test':
      if (condition.operand.source !== 'column') return 'some';
      return judgeTest(condition.test, condition.operand.index, block);
    case 'and':
      return judgeParts(condition.parts, block, 'none', 'all');
    case 'or':
      return judgeParts(condition.parts, block, 'all', 'none');
  }
}

function judgeParts(
  parts: readonly Condition[],
  block: BlockSummary,
  decisive: Verdict,
  neutral: Verdict,
): Verdict {
  let verdict = neutral;
  for (const part of parts) {
    const one = judgeBlock(part, block);
    if (one === decisive) return decisive;
    if (one === 'some') verdict = 'some';
  }
  return verdict;
}

function judgeTest(test: Test, index: number, block: BlockSummary): Verdict {
  const stats = block.stats(index);
  if (stats === undefined) return 'some';
  if (test.kind === 'null') {
    if (stats.nullCount === 0) return test.negated ? 'all' : 'none';
    if (stats.nullCount >= block.rows) return test.negated ? 'none' : 'all';
    return 'some';
  }
  if (stats.nullCount >= block.rows) return 'none';
  if (test.kind !== 'range') return 'some';
  const isOutside = stats.max < test.low || stats.min > test.high;
  const isInside = stats.min >= test.low && stats.max <= test.high;
  if (test.negated ? isInside : isOutside) return 'none';
  return stats.nullCount === 0 && (test.negated ? isOutside : isInside) ? 'all' : 'some';
}
