/**
 * What the mnode's master, on another dnode, said of users lately, so that a request costs no question: right
 * passwords and rights.
 *
 * Trusted only while changes are heard: a changed or dropped user is forgotten when the change arrives, and where
 * nothing arrived for FRESH_MS, not even that nothing changed, the mnode is asked again.
 */
import type { Clock } from '@tdnode/common';
import { CHANGE_WAIT_MS, type UserMeta } from '@tdnode/contracts';
import { VerifiedCredentials } from '@tdnode/rpc';

/** A mnode says at least once in CHANGE_WAIT_MS that nothing changed. */
const FRESH_MS = CHANGE_WAIT_MS + 5_000;
const MAX_USERS = 10_000;

/** See the head of this file. */
export class UserCache {
  readonly #clock: Clock;
  readonly #passwords: VerifiedCredentials;
  readonly #users = new Map<string, UserMeta>();
  /** Grows with everything that is forgotten: an answer that was asked for before is not remembered. */
  #generation = 0;
  /** When the last news came, by the monotonic clock. */
  #heardAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, passwords = new VerifiedCredentials(clock)) {
    this.#clock = clock;
    this.#passwords = passwords;
  }

  get generation(): number {
    return this.#generation;
  }

  /** All changes up to now are known. */
  heard(): void {
    this.#heardAt = this.#clock.monotonic();
  }

  /** Nobody listens to changes any more. */
  deafen(): void {
    this.#heardAt = Number.NEGATIVE_INFINITY;
  }

  /** The user by name, if that is known. */
  user(name: string): UserMeta | undefined {
    return this.#clock.monotonic() - this.#heardAt < FRESH_MS ? this.#users.get(name) : undefined;
  }

  /** The user, if this is known to be his password. */
  verified(name: string, password: string): UserMeta | undefined {
    const user = this.user(name);
    return user !== undefined && this.isRight(user, password) ? user : undefined;
  }

  /** Whether this was his password, if nothing has changed since. */
  wasRight(name: string, password: string): boolean {
    return this.#passwords.has(name, password);
  }

  /** Whether this is known to be the password of a user as the mnode describes him now. */
  isRight({ name, passwordId }: UserMeta, password: string): boolean {
    return this.#passwords.has(name, password, passwordId);
  }

  /** What the mnode answered to a question that was asked in `generation`. */
  remember(generation: number, user: UserMeta, password?: string): void {
    if (generation !== this.#generation) return;
    if (this.#users.size >= MAX_USERS) this.#users.clear();
    this.#users.set(user.name, user);
    if (password !== undefined) this.#passwords.remember(user.name, password, user.passwordId);
  }

  /** One user changed; undefined: nobody knows which. What is known of passwords holds for those that are the same. */
  forget(name: string | undefined): void {
    this.#generation++;
    if (name === undefined) this.#users.clear();
    else this.#users.delete(name);
  }
}
