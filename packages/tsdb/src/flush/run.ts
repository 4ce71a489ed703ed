/**
 * Flushes a frozen memtable to segment files, partition by partition and in tid order. Adjacent
 * tables with few rows are gathered together in a batch. The generator yields after about a block's
 * worth of rows, so writes never wait long.
 *
 * A flush does not merge with existing files. Duplicates are resolved at read time.
 */
import type { Column, Vector } from '@tdnode/common';
import { valueColumns } from '../cursor/blocks.ts';
import type { DuplicatePolicy } from '../cursor/duplicates.ts';
import type { CursorSpec } from '../cursor/scan.ts';
import type { BlockScratch } from '../cursor/scratch.ts';
import type { GroupPool } from '../memtable/group-pool.ts';
import { batchPiece, memLane } from '../memtable/mem-lane.ts';
import type { MemoryPiece } from '../memtable/memory-piece.ts';
import type { MemTable } from '../memtable/memtable.ts';
import { TableBatch } from '../memtable/table-batch.ts';
import type { ColumnKind } from '../segment/layouts.ts';
import type { RowSource } from '../segment/segment-types.ts';
import type { SegmentOutput } from './output.ts';
import type { FlushStep } from './plan.ts';
import { blockRowsFor } from '../segment/segment-writer.ts';

/** The input and settings of a flush. */
export interface FlushInput {
  readonly memtable: MemTable;
  /** The last version whose rows are in the memtable. */
  readonly upTo: number;
  readonly steps: readonly FlushStep[];
  readonly columnsOf: (tid: number) => readonly Column[] | undefined;
  readonly duplicates: DuplicatePolicy;
  readonly scratch: BlockScratch;
}

/** Tables to examine, and rows to write, between yields. */
const STEP_TABLES = 4096;
const STEP_ROWS = 2048;

/** Writes one file per step. */
export function* runFlush(input: FlushInput, output: SegmentOutput): Generator<void, void> {
  for (const step of input.steps) {
    output.begin(step.partition, step.seq, input.memtable.pool.hasStrings);
    yield* new PartitionFlush(input, step, output).run();
    yield* output.endFile(input.upTo);
    yield;
  }
  yield* output.finish(input.upTo);
}

class PartitionFlush {
  readonly #input: FlushInput;
  readonly #step: FlushStep;
  readonly #output: SegmentOutput;
  readonly #batch: TableBatch;
  /** The columns of the tables in the batch. */
  #columns: readonly Column[] = [];
  #writtenRows = 0;

  constructor(input: FlushInput, step: FlushStep, output: SegmentOutput) {
    this.#input = input;
    this.#step = step;
    this.#output = output;
    this.#batch = new TableBatch(input.memtable, input.duplicates, output.sizes.shortRows);
  }

  /** The batch is empty at every yield, because drops and deletes may then change the memtable. */
  *run(): Generator<void, void> {
    const { memtable, columnsOf } = this.#input;
    for (let tid = 1; tid < memtable.tidEnd; tid++) {
      const columns = memtable.mayHave(tid, this.#step) ? columnsOf(tid) : undefined;
      if (columns !== undefined) {
        if (columns !== this.#columns) this.#writeBatch();
        this.#columns = columns;
        if (this.#batch.add(tid, this.#step, tid) === 'unfit') yield* this.#writeTable(tid);
      }
      if (this.#writtenRows + this.#batch.rows < STEP_ROWS && tid % STEP_TABLES !== 0) continue;
      this.#writeBatch();
      this.#writtenRows = 0;
      yield;
    }
    this.#writeBatch();
  }

  #writeBatch(): void {
    const batch = this.#batch;
    if (batch.rows === 0) return;
    const source = this.#sourceOf(batchPiece(this.#input.memtable.pool, batch, this.#spec()));
    this.#output.addTables(source, batch);
    this.#writtenRows += batch.rows;
    batch.clear();
  }

  *#writeTable(tid: number): Generator<void, void> {
    const { memtable, duplicates } = this.#input;
    this.#writeBatch();
    const size = {
      rows: blockRowsFor(this.#columns, this.#output.sizes.blockRows),
      keepsRuns: false,
    };
    const lane = memLane(memtable.pool, memtable.runs(tid, duplicates), this.#spec(), size);
    for (let piece = lane.next(); piece !== undefined; piece = lane.next()) {
      this.#output.addRows(tid, this.#sourceOf(piece), 0, piece.rows);
      yield;
    }
  }

  #spec(): CursorSpec {
    const { colIds, types } = valueColumns(this.#columns);
    return { colIds, types, from: this.#step.from, to: this.#step.to, descending: false };
  }

  /**
   * Gathers the columns that at least one row of the piece (a range of memtable rows) was written
   * with.
   */
  #sourceOf(piece: MemoryPiece): RowSource {
    const { memtable, scratch } = this.#input;
    const { pool } = memtable;
    const { kinds } = valueColumns(this.#columns);
    const layouts = layoutsOf(pool, piece);
    const vectorOf = ({ colId }: ColumnKind, i: number): Vector | undefined => {
      const located = pool.locate(colId);
      return layouts.some((id) => located[id]! >= 0) ? piece.column(i, scratch) : undefined;
    };
    return {
      schemaVersion: Math.max(...layouts.map((id) => pool.layout(id).schemaVersion)),
      columns: kinds,
      ts: piece.ts(scratch),
      vectors: kinds.map(vectorOf),
    };
  }
}

/** The ids of the column layouts of the submit groups that a piece's rows come from. */
function layoutsOf(pool: GroupPool, piece: MemoryPiece): number[] {
  const { group, runBegin, runLast } = piece.range;
  const found: number[] = [];
  let last = -1;
  for (let run = runBegin; run <= runLast; run++) {
    const id = pool.layoutId(group[run]!);
    if (id !== last && !found.includes(id)) found.push(id);
    last = id;
  }
  return found;
}
