import { ErrorCode, TaosError, type Clock } from '@tdnode/common';
import type { SnapshotSource } from '@tdnode/sync';
import type { Extract } from '@tdnode/tsdb';
import type { PieceQueue } from './piece-queue.ts';

/**
 * A pin (a snapshot that is kept readable) is released if it is not used for this long, since its
 * reader may have crashed.
 */
const LEASE_MS = 60_000;

export interface Pin {
  readonly snapshot: SnapshotSource;
  /** For a split, the moving tables' rows in the snapshot. */
  readonly extract: Extract | undefined;
  /** By file, how far it has been read from its start, and the CRC-32 of those bytes. */
  readonly reads: Map<number, { readonly size: number; readonly crc: number }>;
  /**
   * By file, the queue of its reads while it is being read. Unused if the file system has no
   * `loads`.
   */
  readonly queues: Map<number, PieceQueue>;
  logFrom: number;
  expiresAt: number;
}

/**
 * The snapshots that a vnode keeps readable for backups and splits. Pins do not survive a restart.
 */
export class ImagePins {
  readonly #clock: Clock;
  readonly #pins = new Map<number, Pin>();
  #lastId = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Takes ownership of a snapshot and returns the id of its pin. Ids follow the wall clock, so that
   * those from before a restart are not reused.
   */
  add(snapshot: SnapshotSource, extract?: Extract): number {
    const clock = this.#clock;
    this.#lastId = Math.max(this.#lastId + 1, Math.floor(clock.now()));
    const expiresAt = clock.monotonic() + LEASE_MS;
    this.#pins.set(this.#lastId, {
      snapshot,
      extract,
      reads: new Map(),
      queues: new Map(),
      logFrom: snapshot.version + 1,
      expiresAt,
    });
    return this.#lastId;
  }

  /** Extends a pin's lease and returns it. Throws if it was released. */
  use(id: number): Pin {
    const pin = this.#pins.get(id);
    if (pin === undefined)
      throw new TaosError(ErrorCode.VND_APP_ERROR, undefined, {
        detail: 'the snapshot is no longer pinned: the vnode was reopened, or the copy stalled',
      });
    pin.expiresAt = this.#clock.monotonic() + LEASE_MS;
    return pin;
  }

  release(id: number): void {
    const pin = this.#pins.get(id);
    for (const queue of pin?.queues.values() ?? []) queue.close();
    pin?.extract?.close();
    pin?.snapshot.release();
    this.#pins.delete(id);
  }

  /** Releases the pins whose lease has run out at `now` (monotonic ms). */
  expire(now: number): void {
    if (this.#pins.size === 0) return;
    for (const [id, { expiresAt }] of this.#pins) if (now >= expiresAt) this.release(id);
  }

  clear(): void {
    this.expire(Infinity);
  }

  /** The first WAL version that the reader of any pin has yet to copy, or Infinity. */
  get logFrom(): number {
    return Math.min(...Array.from(this.#pins.values(), ({ logFrom }) => logFrom));
  }
}
