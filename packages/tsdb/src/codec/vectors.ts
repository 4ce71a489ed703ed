/**
 * Compresses the columns of a batch with the encodings of segment files, for rows that are stored
 * elsewhere. Each column is `u32` its bytes, `u32` its NULLs, and then the encoded column.
 */
import { isStoredNanoseconds, type Batch, type SqlType, type Vector } from '@tdnode/common';
import { AlignedBytes } from './aligned-bytes.ts';
import { decodeColumn } from './column-decoder.ts';
import { ColumnEncoder } from './column-encoder.ts';
import { ColumnScratch } from './column-scratch.ts';

const HEADER_BYTES = 8;
const INITIAL_BYTES = 1024;

/** Reuses its memory, so one per thread is enough. */
export class VectorCodec {
  readonly #encoder = new ColumnEncoder();
  readonly #scratch = new ColumnScratch();

  /**
   * The batch has from one to `MAX_BATCH_ROWS` rows. With `runs`, the row counts of its tables, it is
   * encoded like a block whose first column has the stored times.
   */
  encode({ rows, columns }: Batch, types: readonly SqlType[], runs?: Uint16Array): Uint8Array {
    const out = new AlignedBytes(INITIAL_BYTES);
    const sharedRuns = runs?.length === 1 ? undefined : runs;
    for (const [i, vector] of columns.entries()) {
      const headerAt = out.size;
      out.reserve(HEADER_BYTES);
      out.size += HEADER_BYTES;
      const isTime = runs !== undefined && i === 0 && vector.kind === 'f64';
      const mayUseTicks = isTime && isStoredNanoseconds(vector.data[0]!);
      const job = { type: types[i]!, rows, comp: 2, runs: sharedRuns, mayUseTicks } as const;
      this.#encoder.encode(out, vector, job);
      out.words[headerAt >> 2] = out.size - headerAt;
      out.words[(headerAt >> 2) + 1] = this.#encoder.measured.nullCount;
    }
    return out.bytes.subarray(0, out.size);
  }

  /** Yields the columns, each valid until the next. The caller has verified the bytes. */
  *decode(
    bytes: Uint8Array,
    rows: number,
    types: readonly SqlType[],
    runs?: Uint16Array,
  ): Generator<Vector> {
    const source = new AlignedBytes(bytes.length);
    source.bytes.set(bytes);
    let at = 0;
    for (const type of types) {
      const shape = { type, rows, runs, nullCount: source.words[(at >> 2) + 1]! };
      yield decodeColumn(source, at + HEADER_BYTES, shape, this.#scratch);
      at += source.words[at >> 2]!;
    }
  }
}
