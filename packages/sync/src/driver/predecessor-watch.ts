import type { Clock } from '@tdnode/common';
import { NO_REPLICA, type ReplicaId } from '../core/types.ts';

/** The leader of the term before this replica's own. Its lease has ended. */
export interface Predecessor {
  readonly id: ReplicaId;
  /** The time since this replica first followed it, or since the group's members last changed. */
  readonly knownMs: number;
}

/** Remembers the last leader that a replica has followed. */
export class PredecessorWatch {
  readonly #clock: Clock;
  #leader = NO_REPLICA;
  #term = 0;
  #configVersion = 0;
  /** In monotonic ms. */
  #since = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Takes the state of a replica that does not lead. */
  follow(leader: ReplicaId, term: number, configVersion: number): void {
    if (leader === NO_REPLICA) return;
    if (term === this.#term && configVersion === this.#configVersion) return;
    this.#leader = leader;
    this.#term = term;
    this.#configVersion = configVersion;
    this.#since = this.#clock.monotonic();
  }

  /** Returns the leader of the term before `term`, if this replica has followed it. */
  before(term: number): Predecessor | undefined {
    if (this.#leader === NO_REPLICA || this.#term !== term - 1) return undefined;
    return { id: this.#leader, knownMs: this.#clock.monotonic() - this.#since };
  }
}
