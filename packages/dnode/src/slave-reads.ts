import { BoundedCache, type Clock } from '@tdnode/common';

/** How long a lagging replica is skipped. */
const BEHIND_MS = 3_000;
/**
 * More vgroups than a cluster has. Entries of dropped vgroups are not removed, so the map is
 * cleared at this size.
 */
const MAX_VGROUPS = 10_000;

/** Dependencies of `FollowerReads`. */
export interface SlaveReadsOptions {
  readonly isOn: boolean;
  readonly clock: Clock;
  /** Returns false for a dnode that is known to be unreachable. */
  readonly mayAnswer: (dnodeId: number) => boolean;
  /** Fetches the last version in the WAL of a vgroup's leader; undefined if no leader responds. */
  readonly askVersion: (vgId: number) => Promise<number | undefined>;
}

/** The replica to read from, and the version that it must have applied. */
export interface SlaveRead {
  readonly dnodeId: number;
  readonly atLeast: number;
}

interface Floor {
  version: number;
  /** False until the leader has reported its version. */
  isKnown: boolean;
}

/**
 * Chooses the replica for a read when followers may serve reads (`slaveQuery`). Replicas are used
 * round-robin and must have applied the highest version that this dnode has seen acknowledged. A
 * client that stays with one dnode therefore reads its own writes, while other clients' writes may
 * briefly be missing.
 *
 * A vgroup's version is fetched from its leader once and then advanced by each write through this
 * dnode. While it is unknown, or may have advanced unnoticed, reads go to the leader.
 */
export class SlaveReads {
  readonly #options: SlaveReadsOptions;
  readonly #floors = new BoundedCache<number, Floor>(MAX_VGROUPS);
  /** Until when a lagging replica is skipped, by `vgId:dnodeId`. */
  readonly #behindUntil = new Map<string, number>();
  #turn = 0;

  constructor(options: SlaveReadsOptions) {
    this.#options = options;
  }

  /**
   * Picks the next of `replicas` (dnode ids). Returns undefined if the read must go to the leader.
   */
  next(vgId: number, replicas: readonly number[]): SlaveRead | undefined {
    if (!this.#options.isOn || replicas.length < 2) return undefined;
    const floor = this.#floors.get(vgId);
    if (floor === undefined) void this.#learn(vgId);
    if (floor?.isKnown !== true) return undefined;
    const there = replicas.filter((dnodeId) => this.#mayRead(vgId, dnodeId));
    const dnodeId = there[this.#turn++ % there.length];
    return dnodeId === undefined ? undefined : { dnodeId, atLeast: floor.version };
  }

  /** Records the version of an acknowledged write through this dnode. */
  acknowledged(vgId: number, version: number): void {
    const floor = this.#floors.get(vgId);
    if (floor !== undefined) floor.version = Math.max(floor.version, version);
  }

  /**
   * Skips a replica for `BEHIND_MS`, after it refused a read because it lags or is not a follower.
   */
  behind(vgId: number, dnodeId: number): void {
    const now = this.#options.clock.monotonic();
    for (const [key, until] of this.#behindUntil) if (until < now) this.#behindUntil.delete(key);
    this.#behindUntil.set(`${vgId}:${dnodeId}`, now + BEHIND_MS);
  }

  /**
   * Discards a vgroup's version, as needed after a leader change. Without `vgId`, discards all
   * versions.
   */
  forget(vgId?: number): void {
    if (vgId === undefined) this.#floors.clear();
    else this.#floors.delete(vgId);
  }

  #mayRead(vgId: number, dnodeId: number): boolean {
    const until = this.#behindUntil.get(`${vgId}:${dnodeId}`) ?? 0;
    return until <= this.#options.clock.monotonic() && this.#options.mayAnswer(dnodeId);
  }

  /**
   * Fetches the leader's version. Writes acknowledged in the meantime are included, and a `forget`
   * in the meantime stays in effect. Never rejects.
   */
  async #learn(vgId: number): Promise<void> {
    const floor: Floor = { version: 0, isKnown: false };
    this.#floors.set(vgId, floor);
    const version = await this.#options.askVersion(vgId).catch(() => undefined); // retried later
    if (version !== undefined) {
      floor.version = Math.max(floor.version, version);
      floor.isKnown = true;
    } else if (this.#floors.get(vgId) === floor) {
      this.#floors.delete(vgId);
    }
  }
}
