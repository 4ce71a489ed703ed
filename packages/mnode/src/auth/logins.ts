/**
 * Whether passwords are right, for many who ask at the same time, some of them in order to be in the way of the others.
 *
 * What was right is remembered, and what was wrong for ten seconds; both only as long as the password is the same. Whoever
 * asks the same at the same time gets the same answer. Everything else is hashed by turns: first for the address that has
 * caused fewest hashes lately, there for the user, and then for the connection. So guessing holds up those who guess.
 */
import type { Clock } from '@tdnode/common';
import type { LoginClient } from '@tdnode/contracts';
import type { VerifiedCredentials } from '@tdnode/rpc';
import { compareCosts, type Costs, type HashPlace } from './hash-turns.ts';
import { verifyPassword, type PasswordHash } from './password.ts';
import { RecentCosts } from './recent-costs.ts';

/** How long a wrong password is answered from memory. */
const WRONG_MS = 10_000;
const WRONG_MAX = 1000;

/** Whose password it should be. */
export interface LoginUser extends PasswordHash {
  readonly name: string;
  /** See `UserMeta`. */
  readonly passwordId: string;
}

/** One question, and all who asked it. */
interface Question {
  readonly clients: (LoginClient | undefined)[];
  readonly answer: Promise<boolean>;
}

type Verify = typeof verifyPassword;

/** See the head of this file. */
export class Logins {
  readonly #clock: Clock;
  readonly #verified: VerifiedCredentials;
  readonly #verify: Verify;
  readonly #costs: RecentCosts;
  readonly #questions = new Map<string, Question>();
  /** Until when they are known to be wrong. */
  readonly #wrong = new Map<string, number>();

  constructor(clock: Clock, verified: VerifiedCredentials, verify: Verify = verifyPassword) {
    this.#clock = clock;
    this.#verified = verified;
    this.#verify = verify;
    this.#costs = new RecentCosts(clock);
  }

  /** Whether `password` is the user's; throws TaosError 9 where too many wait. `client`: see `MnodeService`. */
  async isRight(user: LoginUser, password: string, client?: LoginClient): Promise<boolean> {
    if (this.#verified.has(user.name, password, user.passwordId)) return true;
    const name = questionOf(user, password);
    if ((this.#wrong.get(name) ?? 0) > this.#clock.monotonic()) return false;
    const known = this.#questions.get(name);
    if (known !== undefined) {
      known.clients.push(client);
      return known.answer;
    }
    const clients = [client];
    const answer = this.#ask(user, password, this.#placeOf(user.name, clients));
    this.#questions.set(name, { clients, answer });
    return answer;
  }

  /** Where a question stands: as the best of those who ask it. */
  #placeOf(user: string, clients: readonly (LoginClient | undefined)[]): HashPlace {
    const costs = (client: LoginClient | undefined): Costs =>
      keysOf(user, client).map((key) => this.#costs.of(key));
    return {
      costs: () => clients.map(costs).toSorted(compareCosts)[0]!,
      isGone: () => clients.every((client) => client?.isGone() === true),
      onTurn: () => this.#costs.note(keysOf(user, clients[0])),
    };
  }

  async #ask(user: LoginUser, password: string, place: HashPlace): Promise<boolean> {
    const name = questionOf(user, password);
    try {
      const isRight = await this.#verify(password, user, place);
      if (isRight) this.#verified.remember(user.name, password, user.passwordId);
      else this.#rememberWrong(name);
      return isRight;
    } finally {
      this.#questions.delete(name);
    }
  }

  #rememberWrong(question: string): void {
    const now = this.#clock.monotonic();
    this.#wrong.delete(question);
    this.#wrong.set(question, now + WRONG_MS);
    for (const [oldest, until] of this.#wrong) {
      if (this.#wrong.size <= WRONG_MAX && until > now) return;
      this.#wrong.delete(oldest);
    }
  }
}

/** Names hold no NUL. */
function questionOf({ name, passwordId }: LoginUser, password: string): string {
  return `${name}\0${passwordId}\0${password}`;
}

/** Whom a hash counts for: an address, a user there, and a connection. */
function keysOf(user: string, client: LoginClient | undefined): string[] {
  if (client === undefined) return [];
  const { address } = client;
  const host = address.slice(0, Math.max(0, address.lastIndexOf(':')));
  return [host, `${host} ${user}`, address];
}
