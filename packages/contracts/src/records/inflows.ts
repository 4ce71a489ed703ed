/** What a database stores of the pipes that copy into it. See docs/automate/inflows.md. */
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

const tag = maybe(struct({ name: string, value: string }));

/** Where a pipe writes. A token can be limited to that. */
export const inflowScope = struct({ db: string, prefix: string, tag });
export type InflowScope = TypeOf<typeof inflowScope>;

/** A recent request of a running pipe. `at` is in ms since 1970. */
const contact = struct({ at: f64, user: string, host: string, tag });

/** Identifies an inflow in its database. */
export interface InflowSender {
  /** The id of the sender's database. */
  readonly id: number;
  readonly pipe: string;
  readonly prefix: string;
}

/** The `key` of a sender's inflow in records and calls. */
export function inflowKeyOf({ id, pipe, prefix }: InflowSender): string {
  return JSON.stringify([id, pipe, prefix]);
}

/** The inverse of `inflowKeyOf`. */
export function inflowSenderOf(key: string): InflowSender {
  const [id, pipe, prefix] = JSON.parse(key) as [number, string, string];
  return { id, pipe, prefix };
}

/** A pipe as its target knows it. */
const inflow = struct({
  /** Counts the sender's connections. Requests of earlier ones are refused. */
  run: f64,
  /** Ms since 1970. */
  savedAt: f64,
  ...inflowContent,
  /** Why the sender was degraded at `savedAt`. */
  problem: since(37, string),
  /** The sender's lag at `savedAt`, if it reports one. */
  lagMs: since(37, f64),
  contact: since(37, contact),
  /** It holds for all inflows of the same sender's database. */
  isPaused: since(37, bool),
});
export type Inflow = TypeOf<typeof inflow>;

/** What a restore keeps of an inflow. Without its progress, the pipe compares all rows again. */
export function restoredInflow(stored: Inflow): Inflow {
  return { ...stored, run: 0, progress: new Uint8Array(0) };
}

/** The inflow variants of `sdbRecord`. */
export const inflowRecords = {
  putInflow: variant(72, { db: string, key: string, inflow }, { since: 36 }),
  dropInflow: variant(121, { db: string, key: string }, { since: 37 }),
};
