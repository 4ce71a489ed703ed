/** What the two ends of a pipe store besides its definition. See docs/protocol/pipes.md. */
import { f64, list, maybe, string, struct, union, variant, type TypeOf } from '@tdnode/codec';
import { Level } from '../levels.ts';
import { schema } from '../values.ts';

/** What is removed of some tables. */
export const removedPart = union({
  /** The rows with stored times in `[from, to]`. */
  rows: variant(0, { from: f64, to: f64 }),
  tables: variant(1, {}),
  /** The tables, and their supertable if it is then empty. */
  supertable: variant(2, {}),
});
export type RemovedPart = TypeOf<typeof removedPart>;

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
});
export type Removal = TypeOf<typeof removal>;

const level = { since: Level.pipes };

/** The pipe variants of `sdbRecord`. */
export const pipeRecords = {
  putRemoval: variant(73, { db: string, removal }, level),
  dropRemovals: variant(74, { db: string, ids: list(string) }, level),
};
