/** What a database stores of the pipes that copy into it. See docs/operations/inflows.md. */
import {
  bool,
  copiedBytes,
  f64,
  list,
  maybe,
  since,
  string,
  struct,
  text,
  variant,
  type TypeOf,
} from '@tdnode/codec';
import { Level } from '../levels.ts';
import { name } from '../values.ts';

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
  /** Why the sender was degraded at `savedAt`. */
  problem: since(Level.inflows, string),
  /** The sender's lag at `savedAt`, if it reports one. */
  lagMs: since(Level.inflows, f64),
});
export type Inflow = TypeOf<typeof inflow>;

/** The inflow variants of `sdbRecord`. */
export const inflowRecords = {
  putInflow: variant(72, { db: string, key: string, inflow }, { since: Level.pipes }),
};
