/** What the two ends of a pipe store besides its definition. See docs/protocol/pipes.md. */
import {
  bool,
  copiedBytes,
  f64,
  list,
  maybe,
  string,
  struct,
  text,
  union,
  variant,
  type TypeOf,
} from '@tdnode/codec';
import { Level } from '../levels.ts';
import { name, schema } from '../values.ts';

/** Tables that pipes have brought to a database. */
const origin = struct({
  /** The ids of the databases that they came through, their home first. */
  path: list(f64, 16),
  /** When the pipe at their home was created, which identifies it there. */
  pipeCreated: f64,
  /** Whether that pipe copies deletes. */
  withDeletes: bool,
  /** What their names begin with here. */
  prefix: text(1024),
  /** Undefined if they are a whole database. */
  supertable: maybe(name),
  /** Whether all pipes on the path have run lately. */
  isLive: bool,
});
export type PipeOrigin = TypeOf<typeof origin>;

/** The origins of what one pipe sends. */
export const pipeOrigins = list(origin, 10_000);

/** What a sender stores at its target. The target does not read `progress`. */
export const inflowContent = { origins: pipeOrigins, progress: copiedBytes };

/** A pipe as its target knows it. */
const inflow = struct({
  /** Counts the sender's connections. Requests of earlier ones are refused. */
  run: f64,
  /** Ms since 1970. */
  savedAt: f64,
  ...inflowContent,
});
export type Inflow = TypeOf<typeof inflow>;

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
  putInflow: variant(72, { db: string, key: string, inflow }, level),
  putRemoval: variant(73, { db: string, removal }, level),
  dropRemovals: variant(74, { db: string, ids: list(string) }, level),
};
