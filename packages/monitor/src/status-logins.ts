import {
  BoundedCache,
  ErrorCode,
  TaosError,
  userOfLogin,
  waitAtMost,
  type Clock,
} from '@tdnode/common';
import {
  NetworkError,
  type LoginClient,
  type MnodeService,
  type UserMeta,
} from '@tdnode/contracts';
import type { Login } from '@tdnode/rpc';
import type { SqlService } from '@tdnode/coordinator';

/** How long a known login waits for the mnode leader. */
const WAIT_MS = 1_000;
/** How long a login stays known after the leader last accepted it: an outage may last a night. */
const KNOWN_MS = 12 * 3_600_000;
const MAX_USERS = 1_000;
/** A user's password and tokens. */
const MAX_PASSWORDS = 16;

interface KnownUser {
  readonly meta: UserMeta;
  /** By password, in monotonic ms. */
  readonly acceptedAt: Map<string, number>;
}

/** Dependencies of `StatusLogins`. */
interface StatusLoginOptions {
  readonly service: Pick<SqlService, 'authenticate'>;
  readonly mnode: Pick<MnodeService, 'user' | 'onChange'>;
  readonly clock: Clock;
}

/**
 * Checks the logins of `/metrics` and `/events`, which are needed most when there is no mnode
 * leader. The leader is always asked. If it does not respond, a login that it has accepted for these
 * routes still counts, with the rights that it had. A change of the user ends that.
 */
export class StatusLogins {
  readonly #options: StatusLoginOptions;
  readonly #users = new BoundedCache<string, KnownUser>(MAX_USERS);

  constructor(options: StatusLoginOptions) {
    this.#options = options;
    options.mnode.onChange(({ user }) => {
      if (user === undefined) return;
      for (const login of this.#users.keys())
        if (login === user || userOfLogin(login) === user) this.#users.delete(login);
    });
  }

  /** Rejects with TaosError unless the login is accepted. */
  async check(login: Login, client: LoginClient): Promise<void> {
    const verdict = this.#askLeader(login, client);
    try {
      await waitAtMost(WAIT_MS, verdict);
    } catch (error) {
      if (!isLeaderMissing(error)) throw error;
    }
    if (!this.#isKnown(login)) await verdict;
  }

  /** The rights of a user whose login has just been checked. */
  async user(name: string): Promise<UserMeta> {
    return this.#users.get(name)?.meta ?? this.#options.mnode.user(name);
  }

  #isKnown({ user, password }: Login): boolean {
    const acceptedAt = this.#users.get(user)?.acceptedAt.get(password) ?? -Infinity;
    return this.#options.clock.monotonic() - acceptedAt < KNOWN_MS;
  }

  async #askLeader({ user, password }: Login, client: LoginClient): Promise<void> {
    try {
      const meta = await this.#options.service.authenticate(user, password, client);
      this.#remember({ user, password }, meta);
    } catch (error) {
      if (!isLeaderMissing(error)) this.#users.get(user)?.acceptedAt.delete(password);
      throw error;
    }
  }

  #remember({ user, password }: Login, meta: UserMeta): void {
    const known = this.#users.get(user);
    const isUnchanged = known?.meta.passwordId === meta.passwordId;
    const acceptedAt = isUnchanged
      ? known.acceptedAt
      : new BoundedCache<string, number>(MAX_PASSWORDS);
    acceptedAt.set(password, this.#options.clock.monotonic());
    this.#users.set(user, { meta, acceptedAt });
  }
}

/** Such an error says nothing about the login. */
function isLeaderMissing(error: unknown): boolean {
  if (error instanceof NetworkError) return true;
  return error instanceof TaosError && error.code === ErrorCode.MND_NOT_READY;
}
