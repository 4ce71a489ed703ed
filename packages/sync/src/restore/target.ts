/**
 * The side that gets the files: asks for the next pieces, a few at a time, again when they do not come, and gives
 * the whole to be installed. What it has stays staged when the source falls silent or this replica crashes.
 */
import type { FileSystem } from '@tdnode/common';
import type { ReplicaId } from '../core/types.ts';
import type { KeptFile } from '../driver/state-machine.ts';
import type { Anchor } from '../driver/replica-state.ts';
import type { RestoreFrame } from './frames.ts';
import { PIECES_AHEAD, Pace } from './pace.ts';
import { Staging } from './staging.ts';

/** A source from which nothing came for so many ticks is given up. */
const SILENT_TICKS = 60;
/** What is looked at in a tick of files that were here before: some ms of the thread. */
const CHECKED_BYTES = 8 * 1024 * 1024;

/** See the head of this file. */
export class FileTarget {
  readonly from: ReplicaId;
  readonly offerId: number;
  readonly anchor: Anchor;
  /** No record in the files has a later write time. */
  readonly time: number;
  readonly #staging: Staging;
  readonly #ask: (file: number, offset: number, length: number) => void;
  readonly #onRotten: ((name: string) => void) | undefined;
  /** Up to where pieces of the present file have been asked for. */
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
      /** Told of each of them whose bytes are not what they were. */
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

  /** The staged files, once all are there. */
  get complete(): Staging | undefined {
    const { next, isChecking } = this.#staging;
    return next === undefined && !isChecking ? this.#staging : undefined;
  }

  /** A piece came. */
  chunk({ file, offset, bytes }: Extract<RestoreFrame, { kind: 'chunk' }>): void {
    this.#silentTicks = 0;
    if (!this.#staging.write(file, offset, bytes)) return;
    this.#pace.arrived(this.#waitedTicks);
    this.#waitedTicks = 0;
    this.#askNext();
  }

  /** Time passed; false: the source is given up. */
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
    // Nothing is wanted now, and something may be: the source is to stay.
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
