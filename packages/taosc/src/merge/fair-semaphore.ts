import type { StopSignal } from '@tdnode/common';

/** A user's name, or its hash. */
type User = string | number;

/** A caller that is waiting for a permit. */
interface Waiter {
  readonly user: User;
  readonly grant: () => void;
}

/**
 * A counting semaphore that is fair between users. A freed permit goes to the earliest waiter whose
 * user holds the fewest permits. However many queries one user submits, a user without a permit
 * waits for only one of those queries to end.
 */
export class FairSemaphore {
  #free: number;
  readonly #held = new Map<User, number>();
  readonly #waiting: Waiter[] = [];

  constructor(count: number) {
    this.#free = count;
  }

  /**
   * Resolves with an idempotent function that releases the permit. Rejects if `signal` is aborted
   * first.
   */
  async acquire(user: User, signal: StopSignal): Promise<() => void> {
    signal.throwIfAborted();
    if (this.#free > 0) {
      this.#free--;
      this.#count(user, 1);
    } else await this.#wait(user, signal);
    let isHeld = true;
    return () => {
      if (isHeld) this.#release(user);
      isHeld = false;
    };
  }

  #wait(user: User, signal: StopSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const waiting = {
        user,
        grant: () => {
          signal.removeEventListener('abort', onAbort);
          resolve();
        },
      };
      const onAbort = (): void => {
        this.#waiting.splice(this.#waiting.indexOf(waiting), 1);
        reject(signal.reason);
      };
      signal.addEventListener('abort', onAbort);
      this.#waiting.push(waiting);
    });
  }

  #release(user: User): void {
    this.#count(user, -1);
    let next = 0;
    for (let i = 1; i < this.#waiting.length; i++)
      if (this.#heldBy(i) < this.#heldBy(next)) next = i;
    const [waiting] = this.#waiting.splice(next, 1);
    if (waiting === undefined) this.#free++;
    else {
      this.#count(waiting.user, 1);
      waiting.grant();
    }
  }

  #heldBy(waiting: number): number {
    return this.#held.get(this.#waiting[waiting]!.user) ?? 0;
  }

  #count(user: User, change: number): void {
    const held = (this.#held.get(user) ?? 0) + change;
    if (held === 0) this.#held.delete(user);
    else this.#held.set(user, held);
  }
}
