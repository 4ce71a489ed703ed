import { releaseName, waitAtMost } from '@tdnode/common';
import type { UserMeta } from '@tdnode/contracts';
import type { DnodeHealth } from '@tdnode/dnode';
import type { MemoryReport } from '../memory-report.ts';
import type { StatementMeter } from '../statement-meter.ts';
import type { StatusLogins } from '../status-logins.ts';
import {
  ClusterPoll,
  type ClusterPollOptions,
  type Listing,
  type PollOutcome,
} from './cluster-poll.ts';
import { coarse, diskEntry } from './cluster-rows.ts';
import {
  changeMessage,
  entriesOf,
  stateMessage,
  type Entries,
  type ConsoleView,
} from './console-view.ts';

/** Dependencies of `ClusterWatch`. */
export interface ClusterWatchOptions extends ClusterPollOptions {
  readonly logins: Pick<StatusLogins, 'user'>;
  readonly meter: StatementMeter;
  readonly version: string;
  readonly health: () => DnodeHealth;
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

/** How long a poll may take before the last listing counts as old, while status reports succeed and otherwise. */
const ONLINE_WAIT_MS = 5000;
const OFFLINE_WAIT_MS = 1000;

const nothing: Entries = new Map();
const NO_LISTING: Omit<Listing, 'user'> = {
  at: 0,
  isActive: false,
  dnodes: nothing,
  disks: nothing,
  databases: nothing,
  vnodes: nothing,
};

/**
 * Streams cluster changes to consoles. One poll of the mnode leader serves all consoles of this
 * dnode, and each gets the difference from what it was last sent. Without consoles, nothing is
 * polled. Without a leader, the stream goes on with what this dnode knows by itself.
 *
 * Invariants: a console gets at most two changes a second, and a slow reader gets fewer, larger
 * ones. A user sees only the databases that `show databases` lists for that user. The stream ends
 * when the user is dropped or the password changes.
 */
export class ClusterWatch {
  readonly #options: ClusterWatchOptions;
  readonly #closing = new AbortController();
  readonly #leader: ClusterPoll;
  #watchers = 0;
  #backlog = 0;
  #backlogPolledAt = -Infinity;

  constructor(options: ClusterWatchOptions) {
    this.#options = options;
    this.#leader = new ClusterPoll(options);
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
    const { clock, logins } = this.#options;
    const ended = AbortSignal.any([signal, this.#closing.signal]);
    const login = await logins.user(user);
    this.#watchers++;
    try {
      let sent: ConsoleView | undefined;
      let sentAt = -Infinity;
      let number = 1;
      for await (const view of this.#views(login, ended)) {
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
      }
    } finally {
      this.#watchers--;
    }
  }

  /** Ends all streams. */
  close(): void {
    this.#closing.abort();
  }

  /** Yields a console's view after each poll, and while a poll is overdue. */
  async *#views(login: UserMeta, ended: AbortSignal): AsyncGenerator<ConsoleView> {
    let listing: Listing = { ...NO_LISTING, user: login };
    let trouble = '';
    let polling: Promise<PollOutcome> | undefined;
    while (!ended.aborted) {
      polling ??= this.#leader.poll(login);
      const waitMs = this.#options.health().isOnline ? ONLINE_WAIT_MS : OFFLINE_WAIT_MS;
      const outcome = await waitAtMost(waitMs, polling);
      if (outcome !== undefined) polling = undefined;
      switch (outcome?.kind) {
        case 'loggedOut':
          return;
        case 'listed':
          listing = outcome.listing;
          trouble = '';
          break;
        case 'failed':
          trouble = outcome.reason;
          break;
        case undefined:
          trouble ||= 'no mnode master responds';
          break;
      }
      await this.#pollBacklog();
      yield this.#viewOf(listing, trouble);
      await this.#options.clock.sleep(listing.isActive ? ACTIVE_POLL_MS : IDLE_POLL_MS, ended);
    }
  }

  async #pollBacklog(): Promise<void> {
    const now = this.#options.clock.monotonic();
    if (now - this.#backlogPolledAt < BACKLOG_MS) return;
    this.#backlogPolledAt = now;
    this.#backlog = await this.#options.compactionBacklog();
  }

  #viewOf({ user, at, dnodes, disks, databases, vnodes }: Listing, trouble: string): ConsoleView {
    const id = this.#options.dnodeId();
    const health = this.#options.health();
    const ownDisks = entriesOf(health.disks.map((disk) => diskEntry(id, disk)));
    const here = {
      id,
      version: this.#options.version,
      release: releaseName,
      user: user.name,
      privilege: highestRight(user),
      trouble,
      ...(trouble === '' ? {} : { listedAt: at }),
    };
    return {
      here: entriesOf([['dnode', here]]),
      peers: entriesOf(health.peers.map(({ dnodeId, ...peer }) => [dnodeId, peer])),
      dnodes,
      disks: new Map([...disks, ...ownDisks]),
      databases,
      vnodes,
      statements: this.#statements(),
      memory: this.#memory(),
      compaction: entriesOf([['backlog', { bytes: this.#backlog }]]),
    };
  }

  #statements(): Entries {
    const counts = this.#options.meter.counts().filter(({ buckets }) => buckets.at(-1)! > 0);
    return entriesOf(counts.map(({ kind, ...rest }) => [kind, rest]));
  }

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
}

/**
 * Reduces a user's rights to what the console needs: whether the user may write to any database.
 */
function highestRight({ privilege, grants }: UserMeta): UserMeta['privilege'] {
  if (privilege === 'super' || grants === undefined) return privilege;
  return grants.some(({ write }) => write) ? 'writable' : 'readable';
}
