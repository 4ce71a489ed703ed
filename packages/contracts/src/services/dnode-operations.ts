/**
 * Operator requests that the mnode leader forwards to a dnode: listing or killing connections and
 * queries, and changing a setting.
 */
import {
  advisory,
  bool,
  count,
  f64,
  list,
  maybe,
  nothing,
  struct,
  text,
  type TypeOf,
} from '@tdnode/codec';
import { call, service } from '../call.ts';
import { MAX_LARGE_BYTES } from '../limits.ts';
import type { Service } from '../service.ts';
import { name } from '../values.ts';

/**
 * The deadline is short because an operator is waiting. A dnode that takes longer is busy or down.
 */
const options = { isIdempotent: true, lane: 'control', deadlineMs: 2_000 } as const;
const MAX_LISTED = 65_536;

/** One client of a dnode. Times are ms since 1970. */
const connection = struct({
  /** Its number on that dnode. */
  id: count,
  user: name,
  program: text(64),
  pid: count,
  /** `ip:port`. The REST requests of a user from one host count as one connection, with only the `ip`. */
  address: text(64),
  loginAt: count,
  lastAccessAt: count,
});
export type ListedConnection = TypeOf<typeof connection>;

/** One running query. */
const query = struct({
  connectionId: count,
  /** Its number on that dnode. */
  number: count,
  user: name,
  address: text(64),
  /** Ms since 1970. */
  createdAt: count,
  elapsedUs: f64,
  /** Its first 512 characters. */
  sql: text(2_048),
  /** The id of its accounts. */
  account: advisory(36, count),
});
export type ListedQuery = TypeOf<typeof query>;

/** What the accounts with one id use on a dnode. Those of fragments have the id of their query. */
const usage = struct({
  id: count,
  memoryBytes: f64,
  cpuMs: f64,
  waitsFor: advisory(37, text(16)),
});

/** The writes of a user and its tokens through one thread, since that started. */
const userWrites = struct({
  user: name,
  /** Requests, including those that failed as a whole. */
  writes: f64,
  failedWrites: f64,
  rows: f64,
  /** The rows that were refused in requests that did not fail as a whole. */
  refusedRows: f64,
});
export type UserWrites = TypeOf<typeof userWrites>;

const work = struct({
  connections: list(connection, MAX_LISTED),
  queries: list(query, MAX_LISTED),
  accounts: advisory(36, list(usage, MAX_LISTED)),
  writes: advisory(39, list(userWrites)),
});
export type DnodeWork = TypeOf<typeof work>;

/** One query, or without `query` a whole connection, by the numbers in the dnode's own list. */
const target = struct({ connectionId: count, query: maybe(count) });
export type WorkTarget = TypeOf<typeof target>;

/** Each call applies to the dnode that is called. */
export const operationCalls = service('dnode', {
  work: call({ ...options, request: nothing, response: work, maxBytes: MAX_LARGE_BYTES }),
  /** Returns false if there is no such query or connection. */
  kill: call({ ...options, request: target, response: bool }),
  /** `alter dnode`. Some settings, such as `resetlog`, take no value. */
  setVariable: call({
    ...options,
    request: struct({ name, value: maybe(text(1_024)) }),
    response: nothing,
  }),
});

export type DnodeOperations = Service<typeof operationCalls>;
