import { BoundedCache, type Clock } from '@tdnode/common';
import { CHANGE_WAIT_MS, type UserMeta } from '@tdnode/contracts';
import { VerifiedCredentials } from '@tdnode/rpc';

/**
 * How long the cache is trusted after a successful poll for catalog changes. A poll returns at
 * least once per `CHANGE_WAIT_MS`, even without changes.
 */
const FRESH_MS = CHANGE_WAIT_MS + 5_000;
const MAX_USERS = 10_000;

/**
 * Caches the users and verified passwords of a remote mnode leader, so that a request needs no call
 * to it.
 *
 * The cache is trusted only while catalog changes are being followed. A changed or dropped user is
 * evicted when the change arrives, and lookups miss if no poll has succeeded for `FRESH_MS`.
 */
export class UserCache {
  readonly #clock: Clock;
  readonly #passwords: VerifiedCredentials;
  readonly #users = new BoundedCache<string, UserMeta>(MAX_USERS);
  /** Incremented by each invalidation, so that a response requested before it is not cached. */
  #generation = 0;
  /** The time of the last successful poll, on the monotonic clock. */
  #freshAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, passwords = new VerifiedCredentials(clock)) {
    this.#clock = clock;
    this.#passwords = passwords;
  }

  get generation(): number {
    return this.#generation;
  }

  /** Records that all changes so far are known. */
  markFresh(): void {
    this.#freshAt = this.#clock.monotonic();
  }

  /** Distrusts the cache, because changes are not being followed. */
  markStale(): void {
    this.#freshAt = Number.NEGATIVE_INFINITY;
  }

  /** Returns the cached user, if the cache is fresh. */
  user(name: string): UserMeta | undefined {
    return this.#clock.monotonic() - this.#freshAt < FRESH_MS ? this.#users.get(name) : undefined;
  }

  /** Returns the cached user, if the password has been verified for it. */
  verifiedUser(name: string, password: string): UserMeta | undefined {
    const user = this.user(name);
    return user !== undefined && this.isVerified(user, password) ? user : undefined;
  }

  /** Whether the password was verified at some time. It may have been changed since. */
  wasVerified(name: string, password: string): boolean {
    return this.#passwords.has(name, password);
  }

  /**
   * Whether the password was verified under the user's current `passwordId`, a value that changes
   * with the password.
   */
  isVerified({ name, passwordId }: UserMeta, password: string): boolean {
    return this.#passwords.has(name, password, passwordId);
  }

  /**
   * Caches a user, and `password` as verified. `generation` is the value read before the user was
   * requested; if there was an invalidation since, nothing is cached.
   */
  remember(generation: number, user: UserMeta, password?: string): void {
    if (generation !== this.#generation) return;
    this.#users.set(user.name, user);
    if (password !== undefined) this.#passwords.remember(user.name, password, user.passwordId);
  }

  /**
   * Evicts one user, or all if `name` is undefined. Verified passwords are kept, and stay valid
   * while their `passwordId` is unchanged.
   */
  forget(name: string | undefined): void {
    this.#generation++;
    if (name === undefined) this.#users.clear();
    else this.#users.delete(name);
  }
}
