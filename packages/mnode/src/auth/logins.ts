import { BoundedCache, type Clock } from '@tdnode/common';
import type { LoginClient } from '@tdnode/contracts';
import type { VerifiedCredentials } from '@tdnode/rpc';
import { compareCosts, type Costs, type HashTicket } from './hash-queue.ts';
import { verifyPassword, type PasswordHash } from './password.ts';
import { RecentCosts } from './recent-costs.ts';

/** How long a wrong password stays cached. */
const WRONG_MS = 10_000;
const WRONG_MAX = 1000;
const PROVED_MAX = 10_000;

/** The user whose password is checked. */
export interface LoginUser extends PasswordHash {
  readonly name: string;
  /** Changes with the password or the tokens, which invalidates cached results. */
  readonly passwordId: string;
}

/** A verification in progress, and the clients that wait for it. */
interface PendingCheck {
  readonly clients: (LoginClient | undefined)[];
  readonly result: Promise<boolean>;
}

type Verify = typeof verifyPassword;

/**
 * Verifies passwords so that a client that guesses cannot starve the others.
 *
 * Correct passwords are cached, and wrong ones for ten seconds; a password change invalidates both.
 * Concurrent identical attempts share one hash. Other attempts queue, ordered by the number of
 * hashes recently caused by their host, then by their user on that host, then by their connection.
 */
export class Logins {
  readonly #clock: Clock;
  readonly #verified: VerifiedCredentials;
  readonly #verify: Verify;
  readonly #costs: RecentCosts;
  readonly #pending = new Map<string, PendingCheck>();
  /** Expiry time of each cached wrong attempt. */
  readonly #wrong = new Map<string, number>();
  /** By user, the `passwordId` for which a correct SCRAM proof has waited for a hash. */
  readonly #proved = new BoundedCache<string, string>(PROVED_MAX);

  constructor(clock: Clock, verified: VerifiedCredentials, verify: Verify = verifyPassword) {
    this.#clock = clock;
    this.#verified = verified;
    this.#verify = verify;
    this.#costs = new RecentCosts(clock);
  }

  /**
   * Returns whether `password` is the user's. Throws RPC_TOO_SLOW if the hash queue is full or all
   * waiting clients have disconnected. `client` determines the priority in that queue.
   */
  async isCorrect(user: LoginUser, password: string, client?: LoginClient): Promise<boolean> {
    if (this.#verified.has(user.name, password, user.passwordId)) return true;
    const name = attemptKey(user, password);
    if ((this.#wrong.get(name) ?? 0) > this.#clock.monotonic()) return false;
    const known = this.#pending.get(name);
    if (known !== undefined) {
      known.clients.push(client);
      return known.result;
    }
    const clients = [client];
    const result = this.#verifyAndCache(user, password, this.#ticketFor(user.name, clients));
    this.#pending.set(name, { clients, result });
    return result;
  }

  /**
   * Makes a SCRAM proof, which is cheap to check, wait for a hash like a password, so that it is no
   * faster way to guess. `provedId` is the user's `passwordId` if the proof is correct, and `sample`
   * is any user's hash. Throws like `isCorrect`.
   */
  async throttleProof(
    user: string,
    provedId: string | undefined,
    sample: PasswordHash,
    client: LoginClient,
  ): Promise<void> {
    if (provedId !== undefined) {
      if (this.#proved.get(user) === provedId) return;
      this.#proved.set(user, provedId); // at once, so that a pool's connections share one hash
    }
    await this.#verify('', sample, this.#ticketFor(user, [client]));
  }

  /**
   * A verification that several clients share has the priority of the one with the lowest recent
   * costs, and is charged to the first.
   */
  #ticketFor(user: string, clients: readonly (LoginClient | undefined)[]): HashTicket {
    const costs = (client: LoginClient | undefined): Costs =>
      keysOf(user, client).map((key) => this.#costs.of(key));
    return {
      costs: () => clients.map(costs).toSorted(compareCosts)[0]!,
      isAbandoned: () => clients.every((client) => client?.isGone() === true),
      onStart: () => this.#costs.charge(keysOf(user, clients[0])),
    };
  }

  async #verifyAndCache(user: LoginUser, password: string, ticket: HashTicket): Promise<boolean> {
    const name = attemptKey(user, password);
    try {
      const isCorrect = await this.#verify(password, user, ticket);
      if (isCorrect) this.#verified.remember(user.name, password, user.passwordId);
      else this.#rememberWrong(name);
      return isCorrect;
    } finally {
      this.#pending.delete(name);
    }
  }

  #rememberWrong(key: string): void {
    const now = this.#clock.monotonic();
    this.#wrong.delete(key);
    this.#wrong.set(key, now + WRONG_MS);
    for (const [oldest, until] of this.#wrong) {
      if (this.#wrong.size <= WRONG_MAX && until > now) return;
      this.#wrong.delete(oldest);
    }
  }
}

/** The key is unambiguous because names contain no NUL. */
function attemptKey({ name, passwordId }: LoginUser, password: string): string {
  return `${name}\0${passwordId}\0${password}`;
}

/**
 * Returns the keys that a hash is charged to: the host, the user on that host, and the connection.
 */
function keysOf(user: string, client: LoginClient | undefined): string[] {
  if (client === undefined) return [];
  const { address } = client;
  const host = address.slice(0, Math.max(0, address.lastIndexOf(':')));
  return [host, `${host} ${user}`, address];
}
