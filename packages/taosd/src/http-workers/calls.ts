/**
 * The calls between the main thread and its HTTP workers, besides those for metadata and vnodes.
 * They stay within the process.
 */
import { deserialize, serialize } from 'node:v8';
import { bytes, mapped, nothing, type Shape } from '@tdnode/codec';
import type { ThreadStall, LogEntry } from '@tdnode/common';
import { call, catalogUpdate, service, stream, type Call } from '@tdnode/contracts';
import type { MetricsPage } from '@tdnode/monitor';
import type { SessionKey } from '@tdnode/postgres';
import type { ProtocolCounts } from '@tdnode/protocols';
import type { Login } from '@tdnode/rpc';
import type { StatementEvent, DatabaseChoice } from '@tdnode/coordinator';

/** Both ends are the same build, so a value needs no declared layout. */
function cloned<T>(): Shape<T> {
  return mapped<T, Uint8Array>('clone', bytes, serialize, (raw) => deserialize(raw) as T);
}

function local<Q, R>(request: Shape<Q>, response: Shape<R>): Call<Q, R> {
  return call({ request, response, isIdempotent: false });
}

/** What a worker has counted since its last report. */
export interface WorkerReport extends ProtocolCounts {
  /** In the layout that `StatementMeter.take` returns. */
  readonly statements: readonly number[];
  readonly refusedLogins: number;
}

/** What workers call in the main thread. */
export const mainCalls = service('main', {
  report: local(cloned<WorkerReport>(), nothing),
  slowStatement: local(cloned<StatementEvent>(), nothing),
  /** Something blocked the worker's thread. */
  heldThread: local(cloned<ThreadStall>(), nothing),
  log: local(cloned<LogEntry>(), nothing),
  /** Reports that a client selected a database. Resolves once all other threads have applied it. */
  use: local(cloned<DatabaseChoice>(), nothing),
  /** Rejects with the reason why this dnode is not ready. */
  ready: local(nothing, nothing),
  /** Rejects with the reason why this process should be restarted. */
  healthy: local(nothing, nothing),
  /** Renders `/metrics` for a user, or for a local client without one. */
  metrics: local(cloned<{ readonly user: string | undefined }>(), cloned<MetricsPage>()),
  /** Rejects unless the login may read `/metrics` and `/events`. */
  checkStatusLogin: local(cloned<{ readonly login: Login; readonly address: string }>(), nothing),
  /** Streams the console's event lines for a user. */
  follow: stream({ request: cloned<{ readonly user: string }>(), isIdempotent: false }),
});

/** A worker's `SessionDirectory`, which the main thread serves. */
export const sessionTableCalls = service('sessionTable', {
  enter: local(cloned<string>(), cloned<SessionKey | undefined>()),
  leave: local(cloned<number>(), nothing),
  cancel: local(cloned<SessionKey>(), nothing),
});

/** A worker as a `SessionThread`. */
export const sessionCalls = service('session', {
  cancel: local(cloned<number>(), nothing),
  evictIfIdle: local(cloned<number>(), cloned<boolean>()),
});

/** What the main thread calls in a worker. */
export const workerCalls = service('worker', {
  /** A client of another thread selected a database. */
  use: local(cloned<DatabaseChoice>(), nothing),
  /** The catalog has changed. Resolves when the worker's caches are invalidated. */
  news: local(catalogUpdate, nothing),
  /** Resolves once all pending counts have been reported. */
  reportNow: local(nothing, nothing),
  /** Resolves once the worker can serve requests. */
  open: local(nothing, nothing),
  /** Resolves once the worker's last connection has closed or been cut off. */
  close: local(nothing, nothing),
});
