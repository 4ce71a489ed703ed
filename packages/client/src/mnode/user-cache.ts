import { BoundedCache, userOfLogin, type Clock } from '@tdnode/common';
import type { UserMeta } from '@tdnode/contracts';
import { VerifiedCredentials } from '@tdnode/rpc';

const MAX_USERS = 10_000;

/**
 * Caches the users and verified passwords of a remote mnode leader, so that a request needs no call
 * to it.
 *
 * The cache is trusted only while catalog changes are being followed. A changed or dropped user is
 * evicted when the change arrives, and lookups miss once the lease of the last poll has ended.
 */
export class UserCache {
  readonly #clock: Clock;
  readonly #passwords: VerifiedCredentials;
  readonly #users = new BoundedCache<string, UserMeta>(MAX_USERS);
  /** Incremented by each invalidation, so that a response requested before it is not cached. */
  #generation = 0;
  /** The end of the lease, on the monotonic clock. */
  #leaseEnd = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, passwords = new VerifiedCredentials(clock)) {
    this.#clock = clock;
    this.#passwords = passwords;
  }

  get generation(): number {
    return this.#generation;
  }

  /** For how much longer the cache is trusted. */
  get leaseMs(): number {
    return Math.max(0, this.#leaseEnd - this.#clock.monotonic());
  }

  /** Records that all changes so far are known. */
  markFresh(leaseEnd: number): void {
    this.#leaseEnd = Math.max(this.#leaseEnd, leaseEnd);
  }

  /** Distrusts the cache, because changes are not being followed. */
  markStale(): void {
    this.#leaseEnd = Number.NEGATIVE_INFINITY;
  }

  /** Returns the cached user, if the cache is fresh. */
  user(name: string): UserMeta | undefined {
    return this.#clock.monotonic() < this.#leaseEnd ? this.#users.get(name) : undefined;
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
   * Evicts one user with its limited tokens, or all if `name` is undefined. Verified passwords are kept, and stay valid
   * while their `passwordId` is unchanged.
   */
  forget(name: string | undefined): void {
    this.#generation++;
    if (name === undefined) return this.#users.clear();
    for (const login of this.#users.keys())
      if (login === name || userOfLogin(login) === name) this.#users.delete(login);
  }
}
