import {
  MAX_BATCH_ROWS,
  BATCH_BYTES,
  batchBytes,
  decodeBatch,
  encodeBatch,
  isNullString,
  type Batch,
  type Claim,
  type ScratchFile,
  type SqlType,
  type StrVector,
  type Vector,
} from '@tdnode/common';
import { asNumbers } from '../../functions/ranges.ts';
import { hashBytes, viewOf } from '../../functions/hashing/byte-words.ts';
import { concatRuns, takeBatch } from '../../operators/vectors.ts';
import { MIN_SPILL_BYTES, SHARE_OF_PARTITIONED_STATES } from '../../tuning/thresholds.ts';
import type { RunningHost } from '../host/plan-host.ts';

const PARTITION_BITS = 5;
export const PARTITIONS = 2 ** PARTITION_BITS;

type Host = Pick<RunningHost, 'memory' | 'newFile' | 'isDue' | 'pause'>;

/** A batch whose rows are arranged by partition: p has the rows `[starts[p], starts[p + 1])`. */
interface Arranged {
  readonly batch: Batch;
  readonly starts: Int32Array;
  readonly rowBytes: number;
}

/** Rows `[from, to)` of a batch. */
interface Piece {
  readonly batch: Batch;
  readonly from: number;
  readonly to: number;
}

/** Where a batch lies in the file. */
interface Location {
  readonly position: number;
  readonly length: number;
}

/**
 * Divides an aggregate's partial states by the hashes of their keys, so that each partition can be
 * merged alone, in a table that fits the memory and the processor's cache. The states of a partition
 * keep their order. They go to disk when they outgrow their share of the memory.
 */
export class StatePartitions {
  readonly #types: readonly SqlType[];
  readonly #keyCount: number;
  readonly #depth: number;
  readonly #host: Host;
  readonly #claim: Claim;
  #held: Arranged[] = [];
  #file: ScratchFile | undefined;
  /** By partition. */
  readonly #spilled: Location[][] = Array.from({ length: PARTITIONS }, () => []);

  /** The first `keyCount` columns identify a slot. `depth` counts the divisions before this one. */
  constructor(types: readonly SqlType[], keyCount: number, depth: number, host: Host) {
    this.#types = types;
    this.#keyCount = keyCount;
    this.#depth = depth;
    this.#host = host;
    this.#claim = host.memory.claim();
  }

  /** Copies the states. */
  async add(states: Batch): Promise<void> {
    if (states.rows === 0) return;
    if (this.#host.isDue()) await this.#host.pause();
    const starts = new Int32Array(PARTITIONS + 1);
    const batch = takeBatch(states, arrangeByHash(this.#hashesOf(states), this.#depth, starts));
    const size = batchBytes(batch);
    this.#held.push({ batch, starts, rowBytes: size / batch.rows });
    const bytes = this.#claim.bytes + size + starts.byteLength;
    if (bytes <= this.#maxBytes && this.#claim.trySet(bytes)) return;
    // Without a disk, the states stay in memory for as long as the query may have it.
    if (this.#host.newFile === undefined) this.#claim.set(bytes);
    else await this.#spill(this.#host.newFile);
  }

  /**
   * Call this after the last `add`. If any states have spilled, the rest spill too, which leaves
   * all the memory to the merges of the partitions.
   */
  async seal(): Promise<void> {
    if (this.#file !== undefined) await this.#spill(this.#host.newFile!);
  }

  /** The states of one partition. */
  async *read(partition: number): AsyncGenerator<Batch> {
    for (const { position, length } of this.#spilled[partition]!) {
      const bytes = new Uint8Array(length);
      this.#file!.read(bytes, position);
      yield decodeBatch(bytes);
    }
    yield* this.#heldStates(partition);
  }

  /** Gives back the memory and the file. */
  close(): void {
    this.#file?.close();
    this.#file = undefined;
    this.#held = [];
    this.#claim.set(0);
  }

  get #maxBytes(): number {
    const { budgetBytes } = this.#host.memory;
    const bytes = budgetBytes * SHARE_OF_PARTITIONED_STATES.value;
    // The operator below cannot spill within a batch, which may need most of a small budget.
    return budgetBytes < MIN_SPILL_BYTES.value ? bytes / 2 : bytes;
  }

  async #spill(newFile: () => ScratchFile): Promise<void> {
    const file = (this.#file ??= newFile());
    for (let partition = 0; partition < PARTITIONS; partition++)
      for (const batch of this.#heldStates(partition)) {
        const bytes = encodeBatch(batch);
        this.#spilled[partition]!.push({ position: file.append(bytes), length: bytes.length });
        if (this.#host.isDue()) await this.#host.pause();
      }
    this.#held = [];
    this.#claim.set(0);
  }

  /** Joins the short pieces of a partition into batches of the usual size. */
  *#heldStates(partition: number): Generator<Batch> {
    let pieces: Piece[] = [];
    let rows = 0;
    let bytes = 0;
    for (const { batch, starts, rowBytes } of this.#held) {
      const from = starts[partition]!;
      const to = starts[partition + 1]!;
      if (from === to) continue;
      if (rows > 0 && (rows + to - from > MAX_BATCH_ROWS || bytes >= BATCH_BYTES)) {
        yield this.#joined(pieces, rows);
        pieces = [];
        rows = 0;
        bytes = 0;
      }
      pieces.push({ batch, from, to });
      rows += to - from;
      bytes += (to - from) * rowBytes;
    }
    if (rows > 0) yield this.#joined(pieces, rows);
  }

  #joined(pieces: readonly Piece[], rows: number): Batch {
    const columns = this.#types.map((type, at) =>
      concatRuns(
        pieces.map(({ batch, from, to }) => ({ vector: batch.columns[at]!, from, to })),
        type,
      ),
    );
    return { rows, columns };
  }

  #hashesOf({ rows, columns }: Batch): Int32Array {
    const hashes = new Int32Array(rows);
    for (const key of columns.slice(0, this.#keyCount))
      if (key.kind === 'str') mixStrings(key, hashes);
      else mixNumbers(key, hashes);
    return hashes;
  }
}

/** Mixes well into the high bits, which choose the partition. */
function mix(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0x297a2d39);
  return Math.imul(product ^ (product >>> 15), 0x7feb352d);
}

function mixStrings(vector: StrVector, hashes: Int32Array): void {
  const { offsets } = vector;
  const view = viewOf(vector.bytes);
  for (let row = 0; row < hashes.length; row++)
    if (!isNullString(vector, row))
      hashes[row] = mix(hashes[row]!, hashBytes(view, offsets[row]!, offsets[row + 1]!));
}

const double = new Float64Array(1);
const words = new Int32Array(double.buffer);

/** One batch may have a value as a double and another as a 64-bit integer, so both are hashed as doubles. */
function mixNumbers(vector: Vector, hashes: Int32Array): void {
  const data = asNumbers(vector, 0, hashes.length);
  for (let row = 0; row < hashes.length; row++) {
    const value = data[row]!;
    if (value !== value) continue;
    double[0] = value + 0; // normalize -0
    hashes[row] = mix(mix(hashes[row]!, words[1]!), words[0]!);
  }
}

/** Returns the rows in the order of their partitions, and fills `starts`. It overwrites the hashes. */
function arrangeByHash(hashes: Int32Array, depth: number, starts: Int32Array): Int32Array {
  const shift = 32 - PARTITION_BITS * (depth + 1);
  const partitions = hashes;
  for (let row = 0; row < hashes.length; row++) {
    partitions[row] = (hashes[row]! >>> shift) & (PARTITIONS - 1);
    starts[partitions[row]! + 1]!++;
  }
  for (let partition = 0; partition < PARTITIONS; partition++)
    starts[partition + 1]! += starts[partition]!;
  const next = starts.slice();
  const order = new Int32Array(hashes.length);
  for (let row = 0; row < order.length; row++) order[next[partitions[row]!]!++] = row;
  return order;
}
