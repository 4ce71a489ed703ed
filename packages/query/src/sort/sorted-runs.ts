import { MAX_BATCH_ROWS, decodeBatch, encodeBatch } from '@tdnode/common';
import type { Batch, ScratchFile } from '@tdnode/common';
import { mergeInOrder } from './merge-in-order.ts';
import type { SortBuffer, RowShape } from './sort-buffer.ts';
import { RowOrder } from './row-order.ts';
import { MAX_FAN_IN, MAX_SPILL_BATCH_BYTES } from '../tuning/thresholds.ts';

/** The location of a batch in the file. */
interface BatchLocation {
  readonly position: number;
  readonly length: number;
}

/** The services that `SortedRuns` needs. */
export interface SpillHost {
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
  readonly #host: SpillHost;
  #file: ScratchFile | undefined;
  #runs: BatchLocation[][] = [];
  /** Rows per batch on disk. */
  #size = 1;
  /** The size of the largest batch on disk, in bytes. */
  #longest = 0;

  constructor(shape: RowShape, host: SpillHost) {
    this.#shape = shape;
    this.#order = new RowOrder(shape.keys);
    this.#host = host;
  }

  get isEmpty(): boolean {
    return this.#runs.length === 0;
  }

  /** The memory that the merge needs: one batch per run. */
  get mergeBytes(): number {
    return Math.min(MAX_FAN_IN.value, this.#runs.length) * this.#longest;
  }

  /** Writes the buffer's first `maxRows` sorted rows to disk as a new run, and clears it. */
  async add(buffer: SortBuffer, maxRows: number): Promise<void> {
    if (buffer.rows === 0) return;
    const batchBytes = Math.min(
      MAX_SPILL_BATCH_BYTES.value,
      this.#host.memoryBytes / MAX_FAN_IN.value,
    );
    const size = Math.min(MAX_BATCH_ROWS, Math.ceil((batchBytes * buffer.rows) / buffer.bytes));
    this.#size = Math.max(this.#size, size);
    this.#file ??= this.#host.newFile();
    this.#runs.push(await this.#write(buffer.sorted(maxRows, size, this.#host.pause), this.#file));
    buffer.clear();
  }

  /** All rows in order, in batches of `size`. Ties go to the earlier run. */
  async *merged(size: number): AsyncGenerator<Batch> {
    while (this.#runs.length > MAX_FAN_IN.value) await this.#mergePass();
    yield* this.#merge(this.#runs, size);
  }

  /** Releases the scratch file. */
  close(): void {
    this.#file?.close();
    this.#file = undefined;
    this.#runs = [];
  }

  /** One merge pass: combines groups of adjacent runs into a new file. */
  async #mergePass(): Promise<void> {
    const file = this.#host.newFile();
    const joined: BatchLocation[][] = [];
    try {
      for (let from = 0; from < this.#runs.length; from += MAX_FAN_IN.value) {
        const part = this.#runs.slice(from, from + MAX_FAN_IN.value);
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

  async #write(run: AsyncIterable<Batch>, file: ScratchFile): Promise<BatchLocation[]> {
    const pieces: BatchLocation[] = [];
    for await (const batch of run) {
      const bytes = encodeBatch(batch);
      pieces.push({ position: file.append(bytes), length: bytes.length });
      this.#longest = Math.max(this.#longest, bytes.length);
    }
    return pieces;
  }

  #merge(runs: readonly (readonly BatchLocation[])[], size: number): AsyncGenerator<Batch> {
    const file = this.#file!;
    const { types } = this.#shape;
    const { pause } = this.#host;
    return mergeInOrder(
      runs.map((run) => read(run, file)),
      this.#order,
      { types, size, pause },
    );
  }
}

async function* read(run: readonly BatchLocation[], file: ScratchFile): AsyncGenerator<Batch> {
  for (const { position, length } of run) {
    const bytes = new Uint8Array(length);
    file.read(bytes, position);
    yield decodeBatch(bytes);
  }
}
