/**
 * Reads submit groups table by table, in write order. Unlike a memtable, it neither sorts rows nor
 * resolves duplicates.
 */
import { MAX_BATCH_ROWS, type SubmitGroup, type Vector } from '@tdnode/common';
import { ColumnScratch } from '../codec/column-scratch.ts';
import type { CursorSpec } from '../cursor/scan.ts';
import { gatherColumn, gatherTs, type GatherColumn } from './gather.ts';
import { GroupPool } from './group-pool.ts';
import { grownInt32 } from './grow.ts';
import type { RunRange } from './run-list.ts';

/** Ends a table's list of runs. */
export const NO_RUN = -1;
/**
 * The initial length of the arrays. V8 keeps arrays this small on its heap, which is far cheaper
 * than buffers. That matters because a write may have hundreds of schemas.
 */
const FIRST_RUNS = 16;

/**
 * Rows of one table that ascend in time. The block and its vectors are valid until the cursor's
 * next step.
 */
export interface WrittenBlock {
  readonly rows: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  ts(): Float64Array;
  column(i: number): Vector;
  stats(i: number): undefined;
}

/** Reads one table at a time. */
export interface WrittenCursor {
  /** Starts reading a table, given by its position in `uids`. */
  open(table: number): void;
  next(): WrittenBlock | undefined;
  close(): void;
}

/**
 * Indexes submit groups by table. A run is one table's rows in one group, and the runs of each
 * table form a linked list.
 */
export class WrittenRows {
  /** The tables, in order of first appearance. */
  readonly uids: number[] = [];
  readonly pool = new GroupPool();
  readonly firstRun: number[] = [];
  /** The number of rows. */
  count = 0;
  group = new Int32Array(FIRST_RUNS);
  from = new Int32Array(FIRST_RUNS);
  to = new Int32Array(FIRST_RUNS);
  nextRun = new Int32Array(FIRST_RUNS);
  readonly #lastRun: number[] = [];
  readonly #tables = new Map<number, number>();
  #runs = 0;

  /** Appends a group. Its buffer is kept, not copied. */
  add(group: SubmitGroup): void {
    const id = this.pool.add(group);
    const { uids, rowFrom } = group;
    this.#reserve(this.#runs + uids.length);
    this.count += rowFrom[uids.length]!;
    for (let i = 0; i < uids.length; i++) {
      const run = this.#runs++;
      this.group[run] = id;
      this.from[run] = rowFrom[i]!;
      this.to[run] = rowFrom[i + 1]!;
      this.nextRun[run] = NO_RUN;
      const table = this.#tables.get(uids[i]!);
      if (table === undefined) {
        this.#tables.set(uids[i]!, this.uids.push(uids[i]!) - 1);
        this.firstRun.push(run);
        this.#lastRun.push(run);
      } else {
        this.nextRun[this.#lastRun[table]!] = run;
        this.#lastRun[table] = run;
      }
    }
  }

  /** A cursor over these columns, to be made after the last `add`. A column that a group lacks is NULL there. */
  cursor({ colIds, types }: Pick<CursorSpec, 'colIds' | 'types'>): WrittenCursor {
    const columns = colIds.map((id, i) => ({ type: types[i]!, indexOf: this.pool.locate(id) }));
    return new Cursor(this, columns);
  }

  #reserve(runs: number): void {
    if (runs <= this.group.length) return;
    this.group = grownInt32(this.group, runs);
    this.from = grownInt32(this.from, runs);
    this.to = grownInt32(this.to, runs);
    this.nextRun = grownInt32(this.nextRun, runs);
  }
}

/** Also serves as the current block and as its run range, to avoid allocations. */
class Cursor implements WrittenCursor, WrittenBlock, RunRange {
  rows = 0;
  tsFirst = 0;
  tsLast = 0;
  group = new Int32Array(16);
  from = new Int32Array(16);
  to = new Int32Array(16);
  readonly runBegin = 0;
  rowBegin = 0;
  runLast = 0;
  rowEnd = 0;
  readonly #source: WrittenRows;
  readonly #columns: readonly GatherColumn[];
  readonly #scratch: readonly ColumnScratch[];
  readonly #vectors: (Vector | undefined)[];
  #times: Float64Array | undefined;
  #run = NO_RUN;
  /** The number of rows of `#run` that earlier blocks have returned. */
  #taken = 0;

  constructor(source: WrittenRows, columns: readonly GatherColumn[]) {
    this.#source = source;
    this.#columns = columns;
    this.#scratch = Array.from({ length: columns.length + 1 }, () =>
      ColumnScratch.forRows(source.count),
    );
    this.#vectors = columns.map(() => undefined);
  }

  open(table: number): void {
    this.#run = this.#source.firstRun[table]!;
    this.#taken = 0;
  }

  next(): WrittenBlock | undefined {
    const { pool, group, from, to, nextRun } = this.#source;
    if (this.#run === NO_RUN) return undefined;
    this.rows = 0;
    this.runLast = -1;
    this.#times = undefined;
    this.#vectors.fill(undefined);
    while (this.#run !== NO_RUN && this.rows < MAX_BATCH_ROWS) {
      const run = this.#run;
      const first = from[run]! + this.#taken;
      const time = pool.ts(group[run]!, first);
      if (this.rows === 0) this.tsFirst = time;
      else if (time <= this.tsLast) break;
      const end = Math.min(to[run]!, first + MAX_BATCH_ROWS - this.rows);
      this.#append(group[run]!, first, end);
      this.tsLast = pool.ts(group[run]!, end - 1);
      this.#taken = end < to[run]! ? end - from[run]! : 0;
      if (end === to[run]!) this.#run = nextRun[run]!;
    }
    return this;
  }

  #append(group: number, from: number, to: number): void {
    const at = ++this.runLast;
    if (at === this.group.length) {
      this.group = grownInt32(this.group, at + 1);
      this.from = grownInt32(this.from, at + 1);
      this.to = grownInt32(this.to, at + 1);
    }
    this.group[at] = group;
    this.from[at] = from;
    this.to[at] = this.rowEnd = to;
    if (at === 0) this.rowBegin = from;
    this.rows += to - from;
  }

  ts(): Float64Array {
    const scratch = this.#scratch[this.#columns.length]!;
    return (this.#times ??= gatherTs(this.#source.pool, this, scratch.f64(this.rows)));
  }

  column(i: number): Vector {
    const { pool } = this.#source;
    return (this.#vectors[i] ??= gatherColumn(
      pool,
      this,
      this.#columns[i]!,
      this.rows,
      this.#scratch[i]!,
    ));
  }

  stats(): undefined {
    return undefined;
  }

  close(): void {
    this.#run = NO_RUN;
  }
}
