import { CopyPrefetch, type DiskWork, type FileSystem } from '@tdnode/common';
import type { ReplicaId } from '../core/types.ts';
import type { KeptFile } from '../driver/state-machine.ts';
import type { SnapshotMeta } from '../driver/replica-state.ts';
import type { SnapshotFrame } from './frames.ts';
import { CHUNKS_AHEAD, ChunkPacer } from './chunk-pacer.ts';
import type { LoadServices } from './snapshot-prefetch.ts';
import { Staging } from './staging.ts';

/** The transfer is abandoned after this many ticks without a chunk. */
const SILENT_TICKS = 60;
/** Bytes of reused local files that are verified per tick, which takes a few milliseconds. */
const CHECKED_BYTES = 8 * 1024 * 1024;

/**
 * The receiving side of one transfer. It requests a few chunks at a time, repeats requests that
 * time out, and exposes the staged files once they are complete. Staged data survives an
 * unresponsive sender and a crash.
 */
export class FileTarget {
  readonly from: ReplicaId;
  readonly offerId: number;
  readonly snapshotMeta: SnapshotMeta;
  /** An upper bound on the times at which the writes in the files were logged, in ms since 1970. */
  readonly time: number;
  readonly #staging: Staging;
  /** Loads the reused files ahead of their verification. */
  readonly #prefetch: CopyPrefetch | undefined;
  readonly #request: (file: number, offset: number, length: number) => void;
  readonly #onCorrupt: ((name: string) => void) | undefined;
  /** The file being requested, and the offset up to which it has been requested. */
  #requestedFile = -1;
  #requestedTo = 0;
  readonly #pacer = new ChunkPacer();
  #waitedTicks = 0;
  #silentTicks = 0;

  constructor(
    place: {
      readonly fs: FileSystem;
      readonly folder: string;
      readonly work?: DiskWork;
      readonly kept?: readonly KeptFile[];
      readonly loading?: LoadServices | undefined;
      /**
       * Called for each file of `kept`, the local files that may be reused, that fails
       * verification.
       */
      readonly onCorrupt?: (name: string) => void;
    },
    offer: Extract<SnapshotFrame, { kind: 'offer' }>,
    request: (file: number, offset: number, length: number) => void,
  ) {
    this.from = offer.from;
    this.offerId = offer.offerId;
    this.snapshotMeta = offer.snapshotMeta;
    this.time = offer.time;
    this.#staging = new Staging(place.fs, place.folder, offer.files, place.kept, place.work);
    const { loading } = place;
    this.#prefetch = loading && new CopyPrefetch(loading.loads, loading.onLoaded);
    this.#request = request;
    this.#onCorrupt = place.onCorrupt;
    this.#requestNext();
  }

  /** The staged files, once all are complete and verified. */
  get completedStaging(): Staging | undefined {
    const { next, isChecking } = this.#staging;
    return next === undefined && !isChecking ? this.#staging : undefined;
  }

  /** Handles a received chunk. */
  chunk({ file, offset, bytes }: Extract<SnapshotFrame, { kind: 'chunk' }>): void {
    this.#silentTicks = 0;
    if (!this.#staging.write(file, offset, bytes)) return;
    this.#pacer.arrived(this.#waitedTicks);
    this.#waitedTicks = 0;
    this.#requestNext();
  }

  /** Goes on with the verification of reused files. */
  resume(): void {
    if (this.#staging.isChecking) this.#check();
  }

  /** Advances the timers. Returns false if the transfer must be abandoned. */
  tick(): boolean {
    this.resume();
    this.#silentTicks++;
    this.#waitedTicks++;
    if (this.#waitedTicks >= this.#pacer.timeoutTicks) {
      this.#pacer.lost();
      this.#waitedTicks = 0;
      this.#requestedFile = -1;
      this.#requestNext();
    }
    return this.#silentTicks < SILENT_TICKS;
  }

  /** Requests an empty chunk, so that neither side times out while no bytes are needed. */
  keepSenderWaiting(): void {
    this.#request(0, 0, 0);
  }

  close(): void {
    this.#prefetch?.close();
    this.#staging.close();
  }

  #check(): void {
    const corrupt = this.#staging.check(CHECKED_BYTES, this.#prefetch);
    for (const name of corrupt) this.#onCorrupt?.(name);
    if (corrupt.length > 0) this.#requestNext();
    // Keep the transfer alive: a reused file may still fail verification, and must then be
    // requested.
    if (this.#staging.next === undefined && this.#staging.isChecking) this.keepSenderWaiting();
  }

  #requestNext(): void {
    const { next } = this.#staging;
    if (next === undefined) return;
    const { file, offset, left } = next;
    if (file !== this.#requestedFile || this.#requestedTo < offset) {
      this.#requestedFile = file;
      this.#requestedTo = offset;
    }
    const end = offset + left;
    const { chunkBytes } = this.#pacer;
    while (this.#requestedTo < end && this.#requestedTo < offset + CHUNKS_AHEAD * chunkBytes) {
      const length = Math.min(chunkBytes, end - this.#requestedTo);
      this.#request(file, this.#requestedTo, length);
      this.#requestedTo += length;
    }
  }
}
