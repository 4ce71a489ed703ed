/**
 * Long lists of numbers that a column is compared with, `a = 1 or a = 2 or …` and `a <> 1 and a <> 2 and …`: a row is looked up in
 * such a list once, instead of being compared with each.
 */
import type { Condition } from '@tdnode/contracts';

/** From so many numbers on a look-up is cheaper. */
const LONG = 16;

/** The numbers that a column is to have, or not to have. */
export interface EqualityList {
  /** Of the column. */
  readonly index: number;
  readonly numbers: ReadonlySet<number>;
}

/** See the head of this file. */
export class EqualityLists {
  /** Means the same; the tests of each list are the only parts of a condition of their own. */
  readonly condition: Condition;
  readonly #lists = new Map<Condition, EqualityList>();

  constructor(condition: Condition) {
    this.condition = this.#grouped(condition);
  }

  /** The list that a condition is. */
  of(condition: Condition): EqualityList | undefined {
    return this.#lists.get(condition);
  }

  /** How many tests a row takes; a look-up counts as that many. */
  testsOf(condition: Condition): number {
    if (condition.kind !== 'and' && condition.kind !== 'or') return 1;
    if (this.#lists.has(condition)) return LONG;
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
      if (parts.length < LONG) {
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

/** Column and number of `a = 7` in an `or`, of `a <> 7` in an `and`. */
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
