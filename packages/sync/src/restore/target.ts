import type { FileSystem } from '@tdnode/common';
import type { ReplicaId } from '../core/types.ts';
import type { KeptFile } from '../driver/state-machine.ts';
import type { Anchor } from '../driver/replica-state.ts';
import type { RestoreFrame } from './frames.ts';
import { PIECES_AHEAD, Pace } from './pace.ts';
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
  readonly anchor: Anchor;
  /** An upper bound on the write times in the files. */
  readonly time: number;
  readonly #staging: Staging;
  readonly #ask: (file: number, offset: number, length: number) => void;
  readonly #onRotten: ((name: string) => void) | undefined;
  /** The file being requested, and the offset up to which it has been requested. */
  #askedFile = -1;
  #askedTo = 0;
  readonly #pace = new Pace();
  #waitedTicks = 0;
  #silentTicks = 0;

  constructor(
    place: {
      readonly fs: FileSystem;
      readonly folder: string;
      readonly kept?: readonly KeptFile[];
      /** Called for each kept file that fails verification. */
      readonly onRotten?: (name: string) => void;
    },
    offer: Extract<RestoreFrame, { kind: 'offer' }>,
    ask: (file: number, offset: number, length: number) => void,
  ) {
    this.from = offer.from;
    this.offerId = offer.offerId;
    this.anchor = offer.anchor;
    this.time = offer.time;
    this.#staging = new Staging(place.fs, place.folder, offer.files, place.kept);
    this.#ask = ask;
    this.#onRotten = place.onRotten;
    this.#askNext();
  }

  /** The staged files, once all are complete and verified. */
  get complete(): Staging | undefined {
    const { next, isChecking } = this.#staging;
    return next === undefined && !isChecking ? this.#staging : undefined;
  }

  /** Handles a received chunk. */
  chunk({ file, offset, bytes }: Extract<RestoreFrame, { kind: 'chunk' }>): void {
    this.#silentTicks = 0;
    if (!this.#staging.write(file, offset, bytes)) return;
    this.#pace.arrived(this.#waitedTicks);
    this.#waitedTicks = 0;
    this.#askNext();
  }

  /** Advances the timers. Returns false if the transfer must be abandoned. */
  tick(): boolean {
    if (this.#staging.isChecking) this.#check();
    this.#silentTicks++;
    this.#waitedTicks++;
    if (this.#waitedTicks >= this.#pace.patienceTicks) {
      this.#pace.lost();
      this.#waitedTicks = 0;
      this.#askedFile = -1;
      this.#askNext();
    }
    return this.#silentTicks < SILENT_TICKS;
  }

  close(): void {
    this.#staging.close();
  }

  #check(): void {
    const rotten = this.#staging.check(CHECKED_BYTES);
    for (const name of rotten) this.#onRotten?.(name);
    if (rotten.length > 0) this.#askNext();
    // A file may still fail verification, so send an empty request to keep the sender from timing
    // out.
    if (this.#staging.next === undefined && this.#staging.isChecking) this.#ask(0, 0, 0);
  }

  #askNext(): void {
    const { next } = this.#staging;
    if (next === undefined) return;
    const { file, offset, left } = next;
    if (file !== this.#askedFile || this.#askedTo < offset) {
      this.#askedFile = file;
      this.#askedTo = offset;
    }
    const end = offset + left;
    const { pieceBytes } = this.#pace;
    while (this.#askedTo < end && this.#askedTo < offset + PIECES_AHEAD * pieceBytes) {
      const length = Math.min(pieceBytes, end - this.#askedTo);
      this.#ask(file, this.#askedTo, length);
      this.#askedTo += length;
    }
  }
}
