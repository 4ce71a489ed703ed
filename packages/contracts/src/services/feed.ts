/**
 * The mnode calls of change feed readers: topics, vgroups, durable offsets and consumer groups. See
 * docs/internals/protocols/feed.md.
 */
import {
  advisory,
  bool,
  count,
  f64,
  list,
  maybe,
  nothing,
  since,
  string,
  struct,
  type ObjectOf,
  type Shape,
  type TypeOf,
} from '@tdnode/codec';
import { call, service, type Call } from '../call.ts';
import { MAX_LARGE_BYTES } from '../limits.ts';
import { resultOwners, sourceLoss, streamKey, streamSource } from '../records/stream-sources.ts';
import type { Service } from '../service.ts';
import { sqlDialect } from '../values.ts';
import { copyCalls } from './copies.ts';
import { feedOffsets } from './feed-position.ts';
import { inflowCalls } from './inflows.ts';
import { pipeCalls } from './pipes.ts';
import { batchedDropCalls, successorCalls, undoCalls } from './undo.ts';

/** A topic as it was created, without its database. */
export const topicFields = {
  name: string,
  user: string,
  timezone: string,
  /** The `create topic` statement. Unqualified names belong to the topic's database. */
  sql: string,
  /** Distinguishes it from earlier topics of that name. */
  uid: f64,
  /** The uid of the table or supertable that it reads, or 0 for the whole database. */
  sourceUid: f64,
  /** Ms since 1970; the `now` of `sql`. */
  created: f64,
  dialect: sqlDialect,
};
const topic = struct({ ...topicFields, db: string });
export type TopicDefinition = TypeOf<typeof topic>;

const vgroup = struct({
  vgId: count,
  /** The offset of its first record. */
  origin: f64,
  /**
   * The vgroup that it was split from, or 0. The rows of its tables up to `parentOffset` are in
   * that vgroup's feed.
   */
  parent: count,
  parentOffset: f64,
  /** The lost vgroup whose rows up to `parentOffset` it was restored from. */
  replaces: advisory(37, count),
});
export type FeedVgroup = TypeOf<typeof vgroup>;

/** The vgroups of a database. */
const layout = struct({
  /** Distinguishes the database from earlier ones of that name. */
  created: f64,
  vgroups: list(vgroup),
  /** Vgroups that hold only dropped tables; `undrop` may restore them. */
  closed: list(count),
});
export type FeedLayout = TypeOf<typeof layout>;

/** The durable state of a consumer group in one topic, or of a continuous query. */
export const feedProgress = {
  offsets: feedOffsets,
  /**
   * For a continuous query, the windows that begin before this stored time are complete. For a pipe,
   * what was written before these ms since 1970 is copied. NaN for a group.
   */
  completeBefore: f64,
};
export type FeedProgress = ObjectOf<typeof feedProgress>;

const groupKey = { topic: string, group: string };
export type ConsumerGroupKey = ObjectOf<typeof groupKey>;

/** A consumer's heartbeat, sent about twice a second. */
const consumerReport = struct({
  id: string,
  group: string,
  clientId: string,
  user: string,
  address: string,
  /** Session timeout: the consumer is removed from the group after this long without a report. */
  sessionMs: f64,
  /** Ms since 1970. */
  subscribedAt: f64,
  polledAt: f64,
  /** Each with the vgroups that it reads. */
  topics: list(struct({ name: string, uid: f64, vgIds: list(count) })),
});
export type ConsumerReport = TypeOf<typeof consumerReport>;

/** A consumer's assignment in one topic. */
const assignment = struct({
  layout,
  vgIds: list(count),
  /** The group's offsets in all vgroups. */
  committed: feedOffsets,
});
export type TopicAssignment = TypeOf<typeof assignment>;

function feedCall<Q, R>(request: Shape<Q>, response: Shape<R>): Call<Q, R> {
  const options = { since: 36, isIdempotent: true, maxBytes: MAX_LARGE_BYTES };
  return call({ ...options, request, response });
}

/** The calls of topics and continuous queries. */
export const readerCalls = service('feed', {
  topic: feedCall(struct({ name: string }), topic),
  layout: feedCall(struct({ db: string }), layout),
  /** Returns undefined if the group has never read this topic. */
  committed: feedCall(struct(groupKey), maybe(feedOffsets)),
  /** Creates the group with these offsets, unless it exists. */
  createGroup: feedCall(struct({ ...groupKey, offsets: feedOffsets }), nothing),
  /** One assignment for each topic of the report. */
  heartbeat: feedCall(consumerReport, list(assignment)),
  /**
   * Stores the offsets of the vgroups that no other consumer reads, and returns the vgroups that it
   * skipped.
   */
  commit: feedCall(struct({ ...groupKey, consumerId: string, offsets: feedOffsets }), list(count)),
  leave: feedCall(struct({ consumerId: string }), nothing),
  /** Returns the stored progress of the continuous query or pipe `uid` in the feed of `db`, if any. */
  streamProgress: feedCall(struct({ db: string, uid: f64 }), maybe(struct(feedProgress))),
  /** Stores that progress; with `isFirst`, only if there is none. */
  saveStream: feedCall(struct({ db: string, uid: f64, isFirst: bool, ...feedProgress }), nothing),
  /**
   * Copies retained WAL to the replicas that lack it. Returns false if no online replica has this
   * offset.
   */
  recover: feedCall(struct({ vgId: count, offset: f64 }), bool),
});

const sourceCall = { since: 37, isIdempotent: true, response: streamSource };

/** The calls about the sources of continuous queries, such as those that read and change a `StreamSource`. */
export const sourceCalls = service('feed', {
  streamSource: call({ ...sourceCall, request: struct(streamKey) }),
  /**
   * The age in days up to which a supertable's rows are of use: to queries or to its rollups. It is
   * infinite if another continuous query reads them.
   */
  usefulDays: call({
    since: 38,
    request: struct({ db: string, schemaUid: f64 }),
    response: f64,
    isIdempotent: true,
  }),
  /**
   * A page of the list that says which result table each source table of a query has, oldest first.
   * The last page is not full.
   */
  resultOwners: call({
    since: 39,
    request: struct({ ...streamKey, offset: count }),
    response: resultOwners,
    isIdempotent: true,
  }),
  /** Stores owners, and renames a child table of the query's results in the same commit. */
  placeResults: call({
    since: 39,
    request: struct({
      ...streamKey,
      owners: resultOwners,
      rename: maybe(struct({ name: string, newName: string })),
    }),
    response: nothing,
    isIdempotent: true,
  }),
  /** Sets the hold, ends the recalculations with these ids, and adds losses. */
  updateSource: call({
    ...sourceCall,
    request: struct({
      ...streamKey,
      heldFrom: maybe(f64),
      recalculated: list(f64),
      losses: list(sourceLoss),
      /** Losses whose rows were loaded again. Each becomes a recalculation. */
      refilled: list(sourceLoss),
      /**
       * The number of states that a rollup's query computes. If the rollup has gained more
       * meanwhile, the call changes nothing.
       */
      stateCount: advisory(38, count),
      /** Replaces `StreamSource.skipped`. */
      skipped: since(39, struct({ from: f64, to: f64 })),
    }),
  }),
});

/** Served by the mnode leader. The caller has already checked the user's rights. */
export const feedCalls = {
  ...readerCalls,
  ...sourceCalls,
  ...pipeCalls,
  ...inflowCalls,
  ...copyCalls,
  ...undoCalls,
  ...batchedDropCalls,
  ...successorCalls,
};

export type FeedService = Service<typeof feedCalls>;
