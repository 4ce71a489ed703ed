/** What a server needs from its surroundings. `taosd` supplies the real ones, and `testcluster` others in process. */
import type {
  Clock,
  DiskHealth,
  FileLister,
  FileLogger,
  FileSystem,
  LoadedConfig,
  Logger,
  ReloadableRemotes,
  ResourcePool,
  ThreadStall,
} from '@tdnode/common';
import type { MergeThreads } from '@tdnode/coordinator';
import type { DnodeIdentity } from '@tdnode/dnode';
import type { Route } from '@tdnode/rpc';
import type { EngineClient, EnginesOptions } from '@tdnode/vnode';
import type { HttpWorkerPool, HttpWorkersOptions } from './rest/http-worker-pool.ts';

/** The surroundings of one server. */
export interface Platform {
  readonly clock: Clock;
  readonly log: ServerLog;
  /** The brokers and targets of taos.cfg, which the platform may replace while the server runs. */
  readonly remotes: ReloadableRemotes;
  /** The parameters that taos.cfg sets. The others have defaults, which may follow a cluster setting. */
  readonly fileParameters: LoadedConfig['set'];
  /** `taosd --new-cluster`. */
  readonly isNewCluster: boolean;
  readonly network: Network;
  readonly resources: Resources;
  readonly threads: Threads;
  /** `onLost` ends the server, for when the state of the disks is no longer known. */
  openDisks(users: { engines: number; logger: Logger; onLost: (error: Error) => void }): Disks;
}

/** A log whose debug flags and file `alter dnode` can change. */
export type ServerLog = Logger & Pick<FileLogger, 'setFlags' | 'rotate'>;

/** How this host and others reach each other. */
export interface Network {
  /** Whether `fqdn` is known to resolve to this host. */
  readonly isFqdnLocal: boolean;
  /** For the connections between the dnodes of a cluster. */
  readonly route: Route;
}

/** The cores and memory of the process. */
export interface Resources {
  /** The cores that a server with this memory limit may use. */
  cores(memoryBytes: number): number;
  /** Undefined if the system does not tell. */
  residentBytes(): number | undefined;
  /** Asks the allocator to give up freed memory. */
  trimHeaps(): void;
}

/** Starts the server's other threads, and watches its own. */
export interface Threads {
  startEngines(options: EnginesOptions): Promise<EngineClient>;
  startMerges(pool: ResourcePool, logger: Logger): MergeThreads;
  /** Resolves with undefined if the server's own thread serves REST alone. */
  startHttpWorkers(options: HttpWorkersOptions): Promise<HttpWorkerPool | undefined>;
  /** Reports what blocks the server's thread, and collects its garbage when `pool` is tight. */
  watch(pool: ResourcePool, onStall: (stall: ThreadStall) => void): void;
  /** Resolves when work that blocks the server's thread would delay no client. */
  untilIdle(): Promise<void>;
}

/** The open data folders. */
export interface Disks {
  /** For the server's own thread. */
  readonly fs: FileSystem;
  readonly lister: FileLister;
  /** The primary disk comes first. */
  readonly all: readonly DiskHealth[];
  /** Through which the engines reach the disks' journals. */
  readonly journals: NonNullable<EnginesOptions['journals']>;
  /** The folders for vnodes besides `dataDir`. */
  readonly secondaryDirs: readonly string[];
  /** Where the file system of `dataDir` is mounted. */
  readonly mountPoint: string;
  /** Called when the dnode gets its identity, before it creates any vnode. */
  onJoined(identity: DnodeIdentity): void;
  /** The health check: rejects if the process has been waiting for a disk for too long. */
  isHealthy(): Promise<void>;
  /** Called after all writers have stopped. */
  close(): Promise<void>;
}
