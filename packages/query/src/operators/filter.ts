import { MAX_BATCH_ROWS, assert, type CodedColumn, type Vector } from '@tdnode/common';
import type { Condition, Test } from '@tdnode/contracts';
import { markCodes, wordsOf, type RowBits } from '@tdnode/kernels';
import { asBound } from '../functions/cells.ts';
import type { ScanBlock } from '../scan.ts';
import { shortDictionaryOf } from './codes.ts';
import { judgeBlock } from './judge-block.ts';
import { RangeList } from './range-list.ts';
import {
  clearRows,
  countRows,
  fillRows,
  hasRows,
  intersectRows,
  listRows,
  uniteRows,
} from './row-bits.ts';
import { TestLists } from './test-lists.ts';
import { markListed, markTest } from './vector-tests.ts';

type Junction = Extract<Condition, { kind: 'and' | 'or' }>;

/** The values of a dictionary that pass a test. */
interface PassingValues {
  readonly values: Vector;
  readonly size: number;
  readonly bits: Int32Array;
  readonly count: number;
}

const NO_ROWS = new Uint32Array(0);

/**
 * Filters the rows of blocks by one condition on columns. Each test gives one bit per row, `and` and
 * `or` combine those, and the result is counted or listed as the selection: the ascending numbers of
 * the rows that pass.
 *
 * A column is not read if statistics show that the whole block passes its conjunct, or if no rows
 * remain. A range is tested on the encoded numbers if the block can do that, and a string on the
 * values of its dictionary.
 */
export class RowFilter {
  readonly #condition: Condition;
  readonly #lists: TestLists;
  #selection: Uint32Array = NO_ROWS;
  /** The bits of the rows, for each level of the condition. They are reused from block to block. */
  readonly #bits: Int32Array[] = [];
  /** For each test of strings, its result for the latest dictionary. */
  #passing: Map<Test, PassingValues> | undefined;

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
    const rows = this.#rowsAt(0, block, from, to);
    this.#markAll(this.#undecidedParts(block), block, rows, 0);
    if (this.#selection.length < block.rows)
      this.#selection = new Uint32Array(Math.max(block.rows, 2 * this.#selection.length));
    return listRows(rows, this.#selection);
  }

  /** Counts the rows of `[from, to)` that pass. */
  count(block: ScanBlock, from: number, to: number): number {
    const parts = this.#undecidedParts(block);
    const counted = to - from === block.rows ? countNulls(parts, block) : undefined;
    if (counted !== undefined) return counted;
    const rows = this.#rowsAt(0, block, from, to);
    this.#markAll(parts, block, rows, 0);
    return countRows(rows);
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

  #rowsAt(depth: number, block: ScanBlock, from: number, to: number): RowBits {
    let bits = this.#bits[depth];
    if (bits === undefined || bits.length < wordsOf(block.rows)) {
      bits = new Int32Array(wordsOf(Math.max(block.rows, MAX_BATCH_ROWS)));
      this.#bits[depth] = bits;
    }
    return { bits, from, to };
  }

  /** Marks the rows that pass. It may overwrite the bits of all levels below `depth`. */
  #mark(condition: Condition, block: ScanBlock, rows: RowBits, depth: number): void {
    switch (condition.kind) {
      case 'constant':
        return condition.value ? fillRows(rows) : clearRows(rows);
      case 'table':
        return assert(false, 'the conditions on a table are decided before its rows are read');
      case 'test':
        assert(condition.operand.source === 'column', 'a test of rows is on a column');
        return this.#markTest(condition.test, condition.operand.index, block, rows);
      case 'and':
        if (this.#markListed(condition, block, rows)) return;
        return this.#markAll(condition.parts, block, rows, depth);
      case 'or':
        if (this.#markListed(condition, block, rows)) return;
        return this.#markAny(condition.parts, block, rows, depth);
    }
  }

  #markAll(parts: readonly Condition[], block: ScanBlock, rows: RowBits, depth: number): void {
    if (parts.length === 0) return fillRows(rows);
    this.#mark(parts[0]!, block, rows, depth);
    for (let i = 1; i < parts.length && hasRows(rows); i++) {
      const other = this.#rowsAt(depth + 1, block, rows.from, rows.to);
      this.#mark(parts[i]!, block, other, depth + 1);
      intersectRows(rows, other.bits);
    }
  }

  #markAny(parts: readonly Condition[], block: ScanBlock, rows: RowBits, depth: number): void {
    const other = this.#rowsAt(depth + 1, block, rows.from, rows.to);
    clearRows(rows);
    for (const part of parts) {
      this.#mark(part, block, other, depth + 1);
      uniteRows(rows, other.bits);
    }
  }

  /**
   * The fast path for an `and` or `or` that compares one column of doubles with a list. For any
   * other junction, it returns false and marks nothing.
   */
  #markListed(junction: Junction, block: ScanBlock, rows: RowBits): boolean {
    const list = this.#lists.of(junction);
    const vector = list && block.column(list.index);
    if (list === undefined || vector?.kind !== 'f64') return false;
    if (list.numbers instanceof RangeList) list.numbers.mark(vector.data, rows);
    else markListed(vector.data, list.numbers, junction.kind === 'or', rows);
    return true;
  }

  #markTest(test: Test, index: number, block: ScanBlock, rows: RowBits): void {
    if (test.kind === 'range' && !test.negated) {
      const range = { low: asBound(test.low), high: asBound(test.high) };
      if (block.test?.(index, range, rows.bits) === true) return;
    }
    const isOfStrings = test.kind === 'text' || test.kind === 'like';
    const coded = isOfStrings ? shortDictionaryOf(block, index) : undefined;
    if (coded === undefined) return markTest(test, block.column(index), rows);
    const { bits, count } = this.#passingValues(test, coded);
    if (count === 0) clearRows(rows);
    else markCodes(coded.codes, bits, coded.size, rows);
  }

  #passingValues(test: Test, { values, size }: CodedColumn): PassingValues {
    const latest = (this.#passing ??= new Map<Test, PassingValues>());
    const known = latest.get(test);
    if (known?.values === values && known.size === size) return known;
    const isReusable = known !== undefined && known.bits.length >= wordsOf(size);
    const bits = isReusable ? known.bits : new Int32Array(wordsOf(size));
    const all = { bits, from: 0, to: size };
    markTest(test, values, all);
    const passing = { values, size, bits, count: countRows(all) };
    latest.set(test, passing);
    return passing;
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
