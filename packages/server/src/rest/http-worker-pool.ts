/** What the REST port and the threads that share its clients know of each other. */
import type { Socket } from 'node:net';
import type { Config, ReloadableRemotes, ResourcePool } from '@tdnode/common';
import type { CurrentDatabases } from '@tdnode/coordinator';
import type { Dnode } from '@tdnode/dnode';
import type { MetricsSource, ReadyProbe } from '@tdnode/http';
import type { Monitor, StatusLogins } from '@tdnode/monitor';
import type { PostgresServer } from '@tdnode/postgres';
import type { ProtocolCounts } from '@tdnode/protocols';
import type { CertificateFiles } from '@tdnode/rpc';
import type { WorkRegistry } from './work-registry.ts';

/** The services and settings that HTTP workers depend on. */
export interface HttpWorkersOptions {
  readonly config: Config;
  /** The number of HTTP threads, including the main thread. */
  readonly httpThreads: number;
  readonly certificates: CertificateFiles;
  readonly remotes: ReloadableRemotes;
  readonly dnode: Dnode;
  /** Undefined unless `postgresPort` is set. */
  readonly postgres: PostgresServer | undefined;
  readonly monitor: Monitor;
  readonly logins: StatusLogins;
  readonly work: WorkRegistry;
  readonly use: CurrentDatabases;
  readonly pool: ResourcePool;
  readonly setVariable: (name: string, value: string | undefined) => void;
  readonly isReady: ReadyProbe;
  readonly isHealthy: ReadyProbe;
  readonly metrics: () => MetricsSource;
  /** Streams a user's console events. */
  readonly follow: (user: string, signal: AbortSignal) => AsyncIterable<string>;
}

/** The running HTTP workers. */
export interface HttpWorkerPool {
  /** The workers' protocol counters and refused logins since startup. */
  readonly counts: ProtocolCounts & { readonly refusedLogins: number };
  /** The number of open connections per thread. */
  readonly connections: readonly number[];
  /** Resolves once the workers' pending counts are included in `counts` and in the monitor. */
  collectCounts(): Promise<void>;
  /**
   * Assigns a new connection to the least loaded thread. Returns false if the main thread must
   * serve it.
   */
  dispatch(socket: Socket): boolean;
  /** Lets the workers finish their current requests, then terminates them. */
  close(): Promise<void>;
}
