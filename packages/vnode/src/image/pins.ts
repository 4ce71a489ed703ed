/** What a vnode keeps for readers outside its vgroup: pinned snapshots, and the WAL that they and the archive have yet to copy. */
import { ErrorCode, TaosError, type Clock, type FileSystem } from '@tdnode/common';
import type { SnapshotSource } from '@tdnode/sync';

/** A pin that is not used for this long is released, ms: its reader may have crashed. */
const LEASE_MS = 60_000;
/** Bytes of WAL that a pin may hold. */
const PINNED_LOG_BYTES = 4 * 1024 ** 3;

interface PinServices {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly reserveBytes?: number;
  readonly archiveBytes?: number;
}

interface Pin {
  readonly snapshot: SnapshotSource;
  logFrom: number;
  expiresAt: number;
}

/** Nothing here is saved. After a restart there are no pins, and the archive is assumed to need all until it says otherwise. */
export class ImagePins {
  /** The first version that the archive lacks. */
  archiveFrom = 0;
  readonly #services: PinServices;
  readonly #folder: string;
  readonly #pins = new Map<number, Pin>();
  #lastId = 0;

  constructor(services: PinServices, folder: string) {
    this.#services = services;
    this.#folder = folder;
  }

  /** Takes over a snapshot; returns its id, which no earlier process has used. */
  add(snapshot: SnapshotSource): number {
    const { clock } = this.#services;
    this.#lastId = Math.max(this.#lastId + 1, Math.floor(clock.now()));
    const expiresAt = clock.monotonic() + LEASE_MS;
    this.#pins.set(this.#lastId, { snapshot, logFrom: snapshot.version + 1, expiresAt });
    return this.#lastId;
  }

  /** Extends a pin's lease and returns it. Throws if it was released. */
  use(id: number): Pin {
    const pin = this.#pins.get(id);
    if (pin === undefined)
      throw new TaosError(ErrorCode.VND_APP_ERROR, undefined, {
        detail: 'the snapshot is no longer pinned: the vnode was reopened, or the copy stalled',
      });
    pin.expiresAt = this.#services.clock.monotonic() + LEASE_MS;
    return pin;
  }

  release(id: number): void {
    this.#pins.get(id)?.snapshot.release();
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

  /** The first version that the WAL must keep. Readers that are too far behind, or fill the disk, lose their records. */
  heldFrom(logBytes: number): number {
    const { fs, archiveBytes = 0, reserveBytes = 0 } = this.#services;
    let from = logBytes < archiveBytes ? this.archiveFrom : Infinity;
    if (logBytes < PINNED_LOG_BYTES)
      for (const { logFrom } of this.#pins.values()) from = Math.min(from, logFrom);
    const isShort = from < Infinity && (fs.freeBytes?.(this.#folder) ?? Infinity) < reserveBytes;
    return isShort ? Infinity : from;
  }
}
