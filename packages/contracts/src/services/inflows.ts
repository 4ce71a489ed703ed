/** The mnode calls with which a pipe's target keeps its inflow. The caller has checked the user's rights. */
import { advisory, bool, f64, maybe, nothing, string, struct, type TypeOf } from '@tdnode/codec';
import { SqlType } from '@tdnode/common';
import { call, service } from '../call.ts';
import { inflowContent, inflowScope } from '../records/inflows.ts';
import type { ResultColumn } from '../values.ts';
import { pipeCall, pipeEnd } from './pipes.ts';
import { TRANSFER_TEXT_CHARACTERS } from './transfers.ts';

const inflowKey = { db: string, key: string };
const inflowStatus = struct({
  target: pipeEnd,
  run: f64,
  progress: inflowContent.progress,
  /** Whether another database has an inflow with the same prefix. */
  hasOtherSender: advisory(37, bool),
});
export type InflowStatus = TypeOf<typeof inflowStatus>;

/** A request of a pipe, whose login has been checked. */
const inflowRequest = struct({
  scope: inflowScope,
  key: string,
  user: string,
  /** Undefined after a login with a password. */
  token: maybe(string),
  host: string,
  /** Whether it comes from the running pipe, and not from `check pipe`. */
  isRunning: bool,
  /** A unique id, if it may change the database. */
  change: maybe(string),
});
export type InflowRequest = TypeOf<typeof inflowRequest>;

/** The columns of `show inflows` and its system table. */
export const inflowColumns: readonly ResultColumn[] = [
  { name: 'name', type: SqlType.BINARY, bytes: 32 },
  { name: 'db_name', type: SqlType.BINARY, bytes: 65 },
  { name: 'status', type: SqlType.BINARY, bytes: 10 },
  { name: 'last_contact', type: SqlType.TIMESTAMP, bytes: 8, precision: 'ms' },
  { name: 'lag_ms', type: SqlType.BIGINT, bytes: 8 },
  { name: 'pipe', type: SqlType.BINARY, bytes: 256 },
  { name: 'prefix', type: SqlType.BINARY, bytes: 256 },
  { name: 'tag_name', type: SqlType.BINARY, bytes: 256 },
  { name: 'tag_value', type: SqlType.BINARY, bytes: 256 },
  { name: 'user_name', type: SqlType.BINARY, bytes: 24 },
  { name: 'address', type: SqlType.BINARY, bytes: 64 },
  { name: 'detail', type: SqlType.BINARY, bytes: TRANSFER_TEXT_CHARACTERS * 3 },
];

const admission = { since: 37, isIdempotent: true };

/** A part of `feedCalls`. */
export const inflowCalls = service('feed', {
  /** Whether a token is valid and limited to an inflow. `mnode.authenticate` refuses those. */
  isInflowToken: call({ ...admission, request: struct({ token: string }), response: bool }),
  /** Notes the contact. Refuses what the token does not allow, and the changes of a paused sender. */
  admitRequest: call({ ...admission, request: inflowRequest, response: nothing }),
  /** Ends an admitted change. `pause inflow` waits for that. */
  endChange: call({ ...admission, request: struct({ change: string }), response: nothing }),
  /** A pipe that has never connected has run 0 and an empty progress. */
  inflow: pipeCall(struct(inflowKey), inflowStatus),
  /** Begins a new run; with `resets`, without the stored progress. */
  openInflow: pipeCall(struct({ ...inflowKey, resets: bool }), inflowStatus),
  /** Has no effect unless `run` is the current one. Refuses table names that another sender may use. */
  saveInflow: pipeCall(
    struct({
      ...inflowKey,
      run: f64,
      ...inflowContent,
      problem: advisory(37, string),
      lagMs: advisory(37, f64),
    }),
    inflowStatus,
  ),
});
