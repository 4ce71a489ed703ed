/**
 * Watches the cluster while somebody looks: one question a turn at the mnode's master for all consoles of this dnode, and for each
 * of them the difference to what it was sent last. Nobody looking costs nothing.
 *
 * Invariants: at most two changes a second a console; a console that reads slowly gets fewer, larger ones; a user sees the databases
 * that `show databases` gives him, and hears nothing more when he is dropped or his password changed.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { ErrorCode, TaosError, releaseName, sentenceOf, type Clock } from '@tdnode/common';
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
import { changeMessage, entriesOf, stateMessage, type Entries, type Picture } from './picture.ts';

/** What a watch stands on. */
export interface ClusterWatchOptions {
  readonly mnode: MnodeService;
  readonly clock: Clock;
  readonly meter: StatementMeter;
  readonly version: string;
  readonly timezone: string;
  /** 0: it belongs to no cluster yet. */
  readonly dnodeId: () => number;
  readonly memory: () => MemoryReport;
  /** Bytes that wait for compaction in this dnode's vnodes. */
  readonly compactionBacklog: () => Promise<number>;
}

/** Between two questions while something moves, or was written lately, and while all is quiet. */
const LIVELY_MS = 500;
const QUIET_MS = 1000;

/** An empty line at least so often tells both sides that the other one is there. */
const SILENCE_MS = 10_000;

/** Between two questions to all vnodes of this dnode. */
const BACKLOG_MS = 5000;

/** Consoles at once; each holds a connection. */
const MAX_WATCHERS = 200;

/** What all users are shown alike, of one moment. */
interface Moment {
  readonly dnodes: Entries;
  readonly vnodes: readonly Row[];
  readonly statements: Entries;
  readonly memory: Entries;
  /** Why the mnode does not answer; empty: it does. */
  readonly trouble: string;
}

const nothing: Entries = new Map();

/** See the head of this file. */
export class ClusterWatch {
  readonly #options: ClusterWatchOptions;
  readonly #closing = new AbortController();
  #watchers = 0;
  #moment: Moment = {
    dnodes: nothing,
    vnodes: [],
    statements: nothing,
    memory: nothing,
    trouble: '',
  };
  #asking: Promise<void> | undefined;
  #askedAt = -Infinity;
  #backlog = 0;
  #backlogAskedAt = -Infinity;

  constructor(options: ClusterWatchOptions) {
    this.#options = options;
  }

  /** Whether one more console may look. */
  get isFull(): boolean {
    return this.#watchers >= MAX_WATCHERS;
  }

  /** The messages for one console, until `signal` or `close`; ends when its user is not the same any more. */
  async *follow(user: string, signal: AbortSignal): AsyncGenerator<string> {
    const { clock, mnode } = this.#options;
    const ended = AbortSignal.any([signal, this.#closing.signal]);
    const login = await mnode.user(user);
    this.#watchers++;
    try {
      let sent: Picture | undefined;
      let sentAt = -Infinity;
      for (let number = 1; !ended.aborted;) {
        await this.#refresh();
        const who = await this.#present(login);
        if (who?.passwordId !== login.passwordId) return;
        const picture = await this.#pictureFor(who, sent);
        const now = clock.now();
        const message =
          sent === undefined
            ? stateMessage(number, now, picture)
            : changeMessage(number, now, sent, picture);
        if (message !== undefined) number++;
        if (message !== undefined || clock.monotonic() - sentAt > SILENCE_MS) {
          yield message ?? '\n';
          sentAt = clock.monotonic();
        }
        sent = picture;
        await pause(this.#isLively() ? LIVELY_MS : QUIET_MS, undefined, { signal: ended }).catch(
          () => undefined, // ended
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

  /** Asks the mnode, once for all who want to know at this time. */
  #refresh(): Promise<void> {
    const now = this.#options.clock.monotonic();
    if (this.#asking === undefined && now - this.#askedAt >= LIVELY_MS - 50) {
      this.#askedAt = now;
      this.#asking = this.#ask().finally(() => (this.#asking = undefined));
    }
    return this.#asking ?? Promise.resolve();
  }

  async #ask(): Promise<void> {
    const { mnode } = this.#options;
    const session = this.#session('root');
    const own = { statements: this.#statements(), memory: this.#memory() };
    try {
      const dnodes = await dnodeEntries(await mnode.execute('show cluster dnodes', session));
      const vnodes = await namedRows(await mnode.execute('show cluster vnodes', session));
      this.#moment = { dnodes, vnodes, ...own, trouble: '' };
      await this.#askBacklog();
    } catch (error) {
      this.#moment = { ...this.#moment, ...own, trouble: sentenceOf(error) };
    }
  }

  async #askBacklog(): Promise<void> {
    const now = this.#options.clock.monotonic();
    if (now - this.#backlogAskedAt < BACKLOG_MS) return;
    this.#backlogAskedAt = now;
    this.#backlog = await this.#options.compactionBacklog();
  }

  /** The user as he is now; undefined: he was dropped. A mnode that does not answer says nothing about users. */
  async #present(login: UserMeta): Promise<UserMeta | undefined> {
    try {
      return await this.#options.mnode.user(login.name);
    } catch (error) {
      const isGone = error instanceof TaosError && error.code === ErrorCode.MND_INVALID_USER;
      return isGone ? undefined : login;
    }
  }

  async #pictureFor(user: UserMeta, before: Picture | undefined): Promise<Picture> {
    const { mnode, version, dnodeId } = this.#options;
    const { dnodes, vnodes, statements, memory, trouble } = this.#moment;
    const databases = await mnode
      .execute('show databases', this.#session(user.name))
      .then(databaseEntries)
      .catch(() => before?.['databases'] ?? nothing); // `trouble` says so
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

  /** In whole MiB, so that an idle dnode has little to tell. */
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

  #isLively(): boolean {
    return this.#moment.vnodes.some(({ move, lag }) => move !== '' || Number(lag) > 0);
  }

  #session(user: string): Session {
    return { user, db: undefined, timezone: this.#options.timezone, dialect: 2 };
  }
}

function coarse(bytes: number): number {
  const MIB = 1024 ** 2;
  return Math.round(bytes / MIB) * MIB;
}

/** What a page needs to know of rights: whether there is anything that this user may write. */
function highestRight({ privilege, grants }: UserMeta): UserMeta['privilege'] {
  if (privilege === 'super' || grants === undefined) return privilege;
  return grants.some(({ write }) => write) ? 'writable' : 'readable';
}
