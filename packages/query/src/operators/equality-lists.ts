import type { Condition } from '@tdnode/contracts';

/** The list length from which a lookup is cheaper. */
const MIN_LIST_LENGTH = 16;

/** The numbers that a column must equal, or must differ from. */
export interface EqualityList {
  /** The column's position in the scan. */
  readonly index: number;
  readonly numbers: ReadonlySet<number>;
}

/**
 * Finds long lists of comparisons of one column with numbers, such as `a = 1 or a = 2 or …` and
 * `a <> 1 and a <> 2 and …`, so that a row costs one set lookup instead of a comparison per number.
 */
export class EqualityLists {
  /** An equivalent condition, in which the tests of each list form a node of their own. */
  readonly condition: Condition;
  readonly #lists = new Map<Condition, EqualityList>();

  constructor(condition: Condition) {
    this.condition = this.#grouped(condition);
  }

  /** The list that this node of `condition` represents, if any. */
  of(condition: Condition): EqualityList | undefined {
    return this.#lists.get(condition);
  }

  /** The cost of a condition per row, in tests. A lookup counts as `MIN_LIST_LENGTH`. */
  testsOf(condition: Condition): number {
    if (condition.kind !== 'and' && condition.kind !== 'or') return 1;
    if (this.#lists.has(condition)) return MIN_LIST_LENGTH;
    return condition.parts.reduce((sum, part) => sum + this.testsOf(part), 0);
  }

  #grouped(condition: Condition): Condition {
    if (condition.kind !== 'and' && condition.kind !== 'or') return condition;
    const { kind } = condition;
    const byColumn = new Map<
      number,
      { readonly parts: Condition[]; readonly numbers: Set<number> }
    >();
    const others: Condition[] = [];
    for (const part of condition.parts) {
      const equality = equalityOf(part, kind);
      if (equality === undefined) {
        others.push(this.#grouped(part));
        continue;
      }
      const { index, number } = equality;
      const list = byColumn.get(index) ?? { parts: [], numbers: new Set() };
      byColumn.set(index, list);
      list.parts.push(part);
      list.numbers.add(number);
    }
    for (const [index, { parts, numbers }] of byColumn) {
      if (parts.length < MIN_LIST_LENGTH) {
        others.push(...parts);
        continue;
      }
      const list: Condition = { kind, parts };
      this.#lists.set(list, { index, numbers });
      others.push(list);
    }
    return others.length === 1 ? others[0]! : { kind, parts: others };
  }
}

/** The column and number of `a = 7` in an `or`, or of `a <> 7` in an `and`. */
function equalityOf(
  part: Condition,
  kind: 'and' | 'or',
): { readonly index: number; readonly number: number } | undefined {
  if (part.kind !== 'test' || part.operand.source !== 'column' || part.test.kind !== 'range')
    return undefined;
  const { low, high, negated } = part.test;
  if (typeof low !== 'number' || low !== high || negated !== (kind === 'and')) return undefined;
  return { index: part.operand.index, number: low };
}
