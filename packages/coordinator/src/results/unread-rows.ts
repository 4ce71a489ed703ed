import { batchBytes, type Batch, type Claim } from '@tdnode/common';
import { sliceBatch } from '@tdnode/query';
import type { Spool, SpooledBatch } from './spool.ts';

/** Bounds the list of a result whose batches are tiny. */
const MAX_BATCHES = 16_384;

/** A batch in memory, in the spool, or in both while it is being read. */
interface Entry {
  readonly bytes: number;
  batch: Batch | undefined;
  spooled: SpooledBatch | undefined;
}

/** The rows that a query has produced and its client has not read, in order. */
export class UnreadRows {
  readonly #spool: Spool | undefined;
  readonly #memory: Claim;
  readonly #entries: Entry[] = [];
  readonly #inMemory = new Set<Entry>();
  /** The rows of the first entry that have been read. */
  #readRows = 0;
  #spooledBytes = 0;

  /** `memory` must be a claim that is never refused. */
  constructor(spool: Spool | undefined, memory: Claim) {
    this.#spool = spool;
    this.#memory = memory;
  }

  get isEmpty(): boolean {
    return this.#entries.length === 0;
  }

  /** Whether another batch may be added, if those that are not spooled may take `memoryBytes`. */
  hasRoom(memoryBytes: number): boolean {
    return this.#entries.length < MAX_BATCHES && this.#memory.bytes <= memoryBytes;
  }

  add(batch: Batch): void {
    const entry: Entry = { bytes: batchBytes(batch), batch: undefined, spooled: undefined };
    this.#entries.push(entry);
    this.#hold(entry, batch);
  }

  /** Removes the next batch, or its first `maxRows`. Throws TaosError if the disk fails. */
  take(maxRows: number): Batch {
    const entry = this.#entries[0]!;
    if (entry.batch === undefined) this.#hold(entry, this.#spool!.read(entry.spooled!));
    const batch = entry.batch!;
    const from = this.#readRows;
    const to = Math.min(batch.rows, from + maxRows);
    this.#readRows = to < batch.rows ? to : 0;
    if (to === batch.rows) this.#release(this.#entries.shift()!);
    return sliceBatch(batch, from, to);
  }

  /** Moves batches from memory to the spool, as far as it has room. */
  spill(): void {
    let isFull = false;
    for (const entry of this.#inMemory) {
      if (entry.spooled === undefined && !isFull) {
        entry.spooled = this.#spool?.write(entry.batch!, this.#spooledBytes);
        this.#spooledBytes += entry.spooled?.length ?? 0;
      }
      if (entry.spooled === undefined) isFull = true;
      else this.#forget(entry);
    }
  }

  clear(): void {
    for (const entry of this.#entries.splice(0)) this.#release(entry);
  }

  #hold(entry: Entry, batch: Batch): void {
    entry.batch = batch;
    this.#inMemory.add(entry);
    this.#memory.set(this.#memory.bytes + entry.bytes);
  }

  #forget(entry: Entry): void {
    entry.batch = undefined;
    if (this.#inMemory.delete(entry)) this.#memory.set(this.#memory.bytes - entry.bytes);
  }

  #release(entry: Entry): void {
    this.#forget(entry);
    if (entry.spooled === undefined) return;
    this.#spooledBytes -= entry.spooled.length;
    this.#spool!.release(entry.spooled);
  }
}
