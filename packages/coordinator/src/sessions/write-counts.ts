import { userOfLogin } from '@tdnode/common';
import type { UserWrites } from '@tdnode/contracts';

type Counter = { -readonly [Name in keyof UserWrites]: UserWrites[Name] };

/** Counts the writes of one thread by user, for `show user usage`. */
export class WriteCounts {
  readonly #byUser = new Map<string, Counter>();

  add(login: string, rows: number, refusedRows: number): void {
    const counter = this.#counterOf(login);
    counter.writes++;
    counter.rows += rows;
    counter.refusedRows += refusedRows;
  }

  addFailure(login: string): void {
    const counter = this.#counterOf(login);
    counter.writes++;
    counter.failedWrites++;
  }

  list(): UserWrites[] {
    return Array.from(this.#byUser.values(), (counter) => ({ ...counter }));
  }

  #counterOf(login: string): Counter {
    const user = userOfLogin(login);
    let counter = this.#byUser.get(user);
    if (counter === undefined) {
      counter = { user, writes: 0, failedWrites: 0, rows: 0, refusedRows: 0 };
      this.#byUser.set(user, counter);
    }
    return counter;
  }
}
