/**
 * Concatenates the rows of many small tables of a memtable, so that their columns are gathered in
 * one pass.
 */
import type { DuplicatePolicy } from '../cursor/duplicates.ts';
import type { TimeRange } from '../manifest/manifest.ts';
import type { MemTable } from './memtable.ts';
import { RunList, type RunRange } from './run-list.ts';

/** A batch is full at this many rows, so that one more small table still fits in a vector. */
const FULL_ROWS = 2048;

/** The caller adds tables one by one, reads the batch, and clears it for reuse. */
export class TableBatch {
  /**
   * For each table: the key passed to `add`, its first row in the batch, and its first and last
   * time.
   */
  readonly keys: number[] = [];
  readonly begins: number[] = [];
  readonly tsFirst: number[] = [];
  readonly tsLast: number[] = [];
  rows = 0;
  readonly #memtable: MemTable;
  readonly #duplicates: DuplicatePolicy;
  readonly #shortRows: number;
  readonly #list = new RunList(64);
  /** Where the last table begins in the list. */
  #lastBegin = 0;

  /**
   * A table with `shortRows` rows or more is not added. `shortRows` must be at most `FULL_ROWS`.
   */
  constructor(memtable: MemTable, duplicates: DuplicatePolicy, shortRows: number) {
    this.#memtable = memtable;
    this.#duplicates = duplicates;
    this.#shortRows = shortRows;
  }

  get isFull(): boolean {
    return this.rows >= FULL_ROWS;
  }

  /** All rows of the batch, which must not be empty. */
  get range(): RunRange {
    const { group, from, to, count } = this.#list;
    const runLast = count - 1;
    return { group, from, to, runBegin: 0, rowBegin: from[0]!, runLast, rowEnd: to[runLast]! };
  }

  /**
   * Adds a table's rows in a time range. Returns 'unfit', and adds nothing, if there are
   * `shortRows` or more, or duplicates that must be merged.
   */
  add(tid: number, range: TimeRange, key: number): 'added' | 'empty' | 'unfit' {
    const list = this.#list;
    const first = list.count;
    const rows = this.#memtable.appendRuns(list, tid, range, this.#duplicates, this.#shortRows);
    if (rows === 0) return 'empty';
    if (rows >= this.#shortRows) {
      list.count = first;
      return 'unfit';
    }
    const { pool } = this.#memtable;
    const last = list.count - 1;
    this.keys.push(key);
    this.begins.push(this.rows);
    this.tsFirst.push(pool.ts(list.group[first]!, list.from[first]!));
    this.tsLast.push(pool.ts(list.group[last]!, list.to[last]! - 1));
    this.rows += rows;
    this.#lastBegin = first;
    return 'added';
  }

  /** Removes the table that was just added. */
  removeLast(): void {
    this.keys.pop();
    this.tsFirst.pop();
    this.tsLast.pop();
    this.rows = this.begins.pop()!;
    this.#list.count = this.#lastBegin;
  }

  /** The row after the last one of the i-th table. */
  end(i: number): number {
    return i + 1 < this.begins.length ? this.begins[i + 1]! : this.rows;
  }

  clear(): void {
    this.keys.length = this.begins.length = this.tsFirst.length = this.tsLast.length = 0;
    this.rows = this.#list.count = 0;
  }
}
