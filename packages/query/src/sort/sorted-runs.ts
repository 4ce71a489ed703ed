import { MAX_BATCH_ROWS, decodeBatch, encodeBatch } from '@tdnode/common';
import type { Batch, ScratchFile } from '@tdnode/common';
import { mergeInOrder } from './merge-in-order.ts';
import type { HeldRows, RowShape } from './held-rows.ts';
import { RowOrder } from './row-order.ts';

/** The fan-in of a merge. */
const MERGED_RUNS = 48;

/** The approximate size of a batch on disk; smaller if memory is scarce. */
const MOST_BATCH_BYTES = 64 * 1024;

/** The location of a batch in the file. */
interface Piece {
  readonly position: number;
  readonly length: number;
}

/** The services that `SortedRuns` needs. */
export interface RunSurroundings {
  readonly newFile: () => ScratchFile;
  readonly pause: () => Promise<void>;
  /** The memory budget of a merge. */
  readonly memoryBytes: number;
}

/**
 * The external part of a sort: sorted runs on disk, and their merge. The fan-in is limited, so that
 * one batch per run needs little memory; more runs than that are merged in several passes.
 */
export class SortedRuns {
  readonly #shape: RowShape;
  readonly #order: RowOrder;
  readonly #surroundings: RunSurroundings;
  #file: ScratchFile | undefined;
  #runs: Piece[][] = [];
  /** Rows per batch on disk. */
  #size = 1;
  /** The size of the largest batch on disk, in bytes. */
  #longest = 0;

  constructor(shape: RowShape, surroundings: RunSurroundings) {
    this.#shape = shape;
    this.#order = new RowOrder(shape.keys);
    this.#surroundings = surroundings;
  }

  get isEmpty(): boolean {
    return this.#runs.length === 0;
  }

  /** The memory that the merge needs: one batch per run. */
  get mergeBytes(): number {
    return Math.min(MERGED_RUNS, this.#runs.length) * this.#longest;
  }

  /** Writes the buffer's first `maxRows` sorted rows to disk as a new run, and clears it. */
  async add(held: HeldRows, most: number): Promise<void> {
    if (held.rows === 0) return;
    const batchBytes = Math.min(MOST_BATCH_BYTES, this.#surroundings.memoryBytes / MERGED_RUNS);
    const size = Math.min(MAX_BATCH_ROWS, Math.ceil((batchBytes * held.rows) / held.bytes));
    this.#size = Math.max(this.#size, size);
    this.#file ??= this.#surroundings.newFile();
    this.#runs.push(await this.#write(held.sorted({ from: 0, to: most, size }), this.#file));
    held.clear();
  }

  /** All rows in order, in batches of `size`. Ties go to the earlier run. */
  async *merged(size: number): AsyncGenerator<Batch> {
    while (this.#runs.length > MERGED_RUNS) await this.#joinRuns();
    yield* this.#merge(this.#runs, size);
  }

  /** Releases the scratch file. */
  close(): void {
    this.#file?.close();
    this.#file = undefined;
    this.#runs = [];
  }

  /** One merge pass: combines groups of adjacent runs into a new file. */
  async #joinRuns(): Promise<void> {
    const file = this.#surroundings.newFile();
    const joined: Piece[][] = [];
    try {
      for (let from = 0; from < this.#runs.length; from += MERGED_RUNS) {
        const part = this.#runs.slice(from, from + MERGED_RUNS);
        joined.push(await this.#write(this.#merge(part, this.#size), file));
      }
    } catch (error) {
      file.close();
      throw error;
    }
    this.close();
    this.#file = file;
    this.#runs = joined;
  }

  async #write(run: AsyncIterable<Batch>, file: ScratchFile): Promise<Piece[]> {
    const pieces: Piece[] = [];
    for await (const batch of run) {
      const bytes = encodeBatch(batch);
      pieces.push({ position: file.append(bytes), length: bytes.length });
      this.#longest = Math.max(this.#longest, bytes.length);
    }
    return pieces;
  }

  #merge(runs: readonly (readonly Piece[])[], size: number): AsyncGenerator<Batch> {
    const file = this.#file!;
    const { types } = this.#shape;
    const { pause } = this.#surroundings;
    return mergeInOrder(
      runs.map((run) => read(run, file)),
      this.#order,
      { types, size, pause },
    );
  }
}

async function* read(run: readonly Piece[], file: ScratchFile): AsyncGenerator<Batch> {
  for (const { position, length } of run) {
    const bytes = new Uint8Array(length);
    file.read(bytes, position);
    yield decodeBatch(bytes);
  }
}
