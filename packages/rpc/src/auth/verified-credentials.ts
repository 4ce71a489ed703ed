import { BoundedCache, systemClock, tokenOwner, type Clock } from '@tdnode/common';

const ENTRIES_MAX = 10_000;
/**
 * API tokens are verified again after this time, because a token expires without any metadata
 * change that would invalidate its entry.
 */
const TOKEN_MS = 30_000;

interface Verified {
  readonly passwordId: string;
  /** Expiry, on the monotonic clock. */
  readonly until: number;
}

/**
 * A bounded cache of verified passwords, which saves a scrypt per request. An entry is valid while
 * its user's `passwordId`, an opaque value that changes with the password, stays the same. It
 * therefore survives a change of the mnode leader but not of the password.
 *
 * Passwords are kept in plain text, but only in memory, where the HTTP servers already keep the
 * headers that carry them. A `Map` compares the randomly seeded hash of a key before any
 * characters, so lookup time reveals nothing about a guess.
 */
export class VerifiedCredentials {
  /** By user and password. Insertion order makes the oldest entry the first to be evicted. */
  readonly #entries = new BoundedCache<string, Verified>(ENTRIES_MAX);
  readonly #clock: Pick<Clock, 'monotonic'>;

  constructor(clock: Pick<Clock, 'monotonic'> = systemClock) {
    this.#clock = clock;
  }

  /** Whether the password was verified under `passwordId`, or under any id if that is omitted. */
  has(user: string, password: string, passwordId?: string): boolean {
    const known = this.#entries.get(keyOf(user, password));
    if (known === undefined) return false;
    if (known.until !== Infinity && known.until < this.#clock.monotonic()) return false;
    return passwordId === undefined || known.passwordId === passwordId;
  }

  remember(user: string, password: string, passwordId: string): void {
    const isToken = tokenOwner(password) !== undefined;
    const until = isToken ? this.#clock.monotonic() + TOKEN_MS : Infinity;
    this.#entries.set(keyOf(user, password), { passwordId, until });
  }
}

/** User names cannot contain NUL, so keys are unambiguous. */
function keyOf(user: string, password: string): string {
  return `${user}\0${password}`;
}
