/** Divides a dnode's settings among its engines, and starts them wherever they run. */
import type {
  Clock,
  DiskHealth,
  FileSystem,
  Logger,
  MemoryLedger,
  PoolHandle,
  ResourcePool,
  SharedDisk,
  SpillFolder,
} from '@tdnode/common';
import type { SharedJournal } from '@tdnode/wal';
import { EngineClient } from './engine-client.ts';
import type { EngineStarter } from './engine-supervisor.ts';
import type { EnginePort, Scheduler, StartEngine } from './port.ts';

/** Settings for `startEngines`. */
export interface EnginesOptions {
  readonly dataDir: string;
  /** The data folders on other disks; see `DiskServices`. */
  readonly secondaryDirs?: readonly string[];
  /** The state of the data folders' disks; omitted: they are not watched. */
  readonly disks?: readonly DiskHealth[];
  /** The data folders' journals; omitted: each WAL syncs itself. */
  readonly journals?: readonly SharedJournal[];
  /** Maximum number of engines; one per core. */
  readonly engines: number;
  /** Whether a dropped vnode is kept in vnode_bak/ (`vnodeBak`). */
  readonly keepDropped: boolean;
  /**
   * Bytes per second that the scrub (the background verification of checksums) may read, over all
   * engines; omitted or 0: no scrub.
   */
  readonly scrubRate?: number;
  /**
   * The shared buffer that `ClusterStateCell` describes. If omitted, the dnode counts as offline.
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
  /** Where queries spill. If omitted, they do not. */
  readonly spill?: SpillFolder;
  /**
   * The engines' share of the memory limit, and one row per engine for its usage. If omitted, only
   * `cache` × `blocks` limits memtables.
   */
  readonly ledger?: MemoryLedger;
}

/** The settings of one engine, in a form that can be passed to a thread. */
export interface EngineData {
  readonly dataDir: string;
  readonly secondaryDirs: readonly string[];
  readonly disks: readonly SharedDisk[];
  readonly journals: readonly SharedJournal[];
  readonly placementLock: SharedArrayBuffer;
  readonly keepDropped: boolean;
  /** This engine's share of `EnginesOptions.scrubRate`. */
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
  readonly spill: SpillFolder | undefined;
  readonly ledger: SharedArrayBuffer | undefined;
}

/** The disk, time and event loop of the thread on which an engine or its client runs. */
export interface EngineHost {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

/** Starts one engine. It must call `ended` when that has exited. */
export type OpenEnginePort = (data: EngineData, ended: () => void) => EnginePort;

/**
 * Starts the engines that have files on disk; the others start with their first vnode.
 * Resolves when every vnode on disk has opened or failed to.
 */
export function startEngines(
  options: EnginesOptions,
  { fs, clock, scheduler }: EngineHost,
  openPort: OpenEnginePort,
): Promise<EngineClient> {
  const { dataDir, keepDropped, engines: count, logger, onLost, pool } = options;
  const { secondaryDirs = [] } = options;
  const placementLock = new SharedArrayBuffer(4);
  const { clusterState } = options;
  const needed = enginesWithFiles(fs, [dataDir, ...secondaryDirs], count);
  let first: number | undefined;
  const starts = Array.from({ length: count }, (_, index): EngineStarter => {
    const start: StartEngine = (dnodeId = options.dnodeId) => {
      first ??= index;
      const memory = pool?.newThread();
      const data = {
        dataDir,
        secondaryDirs,
        disks: (options.disks ?? []).map(({ shared }) => shared),
        journals: options.journals ?? [],
        placementLock,
        keepDropped,
        scrubRate: (options.scrubRate ?? 0) / count,
        clusterState,
        featureLevel: options.featureLevel,
        index,
        count,
        purgesDropped: index === first,
        dnodeId,
        electionTimeoutMs: options.electionTimeoutMs,
        memory,
        spill: options.spill,
        ledger: options.ledger?.buffer,
      };
      return openPort(data, () => memory && pool?.releaseThread(memory));
    };
    return Object.assign(start, { isOnDemand: !needed.has(index) });
  });
  return EngineClient.start(starts, {
    clock,
    scheduler,
    logger,
    queueBytes: options.ledger?.limits.writes,
    ...(onLost === undefined ? {} : { onLost }),
  });
}

/** The engines that have a vnode or its leftovers on disk; at least one if vnode_bak/ has files. */
function enginesWithFiles(fs: FileSystem, dataDirs: readonly string[], count: number): Set<number> {
  const namesIn = (below: string): string[] =>
    dataDirs
      .map((dataDir) => `${dataDir}/${below}`)
      .flatMap((folder) => (fs.exists(folder) ? fs.list(folder) : []));
  const vgIds = namesIn('vnode').flatMap((name) => /^vnode(\d+)/.exec(name)?.[1] ?? []);
  if (vgIds.length === 0 && namesIn('vnode_bak').length > 0) return new Set([0]);
  return new Set(vgIds.map((vgId) => Number(vgId) % count));
}
