/**
 * Logic shared by subscriptions and consumers: waiting for a message, rechecking read rights, and
 * periodic background work.
 */
import {
  ErrorCode,
  TaosError,
  requireAccess,
  requireAccessTo,
  type Access,
  type Account,
} from '@tdnode/common';
import type { TopicDefinition } from '@tdnode/contracts';
import type { SelectEnvironment } from '../select/select.ts';
import { isTransient } from './feed-requests.ts';
import type { FeedMessage } from './feed-types.ts';
import type { TopicReader } from './topic-reader.ts';
import { Waker } from './waker.ts';

/** A waiting poll checks the user's rights at least this often, ms. */
const RIGHTS_MS = 1000;

/**
 * Throws MND_NO_RIGHTS unless the user may read the database now, or RPC_AUTH_FAILURE if the user
 * has been dropped. For a source with one table, a grant on any table passes here, since planning
 * the source checks that table. `topic` is given if the client has not named the database itself.
 */
export async function requireRead(
  { mnode }: SelectEnvironment,
  name: string,
  { db, hasOneTable }: { readonly db: string; readonly hasOneTable: boolean },
  topic = '',
): Promise<void> {
  const user = mnode.peekUser?.(name) ?? (await mnode.user(name).catch(asFailedLogin));
  const access: Access = { db, right: 'read', isPerTable: hasOneTable };
  if (topic === '') requireAccess(user, [access]);
  else requireAccessTo(`topic ${topic}`, user, access);
}

/** Like `requireRead`, for a topic that a client has named. */
export function requireReadTopic(
  environment: SelectEnvironment,
  user: string,
  { db, name, sourceUid }: TopicDefinition,
): Promise<void> {
  return requireRead(environment, user, { db, hasOneTable: sourceUid !== 0 }, name);
}

/** Like `requireRead`, for a reader that is open. It also follows changed grants and tags. */
export async function recheckRead(
  environment: SelectEnvironment,
  user: string,
  reader: TopicReader,
): Promise<void> {
  const { db, table } = reader.source;
  await requireRead(environment, user, { db, hasOneTable: table !== undefined });
  await reader.followRights();
}

/** Reports a dropped user as a failed login, as for a changed password. */
function asFailedLogin(error: unknown): never {
  if (!(error instanceof TaosError) || error.code !== ErrorCode.MND_INVALID_USER) throw error;
  throw new TaosError(ErrorCode.RPC_AUTH_FAILURE, undefined, {
    detail: error.detail ?? error.message,
  });
}

/** Polls the topics of one client. */
export class Polling {
  /** Least recently served first. */
  readonly topics: TopicReader[] = [];
  readonly #environment: SelectEnvironment;
  readonly #user: string;
  readonly #account: Account;
  readonly #polls: Waker;
  readonly #background: Waker;
  /** The last non-transient error of the background work. Polls throw it until a run succeeds. */
  #backgroundError: unknown;
  #isClosed = false;

  /** Aborting the account closes the topics, and polls then throw its reason. */
  constructor(environment: SelectEnvironment, user: string, account: Account) {
    this.#polls = new Waker(environment.clock);
    this.#background = new Waker(environment.clock);
    this.#account = account;
    account.addEventListener('abort', () => this.close());
    this.#environment = environment;
    this.#user = user;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Wakes a waiting poll. */
  readonly wake = (): void => this.#polls.wake();

  /** Implements `FeedReader.poll`. */
  async poll(waitMs: number): Promise<FeedMessage | undefined> {
    const { clock } = this.#environment;
    const deadline = clock.monotonic() + waitMs;
    for (;;) {
      const mayRead = await this.#mayRead();
      this.#account.throwIfAborted();
      if (this.#isClosed) return undefined;
      if (this.#backgroundError !== undefined) throw this.#backgroundError;
      const message = mayRead ? this.#take() : undefined;
      const leftMs = deadline - clock.monotonic();
      if (message !== undefined || leftMs <= 0) return message;
      await this.#polls.wait(Math.min(leftMs, RIGHTS_MS));
    }
  }

  /**
   * Runs `work` repeatedly until `close`, with a pause before each run. After it fails with a
   * non-transient error, polls throw that error until a run succeeds.
   */
  repeat(pauseMs: () => number, work: () => Promise<void>): void {
    void (async () => {
      for (
        await this.#background.wait(pauseMs());
        !this.#isClosed;
        await this.#background.wait(pauseMs())
      ) {
        for (const { readers } of this.topics) for (const one of readers.values()) one.giveBack();
        try {
          await work();
          this.#backgroundError = undefined;
        } catch (error) {
          if (!isTransient(error)) this.#backgroundError = error;
          this.wake();
        }
      }
    })();
  }

  close(): void {
    this.#isClosed = true;
    for (const topic of this.topics) topic.close();
    this.#background.wake();
    this.wake();
  }

  /** Checks the user's read rights. Returns false while the mnode is unavailable. */
  async #mayRead(): Promise<boolean> {
    try {
      for (const topic of this.topics) await recheckRead(this.#environment, this.#user, topic);
      return true;
    } catch (error) {
      if (isTransient(error)) return false;
      throw error;
    }
  }

  #take(): FeedMessage | undefined {
    for (const [at, topic] of this.topics.entries()) {
      const message = topic.take();
      if (message === undefined) continue;
      this.topics.push(...this.topics.splice(at, 1));
      return message;
    }
    return undefined;
  }
}
