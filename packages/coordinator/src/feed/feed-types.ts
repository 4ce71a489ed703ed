/** The change feed's interface for protocol adapters (docs/internals/protocols/feed.md). */
import type { Batch, Precision, StrVector, SubmitMode } from '@tdnode/common';
import type { FeedEvent, FeedSchema } from '@tdnode/contracts';
import type { SqlResultColumn } from '../sql-service.ts';

/**
 * Rows of one schema from one vgroup. Each table's rows are in the order in which they were
 * written.
 */
export interface FeedRows {
  readonly columns: readonly SqlResultColumn[];
  readonly precision: Precision;
  /** Never empty. Timestamps are integers in units of `precision`, as in query results. */
  readonly batch: Batch;
  /** The supertable or table that was read. */
  readonly source: string;
  /** In topics of a supertable or database, the table of each row. Undefined for a select. */
  readonly tables: StrVector | undefined;
  /** In the feed of a database, the buffer of `batch` and `tables`, which the reader may free. */
  readonly frame?: Uint8Array;
  /** For a pipe: what the rows do to stored ones. Erased rows have only their timestamps. */
  readonly mode?: SubmitMode;
  /** For a pipe that reads with ids. `tables` then has uids. */
  readonly ids?: FeedSchema['ids'];
  /** Only for a pipe: the events before the next rows. The batch is then empty. */
  readonly events?: readonly FeedEvent[];
}

/** The result of a poll. */
export interface FeedMessage extends FeedRows {
  /** Empty for a subscription to a select. */
  readonly topic: string;
  readonly db: string;
  readonly vgId: number;
  /**
   * Reading from this offset delivers these rows again. Consecutive messages may share an offset.
   */
  readonly offset: number;
}

/** Where a reader without stored offsets begins: at the oldest retained row, or after the newest. */
export type FeedStart = 'earliest' | 'latest';

/**
 * The methods common to subscriptions and consumers. Calls must not overlap, except for `close`.
 */
export interface FeedReader {
  /**
   * Returns the next message, or undefined if none came within `waitMs` or the reader was closed. A
   * vgroup that is unavailable is retried silently. Throws TaosError: MND_NO_RIGHTS without the
   * right to read, MND_INVALID_TOPIC if the topic is gone, WAL_SIZE_LIMIT if rows were removed
   * before they were read.
   */
  poll(waitMs: number): Promise<FeedMessage | undefined>;
}

/** A reader of all vgroups that keeps its offsets itself. */
export interface Subscription extends FeedReader {
  /**
   * The current columns of its messages, and whether they carry `tables`. Undefined for a database
   * topic.
   */
  readonly head:
    | (Pick<FeedRows, 'columns' | 'precision'> & { readonly hasTables: boolean })
    | undefined;
  /**
   * A token that resumes after all messages that `poll` has returned. It has only base64url
   * characters.
   */
  readonly token: string;
  close(): void;
}

/** What a subscription reads. A select is in the dialect and database of its request. */
export type SubscriptionSource = { readonly topic: string } | { readonly sql: string };

/** The options for joining a consumer group. */
export interface ConsumerOptions {
  readonly group: string;
  readonly clientId: string;
  readonly topics: readonly string[];
  /** Where a group that is new to a topic starts. With `none`, joining such a topic fails. */
  readonly start: FeedStart | 'none';
  /**
   * How often the messages returned before the latest `poll` are committed in the background.
   * Undefined disables automatic commits.
   */
  readonly autoCommitMs: number | undefined;
  /**
   * How long the consumer's vgroups stay assigned to it after the mnode last heard from its dnode.
   */
  readonly sessionMs: number;
  /** After this long without a poll, the consumer releases its vgroups until the next poll. */
  readonly maxPollMs: number;
}

/** A vgroup that a consumer reads. The offsets in `[begin, end)` are retained. */
export interface VgroupAssignment {
  readonly vgId: number;
  /** The next offset that the consumer will read. */
  readonly offset: number;
  readonly begin: number;
  readonly end: number;
}

/** A member of a consumer group. Its methods throw TaosError. */
export interface Consumer extends FeedReader {
  readonly topics: readonly string[];
  /** Stores the offsets after all messages that `poll` has returned. */
  commit(): Promise<void>;
  /** Stores one offset of an assigned vgroup. */
  commitOffset(topic: string, vgId: number, offset: number): Promise<void>;
  /** The group's committed offset for this vgroup, or undefined if it has none. */
  committed(topic: string, vgId: number): Promise<number | undefined>;
  /** The next offset to read from an assigned vgroup. */
  position(topic: string, vgId: number): number;
  seek(topic: string, vgId: number, offset: number): Promise<void>;
  assignment(topic: string): Promise<VgroupAssignment[]>;
  /**
   * Leaves the group. If `isDone`, the client has processed its last message, so an automatic
   * commit includes it. Never rejects.
   */
  close(isDone: boolean): Promise<void>;
}
