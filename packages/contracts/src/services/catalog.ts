/**
 * The metadata calls. Those that modify it carry the caller's position in the list of catalog
 * changes and return the changes since then, so that a client reads its own writes. `changes` is a
 * long poll for other clients' changes.
 */
import {
  advisory,
  bool,
  copiedBytes,
  count,
  f64,
  fixedBytes,
  list,
  maybe,
  nothing,
  oneOf,
  optional,
  since,
  struct,
  structOf,
  text,
  trailing,
  u32,
  union,
  variant,
  type ObjectOf,
  type TypeOf,
} from '@tdnode/codec';
import { GRANTS_MAX, type Grant, type MissingHistory } from '@tdnode/common';
import { call, service } from '../call.ts';
import { Level } from '../levels.ts';
import { condition } from '../fragment/condition.ts';
import {
  CHANGE_WAIT_MS,
  MAX_CHANGES_KEPT,
  MAX_LARGE_BYTES,
  MAX_REPLICAS,
  MAX_SMALL_BYTES,
} from '../limits.ts';
import { MAX_VIEWS, viewDefinition } from '../records/views.ts';
import type { Service } from '../service.ts';
import {
  batchOf,
  columns,
  dbOptions,
  name,
  privilege,
  resultColumns,
  schema,
  soughtName,
  sqlDialect,
  tagValue,
  tagValues,
  vgId,
} from '../values.ts';
import { MAX_ROLLUPS, rollupMeta } from './rollups.ts';

const MAX_NAMES = 100_000;
const MAX_TAGS = 1024;
const MAX_BATCHES = 65_536;
const MAX_VGROUPS = 65_536;
const MAX_LIST_BYTES = MAX_LARGE_BYTES * 4;

const session = struct({
  user: name,
  /** The database of unqualified names. */
  db: maybe(soughtName),
  /** An IANA name or a POSIX form, for literals and printed times. */
  timezone: text(256),
  /** The dialect that the statement was written for. */
  dialect: sqlDialect,
  /** The statement extends a schema for a schemaless write, for which the right `insert` suffices. */
  isSchemaless: since(38, bool),
  /** The server has made the statement for a write or a pipe, so `schema_lock` applies. */
  isAutomatic: advisory(39, bool),
  /** A continuous query has made the statement for its result table, so it is no user's change. */
  isForResults: advisory(39, bool),
});
export type Session = TypeOf<typeof session> & {
  /** It runs or restores a stored statement. Only the planner needs this, so it is not sent. */
  readonly isStored?: true;
  /** If undefined, the user's. Only the coordinator needs this, so it is not sent. */
  readonly missingHistory?: MissingHistory | undefined;
};

/** What the user should know about a statement that has succeeded. */
const warning = advisory(38, text(4096));

const adminResult = union({
  /**
   * `columns` replace the default header `affected_rows`, for statements that alter columns and
   * tags.
   */
  affected: variant(0, { rows: count, columns: optional(resultColumns), warning }),
  rows: variant(1, {
    columns: resultColumns,
    batches: list(batchOf(64 * 1024 * 1024, { isTrusted: true }), MAX_BATCHES),
    warning,
  }),
});
export type AdminResult = TypeOf<typeof adminResult>;

const vgroupMeta = struct({
  vgId,
  /** Dnode ids, the most likely leader first. */
  replicas: list(count, MAX_REPLICAS),
  /**
   * The vgroup that received tables in this one's last split, if any. Queries and deletes pass it
   * to the vnode.
   */
  lastSplit: optional(count),
});
export type VgroupMeta = TypeOf<typeof vgroupMeta>;

const dbMeta = struct({
  name,
  options: dbOptions,
  vgroups: list(vgroupMeta, MAX_VGROUPS),
  /** The vgroups whose tables are all dropped. Only the change feed reads them. */
  hidden: advisory(36, list(vgroupMeta, MAX_VGROUPS)),
  /** Ms since 1970. Tells it from an earlier database of its name. */
  created: advisory(36, f64),
  /** Omitted if there are none. */
  rollups: advisory(37, list(rollupMeta, MAX_ROLLUPS)),
});
export type DbMeta = TypeOf<typeof dbMeta>;

/** The shape of a `TableMeta`. */
export const tableMetaShape = struct({
  uid: f64,
  db: name,
  name,
  kind: oneOf('normal', 'child', 'stable'),
  /** 0 for a supertable. */
  vgId,
  /** The uid under which its rows are written: for a child table its supertable's, otherwise its own. */
  schemaUid: f64,
  /** The supertable of a child table. */
  stableName: maybe(name),
  /** Shared between the child tables of a supertable. */
  schema,
  /** The `keep` of the supertable, if that is shorter than the database's. */
  keepDays: advisory(38, count),
  /** In a lookup for a `TableUser` who may use only some child tables: the condition on their tags. */
  permitted: since(38, condition),
  /** Set for a supertable with `schema_lock 1`. */
  isLocked: advisory(39, bool),
});
export type TableMeta = TypeOf<typeof tableMetaShape>;

/**
 * The logins for which names are looked up, and the rights that they need. A table is found only if
 * each login has each right on it.
 */
const tableUser = struct({
  logins: list(name, MAX_VIEWS),
  rights: list(oneOf('read', 'write', 'insert', 'any', 'tags'), 8),
});
export type TableUser = TypeOf<typeof tableUser>;

/** A database, and one entry per table name. */
const lookedUp = struct({
  database: dbMeta,
  tables: list(maybe(tableMetaShape), MAX_NAMES),
  /** The views among the names. Omitted if there are none. */
  views: optional(list(viewDefinition, MAX_VIEWS)),
  /** In a lookup for a `TableUser`: for each view, the logins with whose rights its tables are read. */
  viewReaders: since(38, list(list(name, MAX_VIEWS), MAX_VIEWS)),
});
export type LookedUp = TypeOf<typeof lookedUp>;

const grants = list(
  structOf<Grant>({
    db: name,
    read: bool,
    write: bool,
    insert: advisory(38, bool),
  }),
  GRANTS_MAX,
);

const userMeta = struct({
  name,
  privilege,
  /** Changes with the password, and reveals nothing about it. */
  passwordId: text(64),
  /** The default dialect of the user's requests. If omitted, the server's. */
  dialect: optional(sqlDialect),
  /** Omitted for the default, a warning. */
  missingHistory: advisory(38, oneOf('error')),
  /** The databases in which the user has rights on single tables. Omitted if there are none. */
  tableGrants: advisory(38, grants),
  /** With `tableGrants`, a digest that changes with any of the user's rights. */
  rightsId: advisory(38, text(64)),
  /** Omitted if nothing was granted or revoked, in which case `privilege` applies. */
  grants: trailing(grants),
});
export type UserMeta = TypeOf<typeof userMeta>;

/**
 * A cache invalidation. Without `table` it covers the whole database. With an empty `db` it covers
 * everything, or only `user` if that is given.
 */
const catalogChange = struct({ db: name, table: maybe(name), user: optional(name) });
export type CatalogChange = TypeOf<typeof catalogChange>;

/** A position in an mnode's list of changes. */
const position = {
  /** Identifies the list. Empty before the first response from an mnode. */
  epoch: text(64),
  sequence: count,
};
export type ChangePosition = ObjectOf<typeof position>;
const place = struct(position);

const update = {
  ...position,
  changes: list(catalogChange, MAX_CHANGES_KEPT),
  /** The list does not reach back to the caller's position, so the caller must clear its cache. */
  isReset: bool,
};

/** The changes up to a position. */
export const catalogUpdate = struct(update);
export type CatalogUpdate = TypeOf<typeof catalogUpdate>;

/** Like `CatalogUpdate`, for any kind of change. */
export type News<Change> = Omit<CatalogUpdate, 'changes'> & { readonly changes: readonly Change[] };

/** A position in no list. */
export const NO_POSITION: ChangePosition = { epoch: '', sequence: 0 };

/**
 * Returns the changes in `news` that come after the position. Responses may overlap, so the others
 * are already known. Undefined if changes between the position and `news` are missing.
 */
export function changesAfter<Change>(
  { epoch, sequence }: ChangePosition,
  news: News<Change>,
): readonly Change[] | undefined {
  if (news.epoch !== epoch) return undefined;
  if (news.sequence <= sequence) return [];
  const isGap = news.isReset || news.sequence - news.changes.length > sequence;
  return isGap ? undefined : news.changes.slice(sequence - news.sequence);
}

/** A change to metadata that is cached only for selects, not for writes. */
const readChange = union({
  /** The `DbMeta`. */
  description: variant(0, { db: name }),
  /** The views, and the tables that grants cover. */
  lookups: variant(1, { db: name }),
  tagPages: variant(2, { db: name }),
  /** A vgroup gains these values of `tagValueHash`. */
  tagValues: variant(3, { db: name, vgId: count, hashes: list(u32) }),
  everything: variant(4, {}),
});
export type ReadChange = TypeOf<typeof readChange>;

const confirmation = struct({
  readNews: struct({ ...update, changes: list(readChange, MAX_CHANGES_KEPT) }),
  /** See `CatalogFreshness.isLagging`. */
  lagging: list(name),
  /** How long selects may use the caches, counted from the sending of the request. */
  leaseMs: f64,
});
export type Confirmation = TypeOf<typeof confirmation>;

/**
 * A supertable as the caller knew it when it read tag values. Its tags may have changed since, so
 * values are matched by id.
 */
const taggedSupertable = struct({ name, uid: f64, tagIds: list(count, MAX_TAGS) });
export type TaggedSupertable = TypeOf<typeof taggedSupertable>;

const wantedSeries = struct({
  /** Names a new table, and chooses among several that have the tags. */
  name,
  tags: tagValues,
  /** With `NO_TAG_HASH`, the series has the table of that name, whatever its tags. */
  tagHash: u32,
});
export type WantedSeries = TypeOf<typeof wantedSeries>;

/** Series of one supertable, with its uid and tags as the writer knows them. */
const seriesGroup = struct({
  supertable: name,
  uid: f64,
  tags: columns,
  series: list(wantedSeries, MAX_NAMES),
});
export type SeriesGroup = TypeOf<typeof seriesGroup>;

/** See `MnodeService.ensureChildTables`. */
const rowsFollow = advisory(Level.heldChanges, bool);

const seriesRequest = {
  db: name,
  groups: list(seriesGroup, MAX_NAMES),
  /** No table is created once the database has this many. */
  maxTables: optional(count),
  session,
};
export type SeriesRequest = ObjectOf<typeof seriesRequest>;

/** The table of a series, or why it has none. */
const seriesTable = union({
  table: variant(0, { uid: f64, vgId: count }),
  overLimit: variant(1, {}),
  /** The name of a series without a tag hash belongs to a view, or to a table of another schema. */
  view: variant(2, {}),
  otherTable: variant(3, {}),
  /** The user's grants do not cover it. */
  forbidden: variant(4, {}, { since: 38 }),
  /** The user has reached its `max_tables`. */
  overUserLimit: variant(5, { maxTables: count }, { since: 39 }),
  /** A dnode has no memory for it. */
  overMemory: variant(6, { reason: text(1024) }, { since: 40 }),
});
export type SeriesTable = TypeOf<typeof seriesTable>;

/** What a client needs to compute its SCRAM proof. */
const scramChallenge = struct({
  salt: copiedBytes,
  iterations: count,
  /** The user has credentials that SCRAM cannot check: tokens, or a password without a verifier. */
  needsClearText: bool,
});
export type ScramChallenge = TypeOf<typeof scramChallenge>;

/** RFC 5802's AuthMessage and ClientProof. */
const scramProof = struct({ user: name, authMessage: text(4096), proof: fixedBytes(32) });
export type ScramProof = TypeOf<typeof scramProof>;

/** RFC 5802's ServerSignature, and the user, which has trailing fields and so must be last. */
const scramLogin = struct({ signature: fixedBytes(32), user: userMeta });
export type ScramLogin = TypeOf<typeof scramLogin>;

/** Served by the mnode leader. `MnodeService` documents their semantics. */
export const catalogCalls = service('mnode', {
  execute: call({
    request: struct({ sql: text(MAX_SMALL_BYTES), session, place }),
    response: struct({ value: adminResult, news: catalogUpdate }),
    isIdempotent: false,
    maxBytes: MAX_LIST_BYTES,
    deadlineMs: 120_000,
  }),
  /** `address` is the client's `ip:port`, or empty. */
  authenticate: call({
    request: struct({ user: name, password: text(1024), address: text(64) }),
    response: userMeta,
    isIdempotent: true,
  }),
  scramChallenge: call({
    since: 36,
    request: struct({ user: name }),
    response: scramChallenge,
    isIdempotent: true,
  }),
  authenticateScram: call({
    since: 36,
    request: struct({ proof: scramProof, address: text(64) }),
    response: scramLogin,
    isIdempotent: true,
  }),
  user: call({ request: struct({ name }), response: userMeta, isIdempotent: true }),
  database: call({
    request: struct({ name: soughtName }),
    response: maybe(dbMeta),
    isIdempotent: true,
  }),
  tables: call({
    request: struct({ db: soughtName, names: list(soughtName, MAX_NAMES) }),
    response: list(maybe(tableMetaShape), MAX_NAMES),
    isIdempotent: true,
    maxBytes: MAX_LIST_BYTES,
  }),
  /** `database` and then `tables` with views, in one round trip. */
  lookUp: call({
    since: 36,
    request: struct({
      db: soughtName,
      names: list(soughtName, MAX_NAMES),
      user: since(38, tableUser),
    }),
    response: maybe(lookedUp),
    isIdempotent: true,
    maxBytes: MAX_LIST_BYTES,
  }),
  ensureChildTables: call({
    request: struct({
      db: name,
      stable: taggedSupertable,
      tables: list(struct({ name, tags: list(tagValue, MAX_TAGS) }), MAX_NAMES),
      session,
      place,
      rowsFollow,
    }),
    response: struct({ value: list(tableMetaShape, MAX_NAMES), news: catalogUpdate }),
    isIdempotent: true,
    maxBytes: MAX_LIST_BYTES,
    deadlineMs: 120_000,
  }),
  ensureSeries: call({
    since: 37,
    request: struct({ ...seriesRequest, place, rowsFollow }),
    response: struct({ value: list(seriesTable, MAX_NAMES), news: catalogUpdate }),
    isIdempotent: true,
    maxBytes: MAX_LIST_BYTES,
    deadlineMs: 120_000,
  }),
  /** Responds at once with the changes of both lists, and perhaps a read lease. */
  confirm: call({
    since: 39,
    request: struct({ place, readPlace: place, dnodeId: count }),
    response: struct({ value: confirmation, news: catalogUpdate }),
    isIdempotent: true,
    maxBytes: MAX_LIST_BYTES,
  }),
  /**
   * Responds as soon as there is a change after the position, or with none after CHANGE_WAIT_MS.
   */
  changes: call({
    request: struct({ ...position, dnodeId: advisory(38, count) }),
    response: struct({
      ...update,
      /** How long the caller may use its caches, counted from the sending of its request. */
      leaseMs: advisory(38, f64),
    }),
    isIdempotent: true,
    lane: 'control',
    deadlineMs: CHANGE_WAIT_MS + 5_000,
  }),
});

/** Served by every dnode, for the changes that cannot wait for its next poll. */
export const cacheCalls = service('dnode', {
  /** Responds once all its threads have applied the changes and given up their read leases. */
  invalidate: call({
    since: 37,
    request: list(catalogChange, MAX_CHANGES_KEPT),
    response: nothing,
    isIdempotent: true,
    lane: 'control',
    deadlineMs: 5_000,
  }),
});
export type CacheService = Service<typeof cacheCalls>;
