/** Records of the deletes, updates and dropped columns that can be undone. */
import {
  bool,
  f64,
  list,
  oneOf,
  since,
  string,
  struct,
  u16,
  u32,
  union,
  variant,
  type TypeOf,
} from '@tdnode/codec';
import { Level } from '../levels.ts';
import { column, tagValues, uids } from '../values.ts';

/** A child table whose tags an `update` has set, with its name at that time. */
const retaggedTable = struct({ uid: f64, name: string, before: tagValues, after: tagValues });

/** See `retaggedTable`. */
export type RetaggedTable = TypeOf<typeof retaggedTable>;

/** What a statement did, and so where its earlier values are. */
const effect = union({
  /** The earlier rows are in the undo logs of the vgroups. */
  rows: variant(0, {
    verb: oneOf('delete', 'update'),
    rows: f64,
    /** Whether each of the vgroups got a part of the statement, and so must have an undo file. */
    isInEachVgroup: bool,
  }),
  /** The earlier tags are in this record, in the order of `tagIds`. */
  tags: variant(1, { tagIds: list(u16), tables: list(retaggedTable) }),
  /** The values are still in the rows or the tags, under the id of the dropped column. */
  column: variant(2, { isTag: bool, column }),
  /**
   * The dropped tables carry the change's id. `matches` counts them, and `purged` those that have
   * been purged since.
   */
  tables: variant(3, { matches: f64, purged: f64 }, { since: 39 }),
});

/** See `effect`. */
export type UndoEffect = TypeOf<typeof effect>;

/** What the coordinator knows of a statement that can be undone. */
export const undoableFields = {
  /** The table or supertable that the statement names, with its name at that time. */
  table: struct({ uid: f64, name: string }),
  schemaUid: f64,
  user: string,
  sql: string,
  /** The vgroups that have the changed rows. */
  vgIds: list(u32),
  effect,
};

/**
 * The rows of one vgroup that an undo has not restored, as spans of stored times by table. All its
 * other rows are back.
 */
export const undoRemainder = struct({
  vgId: u32,
  spans: list(struct({ uid: f64, from: f64, to: f64 })),
});

/** See `undoRemainder`. */
export type UndoRemainder = TypeOf<typeof undoRemainder>;

/** The part of a dropped table that holds copies of its successor's rows. */
export const copyRange = struct({
  uid: f64,
  /** From this stored time on, the table has no rows or states of its own. */
  from: f64,
  /** Whether it had such rows, which are in the successor now. */
  hasLent: bool,
});

/** See `copyRange`. */
export type CopyRange = TypeOf<typeof copyRange>;

/** A statement that can be undone. Its `id` is taken from the uids, so it is never reused. */
export const undoable = struct({
  id: f64,
  madeAt: f64,
  ...undoableFields,
  /** Only for the vgroups that an undo has read to their end. */
  remainders: since(39, list(undoRemainder)),
  /**
   * Set if the change covers further tables or supertables, which it does not list. `table` is then
   * only the first.
   */
  isShared: since(40, bool),
  /** Set once an undo has begun to merge successors. Only its latest `attempt` may go on. */
  merge: since(Level.exactMerges, struct({ attempt: f64, ranges: list(copyRange) })),
});

/** See `undoable`. */
export type Undoable = TypeOf<typeof undoable>;

/** A statement that has dropped or changed something, or was meant to, and that `undo` cannot take back. */
export const unlistedFields = { sql: string, canUndrop: bool };

/** An unlisted statement. It ran after the changes whose ids are below `nextId`. */
export const unlisted = struct({ ...unlistedFields, nextId: f64 });

/** See `unlisted`. */
export type Unlisted = TypeOf<typeof unlisted>;

/** The undo variants of `sdbRecord`. */
export const undoRecords = {
  /** Adds a statement, or replaces the one with its id. */
  putUndoable: variant(130, { db: string, undoable }, { since: 38 }),
  dropUndoables: variant(131, { db: string, ids: uids }, { since: 38 }),
  /** Replaces the user's earlier one. */
  putUnlisted: variant(190, { user: string, unlisted }, { since: 40 }),
};
