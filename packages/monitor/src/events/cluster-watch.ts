import { setTimeout as pause } from 'node:timers/promises';
import { ErrorCode, TaosError, releaseName, errorMessageOf, type Clock } from '@tdnode/common';
import type { MnodeService, Session, UserMeta } from '@tdnode/contracts';
import type { MemoryReport } from '../memory-report.ts';
import type { StatementMeter } from '../statement-meter.ts';
import {
  databaseEntries,
  dnodeEntries,
  namedRows,
  vnodeEntries,
  type Row,
} from './cluster-rows.ts';
import {
  changeMessage,
  entriesOf,
  stateMessage,
  type Entries,
  type ConsoleView,
} from './console-view.ts';

/** Dependencies of `ClusterWatch`. */
export interface ClusterWatchOptions {
  readonly mnode: MnodeService;
  readonly clock: Clock;
  readonly meter: StatementMeter;
  readonly version: string;
  readonly timezone: string;
  /** 0 before this dnode has joined a cluster. */
  readonly dnodeId: () => number;
  readonly memory: () => MemoryReport;
  /** The bytes that await compaction in this dnode's vnodes. */
  readonly compactionBacklog: () => Promise<number>;
}

/** Polling intervals while a vnode is moving or lagging, and otherwise. */
const ACTIVE_POLL_MS = 500;
const IDLE_POLL_MS = 1000;

/** An empty line is sent at least this often, so that both sides detect a dead connection. */
const KEEPALIVE_MS = 10_000;

/** Interval between polls of the local vnodes' compaction backlog. */
const BACKLOG_MS = 5000;

/** The limit of concurrent consoles, each of which holds a connection. */
const MAX_WATCHERS = 200;

/** The result of one poll, which is the same for all users. */
interface PollResult {
  readonly dnodes: Entries;
  readonly vnodes: readonly Row[];
  readonly statements: Entries;
  readonly memory: Entries;
  /** The mnode's error; empty if it responded. */
  readonly trouble: string;
}

const nothing: Entries = new Map();

/**
 * Streams cluster changes to consoles. One poll of the mnode leader serves all consoles of this
 * dnode, and each gets the difference from what it was last sent. Without consoles, nothing is
 * polled.
 *
 * Invariants: a console gets at most two changes a second, and a slow reader gets fewer, larger
 * ones. A user sees only the databases that `show databases` lists for that user. The stream ends
 * when the user is dropped or the password changes.
 */
export class ClusterWatch {
  readonly #options: ClusterWatchOptions;
  readonly #closing = new AbortController();
  #watchers = 0;
  #latest: PollResult = {
    dnodes: nothing,
    vnodes: [],
    statements: nothing,
    memory: nothing,
    trouble: '',
  };
  #polling: Promise<void> | undefined;
  #polledAt = -Infinity;
  #backlog = 0;
  #backlogPolledAt = -Infinity;

  constructor(options: ClusterWatchOptions) {
    this.#options = options;
  }

  /** Whether the limit of consoles has been reached. */
  get isFull(): boolean {
    return this.#watchers >= MAX_WATCHERS;
  }

  /**
   * Yields the messages for one console until `signal` aborts, the watch closes, the user is
   * dropped or the password changes.
   */
  async *follow(user: string, signal: AbortSignal): AsyncGenerator<string> {
    const { clock, mnode } = this.#options;
    const ended = AbortSignal.any([signal, this.#closing.signal]);
    const login = await mnode.user(user);
    this.#watchers++;
    try {
      let sent: ConsoleView | undefined;
      let sentAt = -Infinity;
      for (let number = 1; !ended.aborted;) {
        await this.#refresh();
        const current = await this.#currentUser(login);
        if (current?.passwordId !== login.passwordId) return;
        const view = await this.#viewFor(current, sent);
        const now = clock.now();
        const message =
          sent === undefined
            ? stateMessage(number, now, view)
            : changeMessage(number, now, sent, view);
        if (message !== undefined) number++;
        if (message !== undefined || clock.monotonic() - sentAt > KEEPALIVE_MS) {
          yield message ?? '\n';
          sentAt = clock.monotonic();
        }
        sent = view;
        await pause(this.#isActive() ? ACTIVE_POLL_MS : IDLE_POLL_MS, undefined, {
          signal: ended,
        }).catch(
          () => undefined, // aborted
        );
      }
    } finally {
      this.#watchers--;
    }
  }

  /** Ends all streams. */
  close(): void {
    this.#closing.abort();
  }

  /** Polls the mnode unless that was done recently; concurrent callers share one poll. */
  #refresh(): Promise<void> {
    const now = this.#options.clock.monotonic();
    if (this.#polling === undefined && now - this.#polledAt >= ACTIVE_POLL_MS - 50) {
      this.#polledAt = now;
      this.#polling = this.#poll().finally(() => (this.#polling = undefined));
    }
    return this.#polling ?? Promise.resolve();
  }

  async #poll(): Promise<void> {
    const { mnode } = this.#options;
    const session = this.#session('root');
    const own = { statements: this.#statements(), memory: this.#memory() };
    try {
      const dnodes = await dnodeEntries(await mnode.execute('show cluster dnodes', session));
      const vnodes = await namedRows(await mnode.execute('show cluster vnodes', session));
      this.#latest = { dnodes, vnodes, ...own, trouble: '' };
      await this.#pollBacklog();
    } catch (error) {
      this.#latest = { ...this.#latest, ...own, trouble: errorMessageOf(error) };
    }
  }

  async #pollBacklog(): Promise<void> {
    const now = this.#options.clock.monotonic();
    if (now - this.#backlogPolledAt < BACKLOG_MS) return;
    this.#backlogPolledAt = now;
    this.#backlog = await this.#options.compactionBacklog();
  }

  /**
   * Returns the user's current metadata, or undefined if the user was dropped. If the mnode does
   * not respond, returns `login`.
   */
  async #currentUser(login: UserMeta): Promise<UserMeta | undefined> {
    try {
      return await this.#options.mnode.user(login.name);
    } catch (error) {
      const isGone = error instanceof TaosError && error.code === ErrorCode.MND_INVALID_USER;
      return isGone ? undefined : login;
    }
  }

  async #viewFor(user: UserMeta, before: ConsoleView | undefined): Promise<ConsoleView> {
    const { mnode, version, dnodeId } = this.#options;
    const { dnodes, vnodes, statements, memory, trouble } = this.#latest;
    const databases = await mnode
      .execute('show databases', this.#session(user.name))
      .then(databaseEntries)
      .catch(() => before?.['databases'] ?? nothing); // `trouble` reports the failure
    const { name } = user;
    const privilege = highestRight(user);
    return {
      here: entriesOf([
        ['dnode', { id: dnodeId(), version, release: releaseName, user: name, privilege, trouble }],
      ]),
      dnodes,
      databases,
      vnodes: vnodeEntries(vnodes, databases),
      statements,
      memory,
      compaction: entriesOf([['backlog', { bytes: this.#backlog }]]),
    };
  }

  #statements(): Entries {
    const counts = this.#options.meter.counts().filter(({ buckets }) => buckets.at(-1)! > 0);
    return entriesOf(counts.map(({ kind, ...rest }) => [kind, rest]));
  }

  /** Rounded to MiB, so that an idle dnode produces few changes. */
  #memory(): Entries {
    const { limitBytes, parts } = this.#options.memory();
    const total = Object.values(parts).reduce((sum, part) => sum + part.usedBytes, 0);
    const all = Object.entries({ total: { usedBytes: total, limitBytes }, ...parts });
    return entriesOf(
      all.map(([name, part]) => [
        name,
        { bytes: coarse(part.usedBytes), limit: part.limitBytes && coarse(part.limitBytes) },
      ]),
    );
  }

  #isActive(): boolean {
    return this.#latest.vnodes.some(({ move, lag }) => move !== '' || Number(lag) > 0);
  }

  #session(user: string): Session {
    return { user, db: undefined, timezone: this.#options.timezone, dialect: 2 };
  }
}

function coarse(bytes: number): number {
  const MIB = 1024 ** 2;
  return Math.round(bytes / MIB) * MIB;
}

/**
 * Reduces a user's rights to what the console needs: whether the user may write to any database.
 */
function highestRight({ privilege, grants }: UserMeta): UserMeta['privilege'] {
  if (privilege === 'super' || grants === undefined) return privilege;
  return grants.some(({ write }) => write) ? 'writable' : 'readable';
}
