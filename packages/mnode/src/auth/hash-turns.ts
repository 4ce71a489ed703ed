/**
 * Who may hash next: a hash takes some 70 ms and a thread of the pool that files and names use too, so few run at a time and
 * the others wait. Who has cost least goes first, among equals who came first; when too many wait the last one goes away.
 */
import { ErrorCode, TaosError } from '@tdnode/common';

/** What somebody has cost, from the widest view of him to the narrowest: later numbers decide between equals. */
export type Costs = readonly number[];

/** A place among those who wait. */
export interface HashPlace {
  /** Asked whenever a turn is given. */
  readonly costs: () => Costs;
  /** Whether nobody waits for the result any more. */
  readonly isGone: () => boolean;
  /** Told when the turn has come. */
  readonly onTurn: () => void;
}

/** Below 0: `a` has cost less. */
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

/** See the head of this file. */
export class HashTurns {
  readonly #runningMax: number;
  readonly #waitingMax: number;
  #running = 0;
  #waiting: Waiting[] = [];

  constructor(runningMax: number, waitingMax: number) {
    this.#runningMax = runningMax;
    this.#waitingMax = waitingMax;
  }

  /** Runs `hash` when it is its turn; throws TaosError 9 when others had to go first for too long. */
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

  /** Takes one: a later one instead of an earlier where `isWanted` says so of how their costs compare. */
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
