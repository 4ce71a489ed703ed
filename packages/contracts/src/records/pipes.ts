/** What the two ends of a pipe store besides its definition. See docs/internals/protocols/pipes.md. */
import {
  bool,
  f64,
  list,
  maybe,
  oneOf,
  since,
  string,
  struct,
  union,
  variant,
  type TypeOf,
} from '@tdnode/codec';
import { schema } from '../values.ts';

/** What is removed of some tables. */
export const removedPart = union({
  /** The rows with stored times in `[from, to]`. */
  rows: variant(0, { from: f64, to: f64 }),
  tables: variant(1, {}),
  /** The tables, and their supertable if it is then empty. */
  supertable: variant(2, {}),
  /** Nothing: the tables have expired, and their copies become the target's own. */
  expired: variant(3, {}, { since: 37 }),
});
export type RemovedPart = TypeOf<typeof removedPart>;

/** In `Removal.uids`. Only a target that goes by names drops such a table. */
export const UNDROPPED = 0;

/** A delete or drop that a pipe has yet to copy. */
export const removal = struct({
  /** Unique in the database. */
  id: string,
  /** That of the mnode's WAL record which has added it. */
  version: f64,
  /** The uid of the pipe. */
  pipe: f64,
  part: removedPart,
  /** The supertable or normal table, as it was. */
  schemaName: string,
  schema,
  /** Undefined for all its tables. */
  tables: maybe(list(string)),
  /** The id of the database whose pipe has caused it, or 0. */
  copiedFrom: f64,
  /** While the delete is running, the time at which it is taken to have ended; otherwise 0. */
  notBefore: f64,
  /** The uids of the schema and of `tables`; `UNDROPPED` for one that is back under another name. */
  uids: since(37, struct({ schema: f64, tables: list(f64) })),
});
export type Removal = TypeOf<typeof removal>;

/** `repair pipe` alone, `with deletes` and `from target`. */
export const repairMode = oneOf('overwrite', 'mirror', 'refill');
export type RepairMode = TypeOf<typeof repairMode>;

/** What the source's mnode knows of a pipe's copy. A version is that of the record which has added the entry. */
export const pipeNotes = struct({
  /** Whether the target knows its copies by id, and so follows renames. */
  hasIds: bool,
  /** What checks have found, per supertable or normal table. */
  differences: list(struct({ schema: string, detail: string, version: f64 })),
  /** A repair that has not ended. */
  repair: maybe(struct({ mode: repairMode, version: f64 })),
  /** Per supertable or normal table, the time of the latest drop that can no longer be undone. */
  purges: list(struct({ schema: string, droppedAt: f64 })),
  /** The point in time of the latest restore, or 0. */
  restoredTo: f64,
});
export type PipeNotes = TypeOf<typeof pipeNotes>;

/** Those of a new pipe. */
export const NO_PIPE_NOTES: PipeNotes = {
  hasIds: false,
  differences: [],
  repair: undefined,
  purges: [],
  restoredTo: 0,
};

const level = { since: 36 };

/** The pipe variants of `sdbRecord`. */
export const pipeRecords = {
  putRemoval: variant(73, { db: string, removal }, level),
  dropRemovals: variant(74, { db: string, ids: list(string) }, level),
  putPipeNotes: variant(127, { db: string, uid: f64, notes: pipeNotes }, { since: 37 }),
};
