/** The calls to vnodes, in this process or on another dnode. */
import {
  advisory,
  blob,
  bool,
  count,
  f64,
  list,
  mapped,
  maybe,
  nothing,
  oneOf,
  optional,
  since,
  string,
  struct,
  u32,
  u64,
  union,
  variant,
  type TypeOf,
} from '@tdnode/codec';
import type { VgId } from '@tdnode/common';
import { call, service, stream } from '../call.ts';
import { condition } from '../fragment/condition.ts';
import { runnableFragment } from '../fragment/runnable.ts';
import { Level } from '../levels.ts';
import { MAX_LARGE_BYTES } from '../limits.ts';
import {
  clientOf,
  serve,
  type CallClient,
  type CallServer,
  type RequestOf,
  type ResponseOf,
  type Service,
} from '../service.ts';
import { f64Array, tagValue, u32Array, vgId } from '../values.ts';
import { vnodeSpace } from './disk-space.ts';
import { diskUsage } from './disk-usage.ts';
import { feedFrame, feedRead } from './feed-read.ts';
import { MAX_CUT_SCHEMAS, cutSchema, cutSearch, oldestRows } from './oldest-rows.ts';
import { undoPage, undoPosition } from './undo.ts';
import { vnodeStats } from './vnode-state.ts';
import { tagsById } from '../records/stream-sources.ts';

const MAX_UIDS = 1_000_000;

/** A table's tag, with the `tagValueHash` of its value and of `ANY_VALUE`. */
const unlistedTag = struct({ table: string, tag: string, hash: u32, anyHash: u32 });
export type UnlistedTag = TypeOf<typeof unlistedTag>;
const MAX_TAGS = 1024;

/** The tables of a vnode at one moment. */
const catalog = struct({
  /** Sequence number of the last applied change from the mnode. */
  lastChange: count,
  tableUids: f64Array,
  /** The uids of supertables and normal tables, and the schema version of each. */
  schemaUids: f64Array,
  schemaVersions: u32Array,
  /** The CRC-32 of the name of each table in `tableUids`. */
  nameHashes: advisory(37, u32Array),
});
export type VnodeCatalog = TypeOf<typeof catalog>;

/** The most tables to weigh in one call. The vnode needs about 200 bytes for each meanwhile. */
export const MAX_WEIGHED_TABLES = 32_768;

/** The size and recent writes of each table, by which a split chooses the tables that move. */
const tableLoads = struct({
  /** In segment files, plus an estimate of what the unflushed rows will take there. */
  bytes: f64Array,
  /** The rows in about the last half minute in which the vnode took any. */
  writes: f64Array,
});
export type TableLoads = TypeOf<typeof tableLoads>;

const flushProgress = union({
  flushing: variant(0, {}),
  done: variant(1, {}),
  /** `backlog`: the bytes that wait to be rewritten. */
  compacting: variant(2, { backlog: f64 }),
});
export type FlushProgress = TypeOf<typeof flushProgress>;

const wideCount = mapped('number', u64, (value: number) => BigInt(value), Number);

/** Counts and hashes of a replica's content at one version. */
export const replicaDigest = struct({
  tables: wideCount,
  rows: wideCount,
  schemaHash: u64,
  /** Covers the uid, name, supertable and tags of every table. */
  tableHash: u64,
  rowHash: u64,
});
export type ReplicaDigest = TypeOf<typeof replicaDigest>;

/**
 * If omitted, only the leader responds. Otherwise a follower also does once it has applied this
 * version, and redirects if that takes over 100 ms.
 */
const atLeast = optional(f64);

/** Whose account pays for the read; see `Owner` in package common. */
const owner = advisory(36, struct({ user: count, id: count, since: advisory(37, f64) }));

const queryOptions = {
  atLeast,
  /** The last split that the query knows. It reads the tables that the vgroup had then. */
  lastSplit: optional(count),
  owner,
  /** The sender and number of the `query` frame that may have started this fragment already. */
  started: advisory(36, struct({ dnodeId: count, id: f64 })),
  /** Whether it also reads the expired rows that have not been removed. */
  readsExpired: advisory(37, bool),
  /** It reads just these tables, under these names, even if they have been renamed or dropped. */
  tables: advisory(37, list(struct({ uid: f64, name: string }))),
  /** Starts a *watch* with this random id. It ends when a table of the vnode is added or changed. */
  startsWatch: since(Level.tableWatches, f64),
  /** The query fails with `TDB_TAG_VER_OUT_OF_DATE`, before its first frame, if one of these has ended. */
  needsWatches: since(Level.tableWatches, list(f64)),
};

const fragmentValues = struct({ uid: f64, filter: maybe(condition), from: f64, to: f64 });
/** All that differs between the fragments of one cached plan. */
export type FragmentValues = TypeOf<typeof fragmentValues>;

/** Requests of `vnode.query` that have the same fragment. */
export const sharedQuery = struct({
  /** An encoded `runnableFragment`. */
  fragment: blob(MAX_LARGE_BYTES),
  /** If set, they replace those of the fragment. */
  values: maybe(fragmentValues),
  requests: list(struct({ vgId, ...queryOptions })),
});

/**
 * Addresses one replica, which responds once it has applied `version` and redirects if that takes
 * over 100 ms.
 */
const replicaAt = { vgId, dnodeId: count, version: count };

/**
 * A continuous query needs the rows of schema `uid` from the stored time `from` on, and has yet to
 * read the feed from `offset` on.
 */
const rowHold = struct({
  uid: f64,
  from: f64,
  offset: f64,
  /** None of its windows is longer. Absent for session, state and event windows. */
  windowMs: advisory(Level.measuredCuts, f64),
});
export type RowHold = TypeOf<typeof rowHold>;

/**
 * A request with a `dnodeId` goes to the replica there. Any other goes to the vgroup's leader, and
 * is retried after a failover.
 */
export const vnodeCalls = service('vnode', {
  /** Runs one fragment of a query. The frames are encoded batches, unless the fragment says otherwise. */
  query: stream({
    since: 36,
    request: struct({
      vgId,
      fragment: runnableFragment,
      ...queryOptions,
    }),
    isIdempotent: true,
    lane: 'query',
    maxBytes: MAX_LARGE_BYTES,
  }),
  /**
   * Reads the change feed: a header frame, then batches. In the feed of a whole database, a schema
   * frame precedes the batches of each schema.
   */
  feed: stream({
    since: 36,
    request: struct({ vgId, ...feedRead, atLeast, owner }),
    frames: [feedFrame],
    isIdempotent: true,
    lane: 'feed',
  }),
  /**
   * Hashes the read view that a `digest` write left at `version`. Empty frames show progress, and
   * the last is the digest.
   */
  digest: stream({
    since: 36,
    request: struct(replicaAt),
    frames: [replicaDigest],
    isIdempotent: true,
  }),
  /**
   * Starts a flush unless the files cover `version`, and with `compacts` then rewrites all files,
   * or with `onlyGarbage` those that have deleted or purged data. The caller polls until it returns `done`.
   */
  flush: call({
    since: 36,
    request: struct({
      ...replicaAt,
      compacts: bool,
      onlyGarbage: advisory(39, bool),
    }),
    response: flushProgress,
    isIdempotent: true,
  }),
  /**
   * The uids of those tables that have no row from their `keptFromMs` on. Fails if the vgroup's
   * retention clock has not reached `nowMs`.
   */
  expiredTables: call({
    since: 37,
    request: struct({ vgId, nowMs: f64, uids: f64Array, keptFromMs: f64Array, onlySealed: bool }),
    response: f64Array,
    isIdempotent: true,
  }),
  /** Lets the leader remove, in the background, the rows that had been hidden for `graceMs` at `nowMs`. */
  removeExpired: call({
    since: 37,
    request: struct({
      vgId,
      /** A vnode with other options removes nothing. */
      optionsHash: count,
      nowMs: f64,
      graceMs: f64,
      holds: list(rowHold, MAX_UIDS),
      /**
       * For `max_size`, after `oldestRows`: the rows before this time go too, without a grace period,
       * as far as they take no more than that call has said. Rollup states stay.
       */
      sizeCutMs: since(40, f64),
    }),
    response: nothing,
    isIdempotent: true,
  }),
  /**
   * Flushes, and returns the times of the oldest rows that take at least `bytes`. It is absent if the
   * vnode could not measure its files, as when a removal came in between.
   */
  oldestRows: call({
    since: 40,
    request: struct({ vgId, bytes: f64 }),
    response: maybe(oldestRows),
    isIdempotent: true,
    deadlineMs: 60_000,
  }),
  /** The schemas from which `max_size` has removed rows that a reader of the feed may lack. */
  cutSchemas: call({
    since: Level.measuredCuts,
    request: struct({ vgId, ...cutSearch }),
    response: list(cutSchema, MAX_CUT_SCHEMAS),
    isIdempotent: true,
  }),
  /** The leader's bytes as they are now, whereas its last status report may be seconds old. */
  space: call({
    since: Level.measuredCuts,
    request: struct({ vgId }),
    response: vnodeSpace,
    isIdempotent: true,
    deadlineMs: 5000,
  }),
  /** The tid of each table; 0 if the vnode has no such table. */
  tids: call({
    request: struct({ vgId, uids: f64Array }),
    response: u32Array,
    isIdempotent: true,
    maxBytes: MAX_UIDS * 8 + 64,
  }),
  /**
   * The stored times of each table's first and last row; `from` exceeds `to` if it has none. Tables
   * that the vnode does not own are left out.
   */
  rowRanges: call({
    since: 37,
    request: struct({ vgId, uids: f64Array, tagIds: since(39, list(count)) }),
    response: list(struct({ uid: f64, from: f64, to: f64, tags: since(39, tagsById) })),
    isIdempotent: true,
  }),
  /** For each supertable or normal table, the stored time from which `keep` has removed no row. */
  removedBefore: call({
    since: 38,
    request: struct({ vgId, schemaUids: list(f64) }),
    response: list(f64),
    isIdempotent: true,
  }),
  /** The replicas that may serve an undo, the leader first, and the version that they need for it. */
  undoSources: call({
    since: 39,
    request: struct({ vgId }),
    response: struct({ version: count, dnodeIds: list(count) }),
    isIdempotent: true,
  }),
  /** Reads the rows that the statement `undoId` has deleted or updated from one of those, a page at a time. */
  replicaUndoRows: call({
    since: 39,
    request: struct({ ...replicaAt, undoId: f64, position: maybe(undoPosition) }),
    response: undoPage,
    isIdempotent: true,
    maxBytes: MAX_LARGE_BYTES,
  }),
  /** The tag values of a child table in its schema's order; undefined if the vnode has no such table. */
  tags: call({
    request: struct({ vgId, uid: f64 }),
    response: maybe(list(tagValue, MAX_TAGS)),
    isIdempotent: true,
  }),
  /** For each series, the uid of a child table that has its tags, or 0. */
  findSeries: call({
    since: 37,
    request: struct({
      vgId,
      /** As for `query`. */
      lastSplit: count,
      schemaUids: f64Array,
      tagHashes: u32Array,
      /** The table to choose if it is one of several, or 0. */
      preferredUids: f64Array,
      /** Where each series' `tagValues` start in `values`. Only those of known hashes are decoded. */
      offsets: u32Array,
      values: blob(MAX_LARGE_BYTES * 4),
    }),
    response: f64Array,
    isIdempotent: true,
    maxBytes: MAX_LARGE_BYTES * 4,
  }),
  /**
   * Hands the leader a payload of the mnode's change stream, which it logs with the rows that
   * follow. Responds before that; see docs/internals/formats/change.md.
   */
  holdChanges: call({
    since: Level.heldChanges,
    request: struct({ vgId, payload: blob(MAX_LARGE_BYTES) }),
    response: nothing,
    isIdempotent: true,
    maxBytes: MAX_LARGE_BYTES,
  }),
  /**
   * The number of the last change that the leader has got by `holdChanges`, once a majority has
   * synced it. 0 if it has got none.
   */
  confirmChanges: call({
    since: Level.heldChanges,
    request: struct({ vgId }),
    response: f64,
    isIdempotent: true,
  }),
  /**
   * For each child table, the hash of its tags if they meet the condition, and otherwise
   * `NO_TAG_HASH`. The condition is tested as if the table had its `newTags`.
   */
  matchTables: call({
    since: 38,
    request: struct({
      vgId,
      condition,
      tables: list(struct({ uid: f64, newTags: list(struct({ colId: f64, value: tagValue })) })),
    }),
    response: u32Array,
    isIdempotent: true,
    maxBytes: MAX_LARGE_BYTES,
  }),
  /**
   * Whether a change of a tag value has made a child table stop meeting the condition after
   * `afterMs`, in ms since 1970. Also true if the vnode does not remember that far back.
   */
  hasLeftCondition: call({
    since: 38,
    request: struct({ vgId, schemaUid: f64, condition, afterMs: f64 }),
    response: bool,
    isIdempotent: true,
    maxBytes: MAX_LARGE_BYTES,
  }),
  /**
   * The `tagValueHash` of every tag value in the tables that the mnode's changes up to `lastChange`
   * have created. `hashes` is undefined if there are more than MAX_TAG_VALUES. If `coversFrom` is
   * set, `hashes` also has the values that were replaced since the `guardTags` change with that
   * number. `lastSplit` is as for `query`.
   */
  tagValues: call({
    since: 39,
    request: struct({ vgId, lastSplit: count }),
    response: struct({
      lastChange: f64,
      hashes: maybe(u32Array),
      coversFrom: advisory(40, f64),
    }),
    isIdempotent: true,
  }),
  /** The first MAX_UNLISTED_TAGS tag values that `hashes` do not cover. `lastSplit` is as for `query`. */
  unlistedTags: call({
    since: 40,
    request: struct({ vgId, lastSplit: count, hashes: u32Array }),
    response: list(unlistedTag),
    isIdempotent: true,
    maxBytes: MAX_LARGE_BYTES,
  }),
  /** The number of the last change from the mnode that one replica has applied. */
  lastChange: call({
    since: 40,
    request: struct({ vgId, dnodeId: count }),
    response: f64,
    isIdempotent: true,
  }),
  /** An entry for each owner that has rows. `lastSplit` is as for `query`. */
  diskUsage: call({
    since: 37,
    request: struct({ vgId, lastSplit: count }),
    response: list(diskUsage, MAX_UIDS),
    isIdempotent: true,
    maxBytes: MAX_LARGE_BYTES,
  }),
  /** In the order of `uids`. A table that the vnode does not have weighs nothing. */
  tableLoads: call({
    since: 39,
    request: struct({ vgId, uids: f64Array }),
    response: tableLoads,
    isIdempotent: true,
    maxBytes: MAX_LARGE_BYTES,
    deadlineMs: 60_000,
  }),
  /** Any replica responds. */
  stats: call({ request: struct({ vgId }), response: vnodeStats, isIdempotent: true }),
  /** The lists are empty unless `withTables` is set. */
  catalog: call({
    request: struct({ vgId, withTables: bool }),
    response: catalog,
    isIdempotent: true,
    // A table takes 12 bytes.
    maxBytes: MAX_LARGE_BYTES * 4,
    deadlineMs: 60_000,
  }),
});

export type ExpiryRequest = RequestOf<typeof vnodeCalls.expiredTables>;
export type RemovalOrder = RequestOf<typeof vnodeCalls.removeExpired>;
export type QueryRequest = RequestOf<typeof vnodeCalls.query>;
export type FeedRequest = RequestOf<typeof vnodeCalls.feed>;
export type DigestRequest = RequestOf<typeof vnodeCalls.digest>;
export type SeriesSearch = RequestOf<typeof vnodeCalls.findSeries>;
/** The response to `vnode.tagValues`. */
export type VnodeTagValues = ResponseOf<typeof vnodeCalls.tagValues>;
export type TableMatch = RequestOf<typeof vnodeCalls.matchTables>;
export type LeavingQuery = RequestOf<typeof vnodeCalls.hasLeftCondition>;
export type FlushRequest = RequestOf<typeof vnodeCalls.flush>;

const writeKind = oneOf('submit', 'change', 'digest');
export type WriteKind = TypeOf<typeof writeKind>;

const writeResult = struct({
  /** The version that was assigned to the write in its vgroup. */
  version: count,
  /** The rows that the rule `ignore` has discarded; omitted if there are none. */
  discarded: advisory(37, count),
});
export type WriteResult = TypeOf<typeof writeResult>;

/**
 * The generic call for a write. Writes also have faster paths: the engines' `work` message, and
 * frames on the replication connection.
 */
export const vnodeWrite = call({
  name: 'vnode.write',
  request: struct({ vgId, kind: writeKind, payload: blob(MAX_LARGE_BYTES) }),
  response: writeResult,
  isIdempotent: false,
  maxBytes: MAX_LARGE_BYTES,
});

/** Buffers in requests are copied before the call returns; those in responses belong to the caller. */
export interface VnodeService extends Service<typeof vnodeCalls> {
  /**
   * Logs and applies a submit (docs/internals/formats/submit.md), a change
   * (docs/internals/formats/change.md) or an empty `digest`. Resolves when it is as durable as
   * `walLevel`, `fsync` and `quorum` require. A change from the mnode's stream, or of a tag, also
   * waits until a majority has synced it.
   */
  readonly write: (vgId: VgId, kind: WriteKind, payload: Uint8Array) => Promise<WriteResult>;
}

/** Returns a client of the vnodes at an endpoint. */
export function remoteVnodes(client: CallClient, endPoint: () => string = () => ''): VnodeService {
  return {
    ...clientOf(vnodeCalls, client, endPoint),
    write: (id, kind, payload) => client.call(endPoint(), vnodeWrite, { vgId: id, kind, payload }),
  };
}

/** Registers the handlers that `remoteVnodes` calls. */
export function serveVnodes(server: CallServer, vnodes: VnodeService): void {
  serve(server, vnodeCalls, vnodes);
  server.handle(vnodeWrite, (write) => vnodes.write(write.vgId, write.kind, write.payload));
}
