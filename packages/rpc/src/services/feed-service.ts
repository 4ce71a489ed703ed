/** What readers of the change feed ask the mnode: topics, vgroups, durable offsets and consumer groups. Page: docs/protocol/feed.md. */
import type { SqlDialect } from '@tdnode/common';

/** The next offset to read, by vgroup. */
export type FeedOffsets = readonly (readonly [vgId: number, offset: number])[];

/** A topic as it was created. */
export interface TopicDefinition {
  readonly name: string;
  readonly db: string;
  /** Distinguishes it from earlier topics of that name. */
  readonly uid: number;
  /** The uid of the table or supertable that it reads; 0: the whole database. */
  readonly sourceUid: number;
  readonly user: string;
  readonly timezone: string;
  readonly dialect: SqlDialect;
  /** Ms since 1970; the `now` of `sql`. */
  readonly created: number;
  /** The `create topic` statement. Bare names belong to `db`. */
  readonly sql: string;
}

/** A vgroup as readers see it. */
export interface FeedVgroup {
  readonly vgId: number;
  /** The offset of its first record. */
  readonly origin: number;
  /** The vgroup that it was split from; 0: none. The rows of its tables up to `parentOffset` are in the feed of that one. */
  readonly parent: number;
  readonly parentOffset: number;
}

/** The vgroups of a database. */
export interface FeedLayout {
  /** Distinguishes the database from earlier ones of that name. */
  readonly created: number;
  readonly vgroups: readonly FeedVgroup[];
  /** Vgroups that hold only dropped tables; `undrop` may bring them back. */
  readonly closed: readonly number[];
}

/** The durable state of a consumer group in one topic, or of a continuous query. */
export interface FeedProgress {
  readonly offsets: FeedOffsets;
  /** Of a continuous query: the windows that begin before this stored time are complete. NaN for a group. */
  readonly completeBefore: number;
}

/** A consumer group's part in a topic. */
export interface GroupKey {
  readonly topic: string;
  readonly group: string;
}

/** What a consumer says of itself, about twice a second. */
export interface ConsumerReport {
  readonly id: string;
  readonly group: string;
  readonly clientId: string;
  readonly user: string;
  readonly address: string;
  /** It leaves the group after so long without a report. */
  readonly sessionMs: number;
  /** Ms since 1970. */
  readonly subscribedAt: number;
  readonly polledAt: number;
  readonly topics: readonly {
    readonly name: string;
    readonly uid: number;
    /** The vgroups that it reads. */
    readonly vgIds: readonly number[];
  }[];
}

/** What a consumer is to read of one topic. */
export interface TopicAssignment {
  readonly layout: FeedLayout;
  readonly vgIds: readonly number[];
  /** The group's, of all vgroups. */
  readonly committed: FeedOffsets;
}

interface Operation<Request, Response = void> {
  readonly request: Request;
  readonly response: Response;
}

/** The request and response of each operation, all plain data. Each may be repeated. */
export interface FeedOperations {
  readonly topic: Operation<{ readonly name: string }, TopicDefinition>;
  readonly layout: Operation<{ readonly db: string }, FeedLayout>;
  /** Undefined: the group has never read this topic. */
  readonly committed: Operation<GroupKey, FeedOffsets | undefined>;
  /** Creates the group with these offsets, unless it exists. */
  readonly createGroup: Operation<GroupKey & { readonly offsets: FeedOffsets }>;
  /** One assignment for each topic of the report. */
  readonly heartbeat: Operation<ConsumerReport, readonly TopicAssignment[]>;
  /** Stores the offsets of the vgroups that no other consumer reads, and returns the vgroups that it left out. */
  readonly commit: Operation<
    GroupKey & { readonly consumerId: string; readonly offsets: FeedOffsets },
    readonly number[]
  >;
  readonly leave: Operation<{ readonly consumerId: string }>;
  /** The progress of the continuous query `uid` in the feed of `db`; undefined: none is stored. */
  readonly streamProgress: Operation<
    { readonly db: string; readonly uid: number },
    FeedProgress | undefined
  >;
  /** Stores that progress; with `isFirst`, only if there is none. */
  readonly saveStream: Operation<
    { readonly db: string; readonly uid: number; readonly isFirst: boolean } & FeedProgress
  >;
  /** Copies retained WAL to the replicas that lack it. Resolves with false if no replica that is online has this offset. */
  readonly recover: Operation<{ readonly vgId: number; readonly offset: number }, boolean>;
}

/** The name of an operation. */
export type FeedOperation = keyof FeedOperations;

/** Runs an operation on the mnode leader. Rejects with TaosError. The caller has checked the user's rights. */
export type FeedService = <K extends FeedOperation>(
  operation: K,
  request: FeedOperations[K]['request'],
) => Promise<FeedOperations[K]['response']>;
