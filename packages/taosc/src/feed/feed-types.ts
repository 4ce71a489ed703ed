/** The change feed as protocol adapters see it. Page: docs/protocol/feed.md. */
import type { Batch, Precision, StrVector } from '@tdnode/common';
import type { AnswerColumn } from '../sql-service.ts';

/** Rows of one schema from one vgroup. Those of each table are in the order in which they were written. */
export interface FeedRows {
  readonly columns: readonly AnswerColumn[];
  readonly precision: Precision;
  /** Never empty. Times are ticks, as in query results. */
  readonly batch: Batch;
  /** The supertable or table that was read. */
  readonly source: string;
  /** In topics of a supertable or database, the table of each row. Undefined for a select. */
  readonly tables: StrVector | undefined;
}

/** What a poll returns. */
export interface FeedMessage extends FeedRows {
  /** Empty for a subscription to a select. */
  readonly topic: string;
  readonly db: string;
  readonly vgId: number;
  /** Reading from this offset delivers these rows again. Consecutive messages may have the same one. */
  readonly offset: number;
}

/** Where a reader without stored offsets begins: at the oldest retained row, or after the newest. */
export type FeedStart = 'earliest' | 'latest';

/** Common to subscriptions and consumers. Its calls must not overlap, but for `close`. */
export interface FeedReader {
  /**
   * The next message; undefined if none came within `waitMs`, or if the reader was closed. A vgroup that is unavailable is retried
   * silently. Throws TaosError: 771 without the right to read, 914 if the topic is gone, 4098 if rows were removed before they were read.
   */
  poll(waitMs: number): Promise<FeedMessage | undefined>;
}

/** A reader of all vgroups that keeps its offsets itself. */
export interface Subscription extends FeedReader {
  /** The columns of its messages, as planned now; undefined for the topic of a database. */
  readonly head:
    | (Pick<FeedRows, 'columns' | 'precision'> & { readonly hasTables: boolean })
    | undefined;
  /** Resumes after all messages that `poll` has returned. It has only characters of base64url. */
  readonly token: string;
  close(): void;
}

/** What a subscription reads. A select is in the dialect and database of its request. */
export type SubscriptionSource = { readonly topic: string } | { readonly sql: string };

/** How a consumer joins its group. */
export interface ConsumerOptions {
  readonly group: string;
  readonly clientId: string;
  readonly topics: readonly string[];
  /** For a group that is new to a topic; `none` refuses that. */
  readonly start: FeedStart | 'none';
  /** How often `poll` commits the messages of earlier polls; undefined: never. */
  readonly autoCommitMs: number | undefined;
  /** How long its vgroups stay assigned after its dnode has gone silent. */
  readonly sessionMs: number;
  /** Without a poll for so long, it gives up its vgroups until the next one. */
  readonly maxPollMs: number;
}

/** A vgroup that a consumer reads. The offsets in `[begin, end)` are retained. */
export interface VgroupAssignment {
  readonly vgId: number;
  /** The next offset that it will read. */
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
  /** The group's stored offset; undefined: it has none for this vgroup. */
  committed(topic: string, vgId: number): Promise<number | undefined>;
  /** The next offset that it will read of an assigned vgroup. */
  position(topic: string, vgId: number): number;
  seek(topic: string, vgId: number, offset: number): Promise<void>;
  assignment(topic: string): Promise<VgroupAssignment[]>;
  /** Leaves the group. `isDone`: the client has processed its last message, so automatic commits include that. Never rejects. */
  close(isDone: boolean): Promise<void>;
}
