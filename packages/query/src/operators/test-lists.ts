import type { Condition } from '@tdnode/contracts';
import { RangeList, type ClosedRange } from './range-list.ts';
import { MIN_LIST_LENGTH } from '../tuning/thresholds.ts';

/** The numbers that a column must equal, or must differ from, or the ranges that it must lie in. */
export interface TestList {
  /** The column's position in the scan. */
  readonly index: number;
  readonly numbers: ReadonlySet<number> | RangeList;
}

/**
 * Finds long lists of comparisons of one column with numbers, such as `a = 1 or a between 3 and 5 or …` and
 * `a <> 1 and a <> 2 and …`, so that a row costs one lookup instead of a comparison per number.
 */
export class TestLists {
  /** An equivalent condition, in which the tests of each list form a node of their own. */
  readonly condition: Condition;
  readonly #lists = new Map<Condition, TestList>();

  constructor(condition: Condition) {
    this.condition = this.#grouped(condition);
  }

  /** The list that this node of `condition` represents, if any. */
  of(condition: Condition): TestList | undefined {
    return this.#lists.get(condition);
  }

  /** The cost of a condition per row, in tests. A lookup counts as `MIN_LIST_LENGTH`. */
  testsOf(condition: Condition): number {
    if (condition.kind !== 'and' && condition.kind !== 'or') return 1;
    if (this.#lists.has(condition)) return MIN_LIST_LENGTH.value;
    return condition.parts.reduce((sum, part) => sum + this.testsOf(part), 0);
  }

  #grouped(condition: Condition): Condition {
    if (condition.kind !== 'and' && condition.kind !== 'or') return condition;
    const { kind } = condition;
    const byColumn = new Map<
      number,
      { readonly parts: Condition[]; readonly ranges: ClosedRange[] }
    >();
    const others: Condition[] = [];
    for (const part of condition.parts) {
      const range = listedRangeOf(part, kind);
      if (range === undefined) {
        others.push(this.#grouped(part));
        continue;
      }
      const { index } = range;
      const list = byColumn.getOrInsertComputed(index, () => ({ parts: [], ranges: [] }));
      list.parts.push(part);
      list.ranges.push(range);
    }
    for (const [index, { parts, ranges }] of byColumn) {
      if (parts.length < MIN_LIST_LENGTH.value) {
        others.push(...parts);
        continue;
      }
      const list: Condition = { kind, parts };
      const areEqualities = ranges.every(({ low, high }) => low === high);
      const numbers = areEqualities ? new Set(ranges.map(({ low }) => low)) : new RangeList(ranges);
      this.#lists.set(list, { index, numbers });
      others.push(list);
    }
    return others.length === 1 ? others[0]! : { kind, parts: others };
  }
}

/** The column and range of `a between 7 and 9` in an `or`, or of `a <> 7` in an `and`. */
function listedRangeOf(
  part: Condition,
  kind: 'and' | 'or',
): (ClosedRange & { readonly index: number }) | undefined {
  if (part.kind !== 'test' || part.operand.source !== 'column' || part.test.kind !== 'range')
    return undefined;
  const { low, high, negated } = part.test;
  if (typeof low !== 'number' || typeof high !== 'number') return undefined;
  const isListed = kind === 'or' ? !negated : negated && low === high;
  return isListed ? { index: part.operand.index, low, high } : undefined;
}
