import type { Random } from '@tdnode/common';
import type { ReplicaId } from '@tdnode/sync';

/** The network's fault settings. Probabilities are in [0, 1). */
export interface NetworkFaults {
  readonly drop: number;
  readonly repeat: number;
  /** The maximum random delay. Different delays reorder frames, unless `isOrdered` is set. */
  readonly delayMs: number;
  /** Whether the frames of each link arrive in order, as they do on one connection. */
  readonly isOrdered: boolean;
}

/** No faults: frames arrive quickly and in order. */
export const NO_NETWORK_FAULTS: NetworkFaults = { drop: 0, repeat: 0, delayMs: 3, isOrdered: true };

const DELAY_MIN_MS = 1;

/**
 * A network that delays, drops, duplicates and reorders frames, and whose links can be cut in
 * either direction. A frame's fate is decided when it is sent, but a cut also drops frames in
 * flight.
 */
export class SimNetwork {
  readonly #random: Random;
  readonly #now: () => number;
  readonly #schedule: (delayMs: number, deliver: () => void) => void;
  readonly #deliver: (to: ReplicaId, frame: Uint8Array<ArrayBuffer>, from: ReplicaId) => void;
  /** The links that are cut, by `linkKey`. */
  readonly #cuts = new Set<number>();
  /** For each link whose connection broke, the number of the last frame lost with it. */
  readonly #broken = new Map<number, number>();
  #sent = 0;
  /** The number of the last frame that was lost because all hosts went down. */
  #lost = 0;
  /** The arrival time of each link's last frame, in ms. */
  readonly #arrivals = new Map<number, number>();
  faults: NetworkFaults = NO_NETWORK_FAULTS;
  /** An extra delay of all frames to a replica, in ms. */
  readonly inboundDelays = new Map<ReplicaId, number>();

  constructor(
    random: Random,
    now: () => number,
    schedule: (delayMs: number, deliver: () => void) => void,
    deliver: (to: ReplicaId, frame: Uint8Array<ArrayBuffer>, from: ReplicaId) => void,
  ) {
    this.#random = random;
    this.#now = now;
    this.#schedule = schedule;
    this.#deliver = deliver;
  }

  /** Sends one frame, `afterMs` from now. */
  send(from: ReplicaId, to: ReplicaId, parts: readonly Uint8Array[], afterMs: number): void {
    if (this.#isCut(from, to) || this.#random.next() < this.faults.drop) return;
    const number = ++this.#sent;
    // The frame gets a buffer of its own, because the sender may reuse the parts.
    const frame = new Uint8Array(Buffer.concat(parts));
    const copies = this.#random.next() < this.faults.repeat ? 2 : 1;
    const kept = copies > 1 ? new Uint8Array(frame) : frame;
    for (let i = 0; i < copies; i++) {
      const delay = this.#delay(from, to, afterMs + (this.inboundDelays.get(to) ?? 0));
      this.#schedule(delay, () => {
        // Each delivery gets its own buffer, because receivers may retain and modify it.
        if (!this.#isCut(from, to) && !this.#isLost(from, to, number))
          this.#deliver(to, i === 0 ? frame : kept, from);
      });
    }
  }

  #delay(from: ReplicaId, to: ReplicaId, afterMs: number): number {
    const delay = DELAY_MIN_MS + afterMs + this.#random.next() * this.faults.delayMs;
    if (!this.faults.isOrdered) return delay;
    const link = linkKey(from, to);
    const now = this.#now();
    const at = Math.max(now + delay, this.#arrivals.get(link) ?? 0);
    this.#arrivals.set(link, at);
    return at - now;
  }

  /** Cuts the link in one direction. */
  cut(from: ReplicaId, to: ReplicaId): void {
    this.#cuts.add(linkKey(from, to));
  }

  /** Restores the link in one direction. */
  mend(from: ReplicaId, to: ReplicaId): void {
    this.#cuts.delete(linkKey(from, to));
  }

  /** Breaks and immediately re-establishes a connection, losing the frames in flight. */
  breakConnection(a: ReplicaId, b: ReplicaId): void {
    this.#broken.set(linkKey(a, b), this.#sent);
    this.#broken.set(linkKey(b, a), this.#sent);
  }

  /** Drops all frames in flight, as when all hosts go down. */
  loseAll(): void {
    this.#lost = this.#sent;
  }

  /** Restores all links. */
  heal(): void {
    this.#cuts.clear();
  }

  #isCut(from: ReplicaId, to: ReplicaId): boolean {
    return this.#cuts.size > 0 && this.#cuts.has(linkKey(from, to));
  }

  #isLost(from: ReplicaId, to: ReplicaId, number: number): boolean {
    if (number <= this.#lost) return true;
    return this.#broken.size > 0 && number <= (this.#broken.get(linkKey(from, to)) ?? 0);
  }
}

/** The map key of a directed link. */
function linkKey(from: ReplicaId, to: ReplicaId): number {
  return from * 2 ** 26 + to;
}
