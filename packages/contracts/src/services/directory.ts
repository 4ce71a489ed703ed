/** The calls that tell a select where tables and tag values are (docs/internals/protocols/catalog.md). */
import { count, f64, list, maybe, nothing, string, struct, u32, type TypeOf } from '@tdnode/codec';
import { call, service } from '../call.ts';
import { MAX_LARGE_BYTES } from '../limits.ts';
import type { Service } from '../service.ts';
import { name, u32Array, vgId } from '../values.ts';

/** The values of `tagValueHash` in the inclusive range. A vgroup that is not listed may have any. */
const tagPage = struct({
  from: u32,
  to: u32,
  /** `hashes` ascend, and cover the tables that the vgroup has after its split to `lastSplit`. */
  vgroups: list(struct({ vgId: count, lastSplit: count, hashes: u32Array })),
});
export type TagPage = TypeOf<typeof tagPage>;

/** A value that a child table is about to get. NULL has no hash. */
const assignedTag = struct({ uid: f64, schemaUid: f64, colId: count, valueHash: maybe(f64) });
export type AssignedTag = TypeOf<typeof assignedTag>;

/** Selects the child and normal tables of a database. A condition that is left out allows all. */
const tableQuery = struct({
  db: name,
  /** With these, `like` is ignored. */
  names: maybe(list(string)),
  like: maybe(string),
  /** The empty name stands for the normal tables. */
  supertables: maybe(list(string)),
  afterUid: f64,
  limit: count,
});
export type TableQuery = TypeOf<typeof tableQuery>;

const listedTable = struct({
  name: string,
  uid: f64,
  vgId: count,
  created: f64,
  columns: count,
  /** Empty for a normal table. */
  supertable: string,
  comment: maybe(string),
  /** In days. */
  ttl: maybe(count),
});
export type ListedTable = TypeOf<typeof listedTable>;

const directoryCall = { since: 39, isIdempotent: true };

/** Served by the mnode leader. The caller checks the user's rights. */
export const directoryCalls = service('directory', {
  /** The child tables of this supertable that were created around the named one. */
  neighbours: call({
    ...directoryCall,
    since: 39,
    request: struct({ db: name, name, schemaUid: f64 }),
    response: list(struct({ name, uid: f64, vgId })),
  }),
  /** The first tables in the order of their uids. If there may be more, `next` is the next `afterUid`. */
  listTables: call({
    ...directoryCall,
    since: 40,
    maxBytes: MAX_LARGE_BYTES,
    request: tableQuery,
    response: struct({ tables: list(listedTable), next: maybe(f64) }),
  }),
  /** The page of the database's tag sets whose range includes `hash`. */
  tagPage: call({ ...directoryCall, request: struct({ db: name, hash: u32 }), response: tagPage }),
  /** Must return before the change `setTag` is sent to that vgroup. */
  assignTags: call({
    ...directoryCall,
    request: struct({ vgId, tags: list(assignedTag) }),
    response: nothing,
  }),
  /**
   * Compares a vgroup's tag set with the tag values of its tables. If the set lacks a value, so
   * that a select would miss a table, discards the set and returns that table and tag.
   */
  checkTags: call({
    ...directoryCall,
    since: 40,
    request: struct({ vgId }),
    response: maybe(struct({ table: string, tag: string })),
  }),
  /**
   * Called after a `setTag` change was written. The new value may have taken a table out of a
   * grant's condition, so the mnode invalidates the cached lookups.
   */
  tagsChanged: call({ ...directoryCall, request: struct({ vgId }), response: nothing }),
});
export type DirectoryService = Service<typeof directoryCalls>;
