import { ErrorCode, TaosError } from '@tdnode/common';

/**
 * How many password hashes a client has recently caused, per scope from the widest (its host) to
 * the narrowest (its connection). Compared lexicographically.
 */
export type Costs = readonly number[];

/** How a queued hash is prioritized and cancelled. */
export interface HashTicket {
  /** Re-evaluated whenever the queue picks an entry. */
  readonly costs: () => Costs;
  /** Whether all clients that wanted the result have disconnected. */
  readonly isAbandoned: () => boolean;
  /** Called when the hash starts. */
  readonly onStart: () => void;
}

/** Compares lexicographically; negative if `a` is cheaper. */
export function compareCosts(a: Costs, b: Costs): number {
  for (let i = 0; i < Math.max(a.length, b.length); i++) {
    const order = (a[i] ?? 0) - (b[i] ?? 0);
    if (order !== 0) return order;
  }
  return 0;
}

interface Waiter {
  readonly ticket: HashTicket;
  readonly begin: () => void;
  readonly refuse: (error: TaosError) => void;
}

/**
 * A priority queue that limits concurrent password hashes. A hash takes about 70 ms on the thread
 * pool that also serves file I/O and DNS. The request with the lowest recent cost runs first, FIFO
 * among equals. When the queue overflows, the lowest-priority request is rejected.
 */
export class HashQueue {
  readonly #runningMax: number;
  readonly #waitingMax: number;
  #running = 0;
  #waiting: Waiter[] = [];

  constructor(runningMax: number, waitingMax: number) {
    this.#runningMax = runningMax;
    this.#waitingMax = waitingMax;
  }

  /**
   * Runs `hash` once fewer than `runningMax` hashes are running. Throws RPC_TOO_SLOW if the request
   * is evicted from a full queue or abandoned.
   */
  async run<T>(ticket: HashTicket, hash: () => Promise<T>): Promise<T> {
    if (this.#running < this.#runningMax) this.#running++;
    else await this.#enqueue(ticket);
    ticket.onStart();
    try {
      return await hash();
    } finally {
      this.#next();
    }
  }

  #enqueue(ticket: HashTicket): Promise<void> {
    return new Promise((begin, refuse) => {
      this.#waiting.push({ ticket, begin, refuse });
      if (this.#waiting.length > this.#waitingMax) this.#dropLast();
    });
  }

  #next(): void {
    this.#dropAbandoned();
    const next = this.#take((order) => order < 0);
    if (next === undefined) this.#running--;
    else next.begin();
  }

  #dropLast(): void {
    this.#dropAbandoned();
    if (this.#waiting.length <= this.#waitingMax) return;
    this.#take((order) => order >= 0)?.refuse(tooMany('too many concurrent logins'));
  }

  #dropAbandoned(): void {
    const gone = this.#waiting.filter(({ ticket }) => ticket.isAbandoned());
    if (gone.length === 0) return;
    this.#waiting = this.#waiting.filter((one) => !gone.includes(one));
    for (const { refuse } of gone) refuse(tooMany('the client disconnected'));
  }

  /**
   * Removes and returns the preferred entry. A later entry is preferred to an earlier one if
   * `isPreferred` accepts `compareCosts(later, earlier)`.
   */
  #take(isPreferred: (order: number) => boolean): Waiter | undefined {
    const costs = this.#waiting.map(({ ticket }) => ticket.costs());
    let found = 0;
    for (let i = 1; i < costs.length; i++)
      if (isPreferred(compareCosts(costs[i]!, costs[found]!))) found = i;
    return this.#waiting.splice(found, 1)[0];
  }
}

function tooMany(detail: string): TaosError {
  return new TaosError(ErrorCode.RPC_TOO_SLOW, undefined, { detail });
}
