import { BoundedCache, type Clock } from '@tdnode/common';

/** How long a replica is skipped after it refused a read. */
const SKIP_MS = 3_000;
/**
 * The capacity of `#minVersions`; it exceeds the number of vgroups in any expected cluster. Entries
 * of dropped vgroups are not removed, so beyond this size the oldest entry is evicted.
 */
const MAX_VGROUPS = 10_000;

/** Dependencies of `FollowerReads`. */
export interface FollowerReadsOptions {
  readonly isOn: boolean;
  readonly clock: Clock;
  /** Returns false for a dnode that is known to be unreachable. */
  readonly mayBeReachable: (dnodeId: number) => boolean;
  /** Fetches the last version in the WAL of a vgroup's leader; undefined if no leader responds. */
  readonly askVersion: (vgId: number) => Promise<number | undefined>;
}

/** The replica to read from, and the version that it must have applied. */
export interface FollowerRead {
  readonly dnodeId: number;
  readonly atLeast: number;
}

interface MinVersion {
  version: number;
  /** False until the leader has reported its version. */
  isKnown: boolean;
}

/**
 * Chooses the replica for a read when followers may serve reads (`slaveQuery`). Replicas are used
 * round-robin and must have applied the vgroup's minimum version: the leader's last WAL version
 * when it was fetched, or the version of the latest write acknowledged through this dnode,
 * whichever is higher. A client that stays with one dnode therefore reads its own writes, while
 * writes through other dnodes may briefly be missing.
 *
 * The minimum version is fetched from the vgroup's leader once and then advanced by each write
 * through this dnode. While it is unknown, at first and after `forget`, reads go to the leader.
 */
export class FollowerReads {
  readonly #options: FollowerReadsOptions;
  readonly #minVersions = new BoundedCache<number, MinVersion>(MAX_VGROUPS);
  /** Until when a replica is skipped, by `vgId:dnodeId`. */
  readonly #skippedUntil = new Map<string, number>();
  #rotation = 0;

  constructor(options: FollowerReadsOptions) {
    this.#options = options;
  }

  /**
   * Picks the next of `replicas` (dnode ids). Returns undefined if the read must go to the leader.
   */
  next(vgId: number, replicas: readonly number[]): FollowerRead | undefined {
    if (!this.#options.isOn || replicas.length < 2) return undefined;
    const minVersion = this.#minVersions.get(vgId);
    if (minVersion === undefined) void this.#loadMinVersion(vgId);
    if (minVersion?.isKnown !== true) return undefined;
    const candidates = replicas.filter((dnodeId) => this.#mayRead(vgId, dnodeId));
    const dnodeId = candidates[this.#rotation++ % candidates.length];
    return dnodeId === undefined ? undefined : { dnodeId, atLeast: minVersion.version };
  }

  /** Records the version of an acknowledged write through this dnode. */
  recordWrite(vgId: number, version: number): void {
    const minVersion = this.#minVersions.get(vgId);
    if (minVersion !== undefined) minVersion.version = Math.max(minVersion.version, version);
  }

  /**
   * Skips a replica for `SKIP_MS`. Called after it refused a read because it lags, is not a
   * follower, or has damaged files.
   */
  skipReplica(vgId: number, dnodeId: number): void {
    const now = this.#options.clock.monotonic();
    for (const [key, until] of this.#skippedUntil) if (until < now) this.#skippedUntil.delete(key);
    this.#skippedUntil.set(`${vgId}:${dnodeId}`, now + SKIP_MS);
  }

  /**
   * Discards a vgroup's minimum version, because it may have advanced unnoticed, as after a leader
   * change. Without `vgId`, discards those of all vgroups.
   */
  forget(vgId?: number): void {
    if (vgId === undefined) this.#minVersions.clear();
    else this.#minVersions.delete(vgId);
  }

  #mayRead(vgId: number, dnodeId: number): boolean {
    const until = this.#skippedUntil.get(`${vgId}:${dnodeId}`) ?? 0;
    return until <= this.#options.clock.monotonic() && this.#options.mayBeReachable(dnodeId);
  }

  /**
   * Sets the minimum version from the leader's last version. Writes acknowledged in the meantime
   * are included, and a `forget` in the meantime stays in effect. Never rejects.
   */
  async #loadMinVersion(vgId: number): Promise<void> {
    const minVersion: MinVersion = { version: 0, isKnown: false };
    this.#minVersions.set(vgId, minVersion);
    const version = await this.#options.askVersion(vgId).catch(() => undefined); // the next read asks again
    if (version !== undefined) {
      minVersion.version = Math.max(minVersion.version, version);
      minVersion.isKnown = true;
    } else if (this.#minVersions.get(vgId) === minVersion) {
      this.#minVersions.delete(vgId);
    }
  }
}
