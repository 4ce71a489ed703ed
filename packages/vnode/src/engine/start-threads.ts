import { Worker } from 'node:worker_threads';
import { nodeFileSystem, threadEntry, reportIfBug } from '@tdnode/common';
import type {
  DiskHealth,
  SharedDisk,
  Logger,
  MemoryLedger,
  ResourcePool,
  PoolHandle,
} from '@tdnode/common';
import { EngineClient } from './engine-client.ts';
import type { EngineStarter } from './engine-supervisor.ts';
import { messagesOver } from './message-port.ts';
import { nodeScheduler, type EnginePort, type StartEngine } from './port.ts';

/** Settings for `startEngineThreads`. */
export interface EngineThreadsOptions {
  readonly dataDir: string;
  /** The data folders on other disks; see `DiskServices`. */
  readonly secondaryDirs?: readonly string[];
  /** The state of the data folders' disks; omitted: they are not watched. */
  readonly disks?: readonly DiskHealth[];
  /** Maximum number of threads; one per core. */
  readonly engines: number;
  /** Whether a dropped vnode is kept in vnode_bak/ (`vnodeBak`). */
  readonly keepDropped: boolean;
  /** Free space below which removed files are deleted instead of kept (`minimalDataDirGB`). */
  readonly reserveBytes?: number;
  /**
   * Bytes per second that the scrub (the background verification of checksums) may read, over all
   * engines; omitted or 0: no scrub.
   */
  readonly scrubRate?: number;
  /**
   * The shared buffer that `ClusterStateCell` describes. If omitted, the dnode counts as offline
   * and has no mnode.
   */
  readonly clusterState?: SharedArrayBuffer;
  /**
   * The shared buffer from which `sharedLevel` reads the cluster's feature level. Omitted if there
   * is no cluster.
   */
  readonly featureLevel?: SharedArrayBuffer;
  readonly logger: Logger;
  /** If omitted, the id is set later by `EngineClient.identify`. */
  readonly dnodeId?: number;
  /** `electionTimeout` of taos.cfg, if it is set. */
  readonly electionTimeoutMs?: number | undefined;
  /** Called when an engine has exited and cannot be restarted. */
  readonly onLost?: (error: Error) => void;
  /** What the accounts of reads draw on. If omitted, only each fragment's own budget applies. */
  readonly pool?: ResourcePool;
  /**
   * The engines' share of the memory limit, and one row per engine for its usage. If omitted, only
   * `cache` × `blocks` limits memtables.
   */
  readonly ledger?: MemoryLedger;
}

/** The `workerData` of an engine thread. */
export interface ThreadData {
  readonly dataDir: string;
  readonly secondaryDirs: readonly string[];
  readonly disks: readonly SharedDisk[];
  readonly placementLock: SharedArrayBuffer;
  readonly keepDropped: boolean;
  readonly reserveBytes: number;
  /** This engine's share of `EngineThreadsOptions.scrubRate`. */
  readonly scrubRate: number;
  readonly clusterState: SharedArrayBuffer | undefined;
  readonly featureLevel: SharedArrayBuffer | undefined;
  readonly index: number;
  readonly count: number;
  /** Whether this engine removes expired vnodes from vnode_bak/. The first one to start does. */
  readonly purgesDropped: boolean;
  readonly dnodeId: number | undefined;
  readonly electionTimeoutMs: number | undefined;
  readonly memory: PoolHandle | undefined;
  readonly ledger: SharedArrayBuffer | undefined;
}

/**
 * Starts the engine threads that have files on disk; the others start with their first vnode.
 * Resolves when every vnode on disk has opened or failed to.
 * The threads run the built code, because a worker cannot load TypeScript.
 */
export function startEngineThreads(options: EngineThreadsOptions): Promise<EngineClient> {
  const { dataDir, keepDropped, engines: count, logger, onLost, pool } = options;
  const { secondaryDirs = [] } = options;
  const placementLock = new SharedArrayBuffer(4);
  const { reserveBytes = 0, clusterState } = options;
  const needed = enginesWithFiles([dataDir, ...secondaryDirs], count);
  let first: number | undefined;
  const starts = Array.from({ length: count }, (_, index): EngineStarter => {
    const start: StartEngine = (dnodeId = options.dnodeId) => {
      first ??= index;
      const memory = pool?.newThread();
      const data = {
        dataDir,
        secondaryDirs,
        disks: (options.disks ?? []).map(({ shared }) => shared),
        placementLock,
        keepDropped,
        reserveBytes,
        scrubRate: (options.scrubRate ?? 0) / count,
        clusterState,
        featureLevel: options.featureLevel,
        index,
        count,
        purgesDropped: index === first,
        dnodeId,
        electionTimeoutMs: options.electionTimeoutMs,
        memory,
        ledger: options.ledger?.buffer,
      };
      return threadPort(data, () => memory && pool?.releaseThread(memory));
    };
    return Object.assign(start, { isOnDemand: !needed.has(index) });
  });
  return EngineClient.start(starts, {
    scheduler: nodeScheduler,
    logger,
    queueBytes: options.ledger?.limits.writes,
    ...(onLost === undefined ? {} : { onLost }),
  });
}

/** The engines that have a vnode or its leftovers on disk; at least one if vnode_bak/ has files. */
function enginesWithFiles(dataDirs: readonly string[], count: number): Set<number> {
  const namesIn = (below: string): string[] =>
    dataDirs
      .map((dataDir) => `${dataDir}/${below}`)
      .flatMap((folder) => (nodeFileSystem.exists(folder) ? nodeFileSystem.list(folder) : []));
  const vgIds = namesIn('vnode').flatMap((name) => /^vnode(\d+)/.exec(name)?.[1] ?? []);
  if (vgIds.length === 0 && namesIn('vnode_bak').length > 0) return new Set([0]);
  return new Set(vgIds.map((vgId) => Number(vgId) % count));
}

/**
 * Size of the young generation of an engine's V8 heap. It can be small, because the objects
 * allocated for a batch of messages are garbage after that batch. V8's default of 48 costs 4 MiB
 * more per idle engine and 20 to 30 MiB more under load, and saved no CPU in the ingestion
 * benchmarks.
 */
const YOUNG_GENERATION_MIB = 4;

/** Starts an engine thread. `ended` is called when it has exited. */
function threadPort(data: ThreadData, ended: () => void): EnginePort {
  // Do not inherit flags: a test runner's would make the thread load sources instead of the built
  // code.
  const worker = new Worker(threadEntry(new URL('./engine-thread.js', import.meta.url)), {
    workerData: data,
    execArgv: [],
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MIB },
  });
  worker.once('exit', ended);
  let isTerminating = false;
  return {
    ...messagesOver(worker),
    onExit: (listener) => {
      let cause: Error | undefined;
      worker.on('error', (error: Error) => (cause = error));
      // Wait for 'exit', since only then has the thread stopped writing files.
      worker.on('exit', (code) => {
        reportIfBug(cause);
        if (!isTerminating) listener(cause ?? new Error(`exit code ${code}`));
      });
    },
    terminate: async () => {
      isTerminating = true;
      await worker.terminate();
    },
  };
}
