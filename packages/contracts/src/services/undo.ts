/** What coordinators ask of the mnode and the vnodes to undo a statement. See docs/internals/formats/undo.md. */
import {
  advisory,
  bool,
  count,
  f64,
  list,
  maybe,
  nothing,
  optional,
  since,
  string,
  struct,
  u16,
  u32,
  union,
  variant,
  type TypeOf,
} from '@tdnode/codec';
import { call, service } from '../call.ts';
import { Level } from '../levels.ts';
import { MAX_LARGE_BYTES } from '../limits.ts';
import {
  copyRange,
  undoRemainder,
  undoable,
  undoableFields,
  unlisted,
  unlistedFields,
} from '../records/undo.ts';
import { batchOf, columns, schema, sqlType } from '../values.ts';

const options = { since: 38, isIdempotent: true, maxBytes: MAX_LARGE_BYTES };

/** A table's uid and its last known name, which a rename may have outdated. */
const likelyTable = struct({ uid: f64, name: string });

/** Served by the mnode leader. The caller checks the user's rights. */
export const undoCalls = service('feed', {
  /**
   * Adds a statement to the mnode's list of undoable changes before it changes anything, or says
   * why it cannot be undone.
   */
  beginUndoable: call({
    ...options,
    // A repeated call would leave an entry without rows.
    isIdempotent: false,
    request: struct({
      db: string,
      ...undoableFields,
      /** The id of a change with the same kind of effect, to which this statement is added. */
      joins: since(40, f64),
    }),
    response: union({ listed: variant(0, { id: f64 }), refused: variant(1, { reason: string }) }),
  }),
  /** Corrects the count of a listed statement. Returns false if it was purged while it ran. */
  endUndoable: call({
    ...options,
    request: struct({ db: string, id: f64, rows: f64 }),
    response: bool,
  }),
  /**
   * Looks up a listed statement. `droppedColumns` are the dropped columns of its table that can be
   * brought back too.
   */
  findUndoable: call({
    ...options,
    request: struct({ id: f64 }),
    response: struct({
      db: string,
      undoable,
      droppedColumns: list(struct({ id: f64, name: string })),
      /** The listed deletes and updates that came after it, and may have changed the same tables. */
      laterIds: advisory(39, list(f64)),
      /** A later statement of the same user that is not listed. */
      unlisted: advisory(40, unlisted),
    }),
  }),
  /**
   * Notes a statement that has just run and that `undo` cannot take back, so that `undo last` can
   * warn of it.
   */
  noteUnlisted: call({
    ...options,
    since: 40,
    request: struct({ user: string, ...unlistedFields }),
    response: nothing,
  }),
  /** The id of a user's newest listed statement, in any database. */
  lastUndoable: call({
    ...options,
    since: 39,
    request: struct({ user: string }),
    response: maybe(f64),
  }),
  /**
   * Saves the progress of an undo. `remainders` are the rows of some vgroups that it has not
   * restored, and `returnedTables` the uids of the tables whose tags it has set back.
   */
  saveRemainders: call({
    ...options,
    since: 39,
    request: struct({
      db: string,
      id: f64,
      remainders: list(undoRemainder),
      returnedTables: list(f64),
    }),
    response: nothing,
  }),
  /**
   * Tells the continuous queries that an undo has restored all rows of a deleted range, or earlier
   * tag values. Returns the queries that may keep results from the time between the change and its
   * undo.
   */
  reportUndo: call({
    ...options,
    since: 39,
    request: struct({ db: string, id: f64 }),
    response: list(struct({ db: string, name: string })),
  }),
  /** Removes a statement that has been undone. */
  forgetUndoable: call({ ...options, request: struct({ db: string, id: f64 }), response: nothing }),
  /** The current name of each table or supertable; undefined if it is dropped. */
  tableNames: call({
    ...options,
    request: struct({ db: string, tables: list(likelyTable) }),
    response: list(maybe(string)),
  }),
});

const stepOptions = { ...options, since: 39, deadlineMs: 120_000 };

/** The steps of `drop tables` and of its undo. Served by the mnode leader. */
export const batchedDropCalls = service('feed', {
  /**
   * Drops those of `tables` that exist and that the user may write to. Returns how many of `tables`
   * the change has dropped, including those of an earlier attempt.
   */
  dropChildTables: call({
    ...stepOptions,
    request: struct({ db: string, user: string, undoId: optional(f64), tables: list(likelyTable) }),
    response: count,
  }),
  /** Brings back some more tables of a change, until `restored` is empty. The caller checks the rights. */
  undropChildTables: call({
    ...stepOptions,
    request: struct({ db: string, id: f64 }),
    response: struct({
      /** `newName` differs if the table's name was taken. */
      restored: list(struct({ name: string, newName: string })),
      /** In the last response, the tables that are purged, or whose vgroups are gone. */
      lost: count,
    }),
  }),
});

const mergeOptions = { ...stepOptions, since: 40 };
const attemptOptions = { ...stepOptions, since: Level.exactMerges };
const attemptFields = { db: string, id: f64, attempt: f64 };

/** How far expiry has removed the rows of a schema, for a vgroup that takes some of them over. */
const inheritedRemoval = struct({ vgId: u32, uid: f64, removedBefore: f64 });

/** See `inheritedRemoval`. */
export type InheritedRemoval = TypeOf<typeof inheritedRemoval>;

/**
 * The steps of an undo of `drop tables` that merges successors: the tables that senders have created in
 * place of the dropped ones. Served by the mnode leader. The caller checks the rights.
 */
export const successorCalls = service('feed', {
  /**
   * The next dropped tables of a change that can be brought back. Once there are none, the caller
   * ends the undo with `undropChildTables`.
   */
  tablesToUndrop: call({
    ...mergeOptions,
    request: struct({ db: string, id: f64 }),
    response: list(struct({ uid: f64, name: string, vgId: u32, supertable: string })),
  }),
  /**
   * Brings back tables that have no successor. `holderUid` is the table that the caller has seen under the
   * old name, or 0. A table whose name has another holder by now stays dropped, since that may be a successor.
   */
  undropTables: call({
    ...mergeOptions,
    request: struct({ db: string, id: f64, tables: list(struct({ uid: f64, holderUid: f64 })) }),
    response: list(struct({ uid: f64, newName: string })),
  }),
  /** Begins an attempt to merge, and ends all earlier ones. Returns the copies that those have left. */
  beginMerge: call({
    ...attemptOptions,
    request: struct({ db: string, id: f64 }),
    response: struct({ attempt: f64, ranges: list(copyRange) }),
  }),
  /** Returns what the rows of a supertable hold now. Throws if a later attempt has begun. */
  checkMerge: call({
    ...attemptOptions,
    request: struct({ ...attemptFields, schemaUid: f64 }),
    response: struct({ schema, keptColumns: columns, hasDroppedRollup: bool }),
  }),
  /** Stores these ranges of dropped tables, and empties them. Throws if a later attempt has begun. */
  clearCopies: call({
    ...attemptOptions,
    request: struct({ ...attemptFields, ranges: list(copyRange) }),
    response: nothing,
  }),
  /**
   * Makes the writes to some tables of a vgroup wait for a few seconds, which a repeated call extends.
   * Returns the id of the seal, or nothing while other tables of the vgroup are sealed.
   */
  sealSuccessors: call({
    ...mergeOptions,
    request: struct({ db: string, vgId: u32, uids: list(f64) }),
    response: maybe(f64),
  }),
  /**
   * Drops sealed successors and brings their predecessors back, in one commit. Changes no table, and returns
   * nothing, if the seal was interrupted or one of the tables has changed.
   */
  replaceSuccessors: call({
    ...mergeOptions,
    request: struct({
      db: string,
      id: f64,
      vgId: u32,
      sealId: f64,
      /** `from` and `to` are the stored times of the successor's first and last row. */
      pairs: list(struct({ uid: f64, successor: likelyTable, from: f64, to: f64 })),
      attempt: since(Level.exactMerges, f64),
      removals: since(Level.exactMerges, list(inheritedRemoval)),
    }),
    response: list(struct({ uid: f64, newName: string })),
  }),
});

/** A place in one replica's undo log. The replicas have the same rows, but in different files. */
export const undoPosition = struct({
  dnodeId: count,
  /** The file, by the first version in it, and the offset of a frame there. */
  file: f64,
  offset: f64,
  /** In a frame of linked segments: the index of a time range, and the time from which it is unread. */
  range: count,
  from: f64,
  /** The checksum of the file's frames that have been begun. */
  crc: advisory(39, u32),
});

/** See `undoPosition`. */
export type UndoPosition = TypeOf<typeof undoPosition>;

/** The columns of some earlier rows, timestamp first. */
export const undoColumns = list(struct({ colId: u16, type: sqlType }));

/** The response to `vnode.replicaUndoRows`. */
export const undoPage = union({
  /** Earlier rows of tables with one schema. */
  rows: variant(0, {
    next: undoPosition,
    /** The WAL record that changed them. */
    version: f64,
    schemaUid: f64,
    columns: undoColumns,
    /** In the order of the batch. A name is empty if the vnode no longer has the table. */
    tables: list(struct({ uid: f64, name: string, rows: count })),
    /** The `columns`, with stored times. For an `update`, the new values follow, without the timestamp. */
    batch: batchOf(MAX_LARGE_BYTES, { isTrusted: false }),
  }),
  /** There is more, but not yet. */
  later: variant(1, { next: maybe(undoPosition) }),
  end: variant(2, {}),
  /** The replica has no undo file of that statement. With `isLost`, it has given the statement up. */
  none: variant(3, { isLost: advisory(39, bool) }),
});

/** See `undoPage`. */
export type UndoPage = TypeOf<typeof undoPage>;

/** A page that has rows. */
export type UndoRows = Extract<UndoPage, { kind: 'rows' }>;
