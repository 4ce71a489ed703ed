import { ErrorCode, TaosError } from '@tdnode/common';

/**
 * A client's recent hashing costs, from the widest scope to the narrowest. Compared
 * lexicographically.
 */
export type Costs = readonly number[];

/** How a queued hash is prioritized and cancelled. */
export interface HashPlace {
  /** Re-evaluated whenever the queue picks an entry. */
  readonly costs: () => Costs;
  /** Whether all clients that wanted the result have disconnected. */
  readonly isGone: () => boolean;
  /** Called when the hash starts. */
  readonly onTurn: () => void;
}

/** Compares lexicographically; negative if `a` is cheaper. */
export function compareCosts(a: Costs, b: Costs): number {
  for (let i = 0; i < Math.max(a.length, b.length); i++) {
    const order = (a[i] ?? 0) - (b[i] ?? 0);
    if (order !== 0) return order;
  }
  return 0;
}

interface Waiting {
  readonly place: HashPlace;
  readonly begin: () => void;
  readonly refuse: (error: TaosError) => void;
}

/**
 * A priority queue that limits concurrent password hashes. A hash takes about 70 ms on the thread
 * pool that also serves file I/O and DNS. The request with the lowest recent cost runs first, FIFO
 * among equals. When the queue overflows, the lowest-priority request is rejected.
 */
export class HashTurns {
  readonly #runningMax: number;
  readonly #waitingMax: number;
  #running = 0;
  #waiting: Waiting[] = [];

  constructor(runningMax: number, waitingMax: number) {
    this.#runningMax = runningMax;
    this.#waitingMax = waitingMax;
  }

  /**
   * Runs `hash` once a slot is free. Throws TaosError 9 if the request is evicted from a full queue
   * or abandoned.
   */
  async run<T>(place: HashPlace, hash: () => Promise<T>): Promise<T> {
    if (this.#running < this.#runningMax) this.#running++;
    else await this.#turn(place);
    place.onTurn();
    try {
      return await hash();
    } finally {
      this.#next();
    }
  }

  #turn(place: HashPlace): Promise<void> {
    return new Promise((begin, refuse) => {
      this.#waiting.push({ place, begin, refuse });
      if (this.#waiting.length > this.#waitingMax) this.#dropLast();
    });
  }

  #next(): void {
    this.#dropGone();
    const next = this.#take((order) => order < 0);
    if (next === undefined) this.#running--;
    else next.begin();
  }

  #dropLast(): void {
    this.#dropGone();
    if (this.#waiting.length <= this.#waitingMax) return;
    this.#take((order) => order >= 0)?.refuse(tooMany('too many concurrent logins'));
  }

  #dropGone(): void {
    const gone = this.#waiting.filter(({ place }) => place.isGone());
    if (gone.length === 0) return;
    this.#waiting = this.#waiting.filter((one) => !gone.includes(one));
    for (const { refuse } of gone) refuse(tooMany('the client disconnected'));
  }

  /**
   * Removes and returns the best entry. A later entry beats an earlier one if `isPreferred` accepts
   * their cost comparison.
   */
  #take(isWanted: (order: number) => boolean): Waiting | undefined {
    const costs = this.#waiting.map(({ place }) => place.costs());
    let found = 0;
    for (let i = 1; i < costs.length; i++)
      if (isWanted(compareCosts(costs[i]!, costs[found]!))) found = i;
    return this.#waiting.splice(found, 1)[0];
  }
}

function tooMany(detail: string): TaosError {
  return new TaosError(ErrorCode.RPC_TOO_SLOW, undefined, { detail });
}
