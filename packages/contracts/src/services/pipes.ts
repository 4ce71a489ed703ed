/** The mnode calls of both ends of a pipe. The caller has checked the user's rights. */
import {
  advisory,
  bool,
  count,
  f64,
  list,
  maybe,
  nothing,
  optional,
  string,
  struct,
  union,
  variant,
  type Shape,
  type TypeOf,
} from '@tdnode/codec';
import { call, service, type Call } from '../call.ts';
import { MAX_LARGE_BYTES } from '../limits.ts';
import { pipeOrigins } from '../records/inflows.ts';
import { pipeNotes, removal, repairMode } from '../records/pipes.ts';
import { dbOptions, schema } from '../values.ts';
import { transferDefinition } from './transfers.ts';

/** A database at either end of a pipe. */
export const pipeEnd = struct({
  /** A hash of its name and its cluster's id, above 0 and below 2⁴⁸. */
  id: f64,
  options: dbOptions,
  /** The supertables with a retention of their own. */
  keeps: list(struct({ name: string, days: count })),
  /** When each pipe that copies from it was created. */
  pipesCreated: list(f64),
  /** `max_size` has removed no row from this time on. Absent if it has removed none. */
  keptFromMs: advisory(40, f64),
});
export type PipeEnd = TypeOf<typeof pipeEnd>;

/** What a pipe needs of its own cluster besides the feed. */
const outflow = struct({
  definition: transferDefinition,
  source: pipeEnd,
  /** What other pipes bring to the database. */
  upstream: pipeOrigins,
  /** Its oldest removals that are due. */
  removals: list(removal),
  /** No removal so far has a higher version. */
  lastRemoval: f64,
  /** No vgroup's feed tells of these. */
  emptySupertables: list(struct({ name: string, uid: f64, version: count })),
  notes: advisory(37, pipeNotes),
  /** What `show pipes` says. */
  shown: advisory(37, struct({ status: string, error: string })),
});
export type Outflow = TypeOf<typeof outflow>;

/** A table or supertable of a pipe's source. If its uid is known, the name may be an earlier one. */
export const sourceTable = struct({ name: string, uid: optional(f64) });
export type SourceTable = TypeOf<typeof sourceTable>;

/** What has become of a table. */
const fate = union({
  exists: variant(0, { name: string }),
  /** The pipe has yet to copy its drop. */
  dropping: variant(1, {}),
  gone: variant(2, {}),
});
export type TableFate = TypeOf<typeof fate>;

/** The tables of one drop, with their supertable; or a normal table. */
const droppedSchema = struct({
  name: string,
  uid: f64,
  schema,
  tables: list(struct({ name: string, uid: f64, vgId: count })),
});
export type DroppedSchema = TypeOf<typeof droppedSchema>;

/** A change of `PipeNotes`. */
const note = union({
  connected: variant(0, { hasIds: bool }),
  difference: variant(1, { schema: string, detail: string }),
  /** A whole check has ended, which began at this version. It has noted again what still differs. */
  checked: variant(2, { since: f64 }),
  repair: variant(3, { mode: repairMode }),
  repaired: variant(4, { version: f64 }),
});
export type PipeNote = TypeOf<typeof note>;

/** A position in the order of tables by their schema's uid, and then their own. */
export const tableCursor = struct({ schemaUid: f64, uid: f64 });
export type TableCursor = TypeOf<typeof tableCursor>;

const listing = struct({
  schemas: list(
    struct({ name: string, uid: f64, tables: list(struct({ name: string, uid: f64 })) }),
  ),
  /** The number of tables after these. */
  remaining: count,
});
export type TableListing = TypeOf<typeof listing>;

const deletion = struct({
  db: string,
  schemaUid: f64,
  /** Undefined for all tables of that schema. */
  tables: maybe(list(string)),
  /** The uids of `tables`. */
  uids: advisory(37, list(f64)),
  from: f64,
  to: f64,
  /** The id of the database whose pipe has asked for it, or 0. */
  copiedFrom: f64,
  /** A continuous query takes back results. */
  isRetraction: advisory(37, bool),
  /** How many rows it deletes from each of `tables`, or from the schema, if they were counted. */
  rows: advisory(37, list(maybe(f64))),
  /** The id under which it can be undone. */
  undoId: advisory(39, f64),
});
export type Deletion = TypeOf<typeof deletion>;

/** Declares a repeatable call for pipes. */
export function pipeCall<Q, R>(
  request: Shape<Q>,
  response: Shape<R>,
  since: number = 36,
): Call<Q, R> {
  const options = { since, isIdempotent: true, maxBytes: MAX_LARGE_BYTES };
  return call({ ...options, request, response });
}

/** A part of `feedCalls`. */
export const pipeCalls = service('feed', {
  outflow: pipeCall(struct({ name: string }), outflow),
  /** The next tables of a database, or of one schema. Schemas without tables are left out. */
  listTables: pipeCall(struct({ db: string, schema: maybe(string), after: tableCursor }), listing),
  /**
   * Records a delete for the pipes that copy deletes, and returns the ids of their removals. It is
   * called before the delete, and afterwards with those ids as `ended`.
   */
  recordDelete: pipeCall(struct({ deletion, ended: list(string) }), list(string)),
  /** Finds tables of the named pipe's database by their uids. */
  locateTables: pipeCall(
    struct({ name: string, tables: list(struct({ name: string, uid: f64 })) }),
    list(fate),
    37,
  ),
  /** The tables and supertables that were dropped since a time, and are not purged. */
  droppedSince: pipeCall(
    struct({ db: string, schema: maybe(string), time: f64 }),
    list(sourceTable),
    37,
  ),
  droppedTables: pipeCall(struct({ db: string, uids: list(f64) }), list(droppedSchema), 37),
  notePipe: pipeCall(struct({ db: string, uid: f64, note }), nothing, 37),
  dropRemovals: pipeCall(struct({ db: string, ids: list(string) }), nothing),

  /** Drops those of the tables that exist. A supertable is dropped only if it is empty. */
  dropCopies: pipeCall(struct({ db: string, names: list(string), copiedFrom: f64 }), nothing),
});
