import { f64Vector, type SqlType, type Vector } from '@tdnode/common';
import { AlignedBytes } from '../codec/aligned-bytes.ts';
import { ColumnEncoder } from '../codec/column-encoder.ts';
import { ColumnScratch } from '../codec/column-scratch.ts';
import type { LoadingReader } from '../prefetch/loading-reader.ts';
import type { BlockSelection } from '../replaced/needed-values.ts';
import { markedRows, pickValues } from '../replaced/pick-values.ts';
import { columnKinds } from '../segment/layouts.ts';
import { hasSorted, timesType } from '../segment/segment-format.ts';
import { MAX_BLOCK_ROWS, type Compression } from '../segment/segment-types.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import { runsOfBlock } from '../segment/table-runs.ts';

/** The rows of a selection, and for a shared block how many each table has. */
interface PickedRows {
  readonly rows: Uint16Array;
  readonly runs: Uint16Array | undefined;
}

/**
 * Weighs parts of blocks, by encoding them as a rewrite would. Counting rows would not do: in one
 * block, a row with a long text may take a thousand times as much as a repeated number.
 */
export class BlockScale {
  readonly #comp: Compression;
  readonly #encoder = new ColumnEncoder();
  readonly #out = new AlignedBytes(1024);
  readonly #decoded = new ColumnScratch();
  readonly #picked = new ColumnScratch();
  readonly #rows = new Uint16Array(MAX_BLOCK_ROWS);
  readonly #allRows = Uint16Array.from({ length: MAX_BLOCK_ROWS }, (_, row) => row);

  constructor(comp: Compression) {
    this.#comp = comp;
  }

  /** Returns the share of a block's bytes that would be left with only the selected values. Throws CorruptionError. */
  *shareOf(
    reader: LoadingReader,
    block: StoredBlock,
    selection: BlockSelection,
  ): Generator<void, number> {
    const rows = markedRows(selection.rows, { begin: 0, end: block.rows }, this.#rows);
    if (rows.length === 0) return 0;
    if (rows.length === block.rows && selection.nulled.length === 0) return 1;
    yield* reader.load(block);
    const all = pickedOf(block, this.#allRows.subarray(0, block.rows));
    const some = pickedOf(block, rows);
    // The stored size is no measure for the part, since `comp` or the encoder may have changed.
    const ratioOf = (vector: Vector, type: SqlType, nulled?: Uint8Array): number => {
      const part = this.#encodedBytes(
        block,
        pickValues(vector, rows, nulled, this.#picked),
        type,
        some,
      );
      return Math.min(1, part / this.#encodedBytes(block, vector, type, all));
    };
    let share = 0;
    let timesShare = 1;
    for (const [column, { type }] of columnKinds(block.layout).entries()) {
      const vector = block.readColumn(column, this.#decoded);
      share += block.shareOf(column) * ratioOf(vector, type, selection.nulled[column]);
      timesShare -= block.shareOf(column);
      yield;
    }
    const times = f64Vector(block.readTs(this.#decoded), 0);
    return share + timesShare * ratioOf(times, timesType(block.tsFirst, block.tsLast));
  }

  #encodedBytes(
    block: StoredBlock,
    vector: Vector,
    type: SqlType,
    { rows, runs }: PickedRows,
  ): number {
    const mayUseSorted = hasSorted(block.page.context.format);
    const job = { type, rows: rows.length, comp: this.#comp, runs, mayUseSorted };
    this.#out.size = 0;
    this.#encoder.encode(this.#out, vector, job);
    return this.#out.size;
  }
}

function pickedOf(block: StoredBlock, rows: Uint16Array): PickedRows {
  const lengths: number[] = [];
  let at = 0;
  for (const run of runsOfBlock(block)) {
    const first = at;
    while (at < rows.length && rows[at]! < run.begin + run.rows) at++;
    if (at > first) lengths.push(at - first);
  }
  return { rows, runs: lengths.length > 1 ? Uint16Array.from(lengths) : undefined };
}
