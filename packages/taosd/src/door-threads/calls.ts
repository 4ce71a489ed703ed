/**
 * What door threads and the main thread ask of each other besides metadata and vnodes: everything that a dnode has once. The
 * calls stay within the program.
 */
import type { HeldThread, LogEntry } from '@tdnode/common';
import type { ProtocolCounts } from '@tdnode/protocols';
import type { MetricsPage } from '@tdnode/monitor';
import {
  defineCall,
  defineStream,
  nothing,
  plainObject,
  type Call,
  type ChangeNews,
  type Shape,
} from '@tdnode/rpc';
import type { StatementEvent, UseChoice } from '@tdnode/taosc';

/** Objects of our own program: there is nobody to check them for. */
function plain<T extends object>(): Shape<T> {
  return plainObject as Shape<object> as Shape<T>;
}

/** What a door has counted since its last report. */
export interface DoorReport extends ProtocolCounts {
  /** As `StatementMeter.take` gives it. */
  readonly statements: readonly number[];
  readonly refusedLogins: number;
}

/** A call between the threads. */
function within<Q, R>(name: string, request: Shape<Q>, response: Shape<R>): Call<Q, R> {
  return defineCall({ name: `door.${name}`, request, response, isIdempotent: false });
}

/** Door to main: counts. */
export const report = within('report', plain<DoorReport>(), nothing);

/** Door to main: a statement was slow. */
export const slowStatement = within('slow', plain<StatementEvent>(), nothing);

/** Door to main: something held the thread. */
export const heldThread = within('held', plain<HeldThread>(), nothing);

/** Door to main: a line for the log. */
export const logLine = within('log', plain<LogEntry>(), nothing);

/** Both ways: somebody chose a database. Answered when all other threads know it. */
export const useDatabase = within('use', plain<UseChoice>(), nothing);

/** Door to main: rejects with the sentence that says why this dnode is not ready. */
export const askReady = within('ready', nothing, nothing);

/** Door to main: the page of `/metrics` for a user, or for this host. */
export const askMetrics = within(
  'metrics',
  plain<{ readonly user: string | undefined }>(),
  plain<MetricsPage>(),
);

/** Door to main: what the console of a user shows, line by line. */
export const followCluster = defineStream({
  name: 'door.follow',
  request: plain<{ readonly user: string }>(),
  isIdempotent: false,
});

/** Main thread to HTTP worker: the catalog has changed. Returns when the worker's caches are invalidated. */
export const catalogNews = within('news', plain<ChangeNews>(), nothing);

/** Main to door: answered when all that was counted has been reported. */
export const reportNow = within('reportNow', nothing, nothing);

/** Main to door: answered when the door serves. */
export const openDoor = within('open', nothing, nothing);

/** Main to door: answered when its last client has gone, or was cut off. */
export const closeDoor = within('close', nothing, nothing);
