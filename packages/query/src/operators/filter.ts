/**
 * Filters the rows of a block by conditions on columns. Block statistics are checked first for
 * whether all rows or none pass. Only then are columns decoded to build the selection: the
 * ascending numbers of the rows that pass.
 *
 * Numeric ranges select rows directly, and each conjunct tests only the rows that the previous ones
 * kept. A column is not decoded if no rows remain, or if the whole block passes its test. If the
 * block can test ranges on its encoded data, no column is decoded to find the rows. Any other
 * condition is evaluated to a mask of one byte per row. If only the count is needed, no selection
 * is built where that can be avoided.
 */
import { isNullString, matchesLike, type StrVector, type Vector } from '@tdnode/common';
import type { Condition, Test } from '@tdnode/contracts';
import { isNull, wideValue, asBound } from '../functions/cells.ts';
import type { ScanBlock, TextTest, ValueRange } from '../scan.ts';
import { RangeList } from './range-list.ts';
import {
  countBits,
  countBoth,
  countInRange,
  narrowToRange,
  selectBits,
  selectInRange,
  type NumberRange,
} from './range-loops.ts';
import { TestLists } from './test-lists.ts';

export type Verdict = 'all' | 'none' | 'some';

/** Decides from statistics alone whether all, none or some rows of a block pass. */
export function judgeBlock(condition: Condition, block: ScanBlock): Verdict {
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
  block: ScanBlock,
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

function judgeTest(test: Test, index: number, block: ScanBlock): Verdict {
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

/**
 * Whether no row can pass, because the block contains none of the strings that the condition
 * requires. Reads the block.
 */
export function isTextMissing(condition: Condition, block: ScanBlock): boolean {
  switch (condition.kind) {
    case 'and':
      return condition.parts.some((part) => isTextMissing(part, block));
    case 'or':
      return condition.parts.every((part) => isTextMissing(part, block));
    case 'test': {
      const { operand, test } = condition;
      if (test.kind !== 'text' || test.negated || operand.source !== 'column') return false;
      return block.lacks?.(operand.index, test.bytes) === true;
    }
    default:
      return false;
  }
}

/**
 * Evaluates one condition on blocks. Its masks and selection are reused, and grow to the largest
 * block.
 */
export class RowFilter {
  readonly #condition: Condition;
  readonly #lists: TestLists;
  #masks: Uint8Array[] = [];
  #selection: Uint32Array = new Uint32Array(0);
  /**
   * One bit per row: the rows that passed all tests so far, and those that pass the current test.
   */
  #bits = new Int32Array(0);
  #moreBits = new Int32Array(0);

  constructor(condition: Condition) {
    this.#lists = new TestLists(condition);
    this.#condition = this.#lists.condition;
  }

  /** The most tests that a row can cost. */
  get tests(): number {
    return this.#lists.testsOf(this.#condition);
  }

  /** The row numbers of the last `select`. */
  get selection(): Uint32Array {
    return this.#selection;
  }

  /** Finds the rows of `[from, to)` that pass; returns how many. */
  select(block: ScanBlock, from: number, to: number): number {
    this.#reserve(block.rows);
    const parts = this.#undecidedParts(block);
    if (parts.length === 0) return this.#selectAll(from, to);
    const counted = to - from === block.rows ? this.#countBits(parts, block) : undefined;
    if (counted !== undefined)
      return counted === 0 ? 0 : selectBits(this.#bits, (block.rows + 31) >> 5, this.#selection);
    let count = this.#selectPart(parts[0]!, block, from, to);
    for (let i = 1; i < parts.length && count > 0; i++) {
      count = this.#narrow(parts[i]!, block, { from, to, depth: 0 }, count);
    }
    return count;
  }

  /** Counts the rows of `[from, to)` that pass. Invalidates `selection`. */
  count(block: ScanBlock, from: number, to: number): number {
    const parts = this.#undecidedParts(block);
    const isWhole = to - from === block.rows;
    const counted = isWhole
      ? (countNulls(parts, block) ?? this.#countBits(parts, block))
      : undefined;
    if (counted !== undefined) return counted;
    const first = numbersOf(parts[0], block);
    if (first !== undefined && parts.length === 1) return countInRange(first, from, to);
    if (first !== undefined && parts.length === 2) {
      const second = numbersOf(parts[1], block);
      if (second !== undefined) return countBoth(first, second, from, to);
    }
    return this.select(block, from, to);
  }

  /**
   * Counts without decoding, if the block can test all parts itself. If the count is not 0, `#bits`
   * has the rows.
   */
  #countBits(parts: readonly Condition[], block: ScanBlock): number | undefined {
    if (block.test === undefined || parts.some((part) => rangeOf(part) === undefined))
      return undefined;
    const words = (block.rows + 31) >> 5;
    if (this.#bits.length < words) {
      this.#bits = new Int32Array(Math.max(128, words));
      this.#moreBits = new Int32Array(this.#bits.length);
    }
    let count: number | undefined;
    for (const part of parts) {
      const range = rangeOf(part);
      if (range === undefined) return undefined;
      const bits = count === undefined ? this.#bits : this.#moreBits;
      if (!block.test(range.index, range, bits)) return undefined;
      if (count !== undefined) for (let i = 0; i < words; i++) this.#bits[i]! &= bits[i]!;
      count = countBits(this.#bits, words);
      if (count === 0) return 0;
    }
    return count;
  }

  /**
   * The conjuncts that must be tested per row, because statistics do not show that all rows pass.
   */
  #undecidedParts(block: ScanBlock): Condition[] {
    const condition = this.#condition;
    const isList = this.#lists.of(condition) !== undefined;
    const parts = condition.kind === 'and' && !isList ? condition.parts : [condition];
    return parts.filter((part) => judgeBlock(part, block) !== 'all');
  }

  #reserve(rows: number): void {
    if (this.#selection.length >= rows) return;
    this.#selection = new Uint32Array(Math.max(rows, 4096));
    this.#masks = [];
  }

  #selectAll(from: number, to: number): number {
    for (let i = from; i < to; i++) this.#selection[i - from] = i;
    return to - from;
  }

  #selectPart(part: Condition, block: ScanBlock, from: number, to: number): number {
    const numbers = numbersOf(part, block);
    if (numbers !== undefined) return selectInRange(numbers, from, to, this.#selection);
    this.#evaluate(part, block, { from, to, depth: 0 });
    return selectMask(this.#mask(0), from, to, this.#selection);
  }

  /** Keeps those of the first `count` selected rows that also pass `part`. */
  #narrow(part: Condition, block: ScanBlock, range: MaskRange, count: number): number {
    const selection = this.#selection;
    const numbers = numbersOf(part, block);
    if (numbers !== undefined) return narrowToRange(numbers, selection, count);
    this.#evaluate(part, block, range);
    const mask = this.#mask(0);
    let kept = 0;
    for (let i = 0; i < count; i++) {
      const row = selection[i]!;
      selection[kept] = row;
      kept += mask[row]!;
    }
    return kept;
  }

  #mask(depth: number): Uint8Array {
    return (this.#masks[depth] ??= new Uint8Array(this.#selection.length));
  }

  /** Leaves the result in the mask of `depth`. */
  #evaluate(condition: Condition, block: ScanBlock, range: MaskRange): void {
    const { from, to, depth } = range;
    const mask = this.#mask(depth);
    if (condition.kind === 'constant') {
      mask.fill(condition.value ? 1 : 0, from, to);
    } else if (condition.kind === 'test') {
      const { operand, test } = condition;
      if (operand.source !== 'column') return;
      const isWanted = textTest(test);
      if (isWanted !== undefined && block.mark?.(operand.index, isWanted, mask) === true) return;
      maskTest(test, block.column(operand.index), { mask, from, to });
    } else if (condition.kind !== 'table') {
      const list = this.#lists.of(condition);
      const vector = list === undefined ? undefined : block.column(list.index);
      if (list === undefined || vector?.kind !== 'f64')
        this.#evaluateParts(condition.kind, condition.parts, block, range);
      else if (list.numbers instanceof RangeList) list.numbers.mark(vector.data, mask, from, to);
      else maskListed(vector.data, list.numbers, condition.kind === 'or', { mask, from, to });
    }
  }

  #evaluateParts(
    kind: 'and' | 'or',
    parts: readonly Condition[],
    block: ScanBlock,
    range: MaskRange,
  ): void {
    const { from, to, depth } = range;
    const mask = this.#mask(depth);
    const other = this.#mask(depth + 1);
    let isFirst = true;
    for (const part of parts) {
      this.#evaluate(part, block, isFirst ? range : { from, to, depth: depth + 1 });
      if (!isFirst) {
        if (kind === 'and') for (let i = from; i < to; i++) mask[i]! &= other[i]!;
        else for (let i = from; i < to; i++) mask[i]! |= other[i]!;
      }
      isFirst = false;
    }
  }
}

/** The count from block statistics, if the only test is whether a column is NULL. */
function countNulls([part, ...others]: readonly Condition[], block: ScanBlock): number | undefined {
  if (part?.kind !== 'test' || part.test.kind !== 'null' || others.length > 0) return undefined;
  if (part.operand.source !== 'column') return undefined;
  const stats = block.stats(part.operand.index);
  if (stats === undefined) return undefined;
  return part.test.negated ? block.rows - stats.nullCount : stats.nullCount;
}

/** The column and bounds of a range test that is not negated; otherwise undefined. */
function rangeOf(
  part: Condition | undefined,
): (ValueRange & { readonly index: number }) | undefined {
  if (part?.kind !== 'test' || part.operand.source !== 'column') return undefined;
  const { test } = part;
  if (test.kind !== 'range' || test.negated) return undefined;
  return { index: part.operand.index, low: asBound(test.low), high: asBound(test.high) };
}

/** The values and bounds of a range test on an f64 vector; otherwise undefined. */
function numbersOf(part: Condition | undefined, block: ScanBlock): NumberRange | undefined {
  const range = rangeOf(part);
  if (range === undefined) return undefined;
  const vector = block.column(range.index);
  return vector.kind === 'f64'
    ? { data: vector.data, low: range.low, high: range.high }
    : undefined;
}

interface MaskRange {
  readonly from: number;
  readonly to: number;
  readonly depth: number;
}

interface MaskRows {
  readonly mask: Uint8Array;
  readonly from: number;
  readonly to: number;
}

function selectMask(mask: Uint8Array, from: number, to: number, selection: Uint32Array): number {
  let count = 0;
  for (let i = from; i < to; i++) {
    selection[count] = i;
    count += mask[i]!;
  }
  return count;
}

function maskTest(test: Test, vector: Vector, rows: MaskRows): void {
  const { mask, from, to } = rows;
  switch (test.kind) {
    case 'range':
      if (vector.kind === 'f64') {
        const low = asBound(test.low);
        const high = asBound(test.high);
        if (test.negated) maskOutside(vector.data, low, high, rows);
        else maskNumbers(vector.data, low, high, rows);
      } else if (vector.kind === 'i64') maskWide(test, vector.data, vector.unsigned, rows);
      else mask.fill(0, from, to);
      return;
    case 'null': {
      const wanted = test.negated ? 0 : 1;
      for (let i = from; i < to; i++) mask[i] = isNull(vector, i) ? wanted : 1 - wanted;
      return;
    }
    case 'text':
    case 'like':
      if (vector.kind === 'str') maskStrings(textTest(test)!, vector, rows);
      else mask.fill(0, from, to);
      return;
    case 'names':
      mask.fill(0, from, to);
  }
}

// `+(a >= b)` compiles to a flag, not to a branch: five times as fast where the outcome is not predictable.
function maskNumbers(data: Float64Array, low: number, high: number, rows: MaskRows): void {
  const { mask, from, to } = rows;
  if (high === Infinity) {
    for (let i = from; i < to; i++) mask[i] = +(data[i]! >= low);
  } else if (low === -Infinity) {
    for (let i = from; i < to; i++) mask[i] = +(data[i]! <= high);
  } else {
    for (let i = from; i < to; i++) {
      const value = data[i]!;
      mask[i] = +(value >= low) & +(value <= high);
    }
  }
}

function maskOutside(data: Float64Array, low: number, high: number, rows: MaskRows): void {
  const { mask, from, to } = rows;
  for (let i = from; i < to; i++) {
    const value = data[i]!;
    mask[i] = +(value < low) | +(value > high);
  }
}

/** Marks the numbers that are in the set or, without `isWanted`, not in it. NULL never passes. */
function maskListed(
  data: Float64Array,
  numbers: ReadonlySet<number>,
  isWanted: boolean,
  { mask, from, to }: MaskRows,
): void {
  for (let i = from; i < to; i++) {
    const value = data[i]!;
    mask[i] = value === value && numbers.has(value) === isWanted ? 1 : 0;
  }
}

function maskWide(
  test: Extract<Test, { kind: 'range' }>,
  data: BigInt64Array,
  unsigned: boolean,
  rows: MaskRows,
): void {
  for (let i = rows.from; i < rows.to; i++) {
    const value = wideValue(data[i]!, unsigned);
    const passes = value === value && (value >= test.low && value <= test.high) !== test.negated;
    rows.mask[i] = passes ? 1 : 0;
  }
}

/** The string predicate of a test; undefined if it is not a string test. */
function textTest(test: Test): TextTest | undefined {
  if (test.kind === 'text') {
    const { bytes: wanted, negated } = test;
    return (bytes, from, to) => equalsText(wanted, bytes, from, to) !== negated;
  }
  if (test.kind !== 'like') return undefined;
  const { pattern, characters, isExact } = test;
  return (bytes, from, to) => matchesLike(pattern, { bytes, from, to }, characters, isExact);
}

function maskStrings(isWanted: TextTest, vector: StrVector, rows: MaskRows): void {
  const { bytes, offsets } = vector;
  for (let i = rows.from; i < rows.to; i++) {
    const passes = !isNullString(vector, i) && isWanted(bytes, offsets[i]!, offsets[i + 1]!);
    rows.mask[i] = passes ? 1 : 0;
  }
}

function equalsText(wanted: Uint8Array, bytes: Uint8Array, from: number, to: number): boolean {
  if (to - from !== wanted.length) return false;
  for (let i = 0; i < wanted.length; i++) if (bytes[from + i] !== wanted[i]) return false;
  return true;
}
