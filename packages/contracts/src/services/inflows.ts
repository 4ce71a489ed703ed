/** The mnode calls with which a pipe's target keeps its inflow. The caller has checked the user's rights. */
import { advisory, bool, f64, string, struct, type TypeOf } from '@tdnode/codec';
import { service } from '../call.ts';
import { Level } from '../levels.ts';
import { inflowContent } from '../records/inflows.ts';
import { pipeCall, pipeEnd } from './pipes.ts';

const inflowKey = { db: string, key: string };
const inflowStatus = struct({
  target: pipeEnd,
  run: f64,
  progress: inflowContent.progress,
  /** Whether another database has an inflow with the same prefix. */
  hasOtherSender: advisory(Level.inflows, bool),
});
export type InflowStatus = TypeOf<typeof inflowStatus>;

/** A part of `feedCalls`. */
export const inflowCalls = service('feed', {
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
      problem: advisory(Level.inflows, string),
      lagMs: advisory(Level.inflows, f64),
    }),
    inflowStatus,
  ),
});
