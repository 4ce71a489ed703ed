import { CopyPrefetch } from '@tdnode/common';
import type { Log } from '@tdnode/wal';
import type { ReplicaId } from '../core/types.ts';
import type { LoadServices } from '../snapshot/snapshot-prefetch.ts';

/** Loads a leader's old records ahead of the followers that are catching up. */
export class CatchUpPrefetch {
  readonly #log: Pick<Log, 'locateOld'>;
  readonly #services: LoadServices;
  readonly #byFollower = new Map<ReplicaId, CopyPrefetch>();
  /**
   * The prefetches of followers that have reached the log's tail. They are closed only in `pass`,
   * because their last old records may not have been read yet.
   */
  readonly #finished: CopyPrefetch[] = [];

  constructor(log: Pick<Log, 'locateOld'>, services: LoadServices) {
    this.#log = log;
    this.#services = services;
  }

  /** As `LogView.maySend`. */
  maySend(follower: ReplicaId, from: number, to: number): boolean {
    const read = this.#log.locateOld(from, to);
    if (read !== undefined) return this.#prefetchOf(follower).mayRead(read);
    this.#finish(follower);
    return true;
  }

  /** Announces that the allowed appends have been sent. */
  pass(): void {
    if (this.#byFollower.size + this.#finished.length === 0) return;
    for (const prefetch of this.#finished.splice(0)) prefetch.close();
    for (const prefetch of this.#byFollower.values()) prefetch.pass();
  }

  /** Forgets all followers. One that is still behind starts anew with its next append. */
  clear(): void {
    for (const follower of this.#byFollower.keys()) this.#finish(follower);
    this.pass();
  }

  #prefetchOf(follower: ReplicaId): CopyPrefetch {
    const { loads, onLoaded } = this.#services;
    if (!this.#byFollower.has(follower))
      this.#byFollower.set(follower, new CopyPrefetch(loads, onLoaded));
    return this.#byFollower.get(follower)!;
  }

  #finish(follower: ReplicaId): void {
    const prefetch = this.#byFollower.get(follower);
    if (prefetch === undefined) return;
    this.#byFollower.delete(follower);
    this.#finished.push(prefetch);
  }
}
