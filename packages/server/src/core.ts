/** The parts of a server that all its services use: its dnode, its coordinator and their memory. */
import {
  showVariables,
  type Clock,
  type Config,
  type Logger,
  type ReloadableRemotes,
  type ResourcePool,
} from '@tdnode/common';
import type { StreamProgress, TransferProgress } from '@tdnode/contracts';
import {
  Audit,
  Coordinator,
  CurrentDatabases,
  RunningWork,
  type CoordinatorOptions,
  type SelectEnvironment,
  type MergeThreads,
} from '@tdnode/coordinator';
import { Dnode } from '@tdnode/dnode';
import { Monitor } from '@tdnode/monitor';
import { CertificateFiles } from '@tdnode/rpc';
import { divideResources } from './memory/divide-resources.ts';
import type { MemoryGovernor } from './memory/memory-governor.ts';
import type { Disks, Platform } from './platform.ts';
import { WorkRegistry } from './rest/work-registry.ts';
import { coordinatorSettings } from './settings/serving.ts';
import { Settings } from './settings/settings.ts';
import type { Shutdown } from './shutdown.ts';
import { spillFolderOf } from './memory/memory-limit.ts';

/** The dnode, and the settings and resources that it depends on. */
interface Base {
  /** taos.cfg, as read at the start. */
  readonly config: Config;
  /** taos.cfg with the changes of `alter dnode`. */
  readonly settings: Settings;
  readonly remotes: ReloadableRemotes;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly monitor: Monitor;
  readonly certificates: CertificateFiles;
  readonly disks: Disks;
  /** The number of threads that serve REST, including this one. */
  readonly httpThreads: number;
  readonly pool: ResourcePool;
  readonly memory: MemoryGovernor;
  readonly dnode: Dnode;
  readonly work: WorkRegistry;
  /** The progress of the continuous queries that run here, by uid. */
  readonly streamRuns: Map<number, StreamProgress>;
  /** Likewise for sources and pipes. */
  readonly transferRuns: Map<number, TransferProgress>;
}

/**
 * Everything that services may depend on. Each service lists what it uses in its parameter's type.
 */
export interface Core extends Base {
  readonly coordinator: Coordinator;
  readonly coordinatorOptions: CoordinatorOptions;
  /** What continuous queries and pipes read with. */
  readonly environment: SelectEnvironment;
  readonly use: CurrentDatabases;
  readonly audit: Audit;
}

/** The ways in which a server can end without being told to. */
export interface Endings {
  /** The dnode was dropped from its cluster. */
  readonly onDropped: (message: string) => void;
  /** A component has failed, and cannot be restarted within this process. */
  readonly onLost: (error: Error) => void;
}

/** Opens the data, but no port. */
export async function openCore(
  config: Config,
  platform: Platform,
  endings: Endings,
  shutdown: Shutdown,
): Promise<Core> {
  const base = await openBase(config, platform, endings, shutdown);
  const merges = platform.threads.startMerges(base.pool, base.logger);
  return withCoordinator(base, shutdown.add('storage', merges));
}

async function openBase(
  config: Config,
  platform: Platform,
  { onDropped, onLost }: Endings,
  shutdown: Shutdown,
): Promise<Base> {
  const { clock, remotes, network, threads } = platform;
  const settings = new Settings(config, platform.log);
  const monitor = shutdown.add('background', new Monitor({ logger: platform.log, clock }));
  const { logger } = monitor;

  const { cores, httpThreads, engines, pool, memory } = divideResources(config, platform, logger);
  threads.watch(pool, (stall) => monitor.stalls.note(stall));
  const spillsToDataDir = spillFolderOf(config).folder.startsWith(`${config.dataDir}/`);
  const disks = shutdown.add('storage', platform.openDisks({ engines, logger, onLost }));
  const certificates = shutdown.add('watchers', new CertificateFiles(config, clock, logger));
  const work = new WorkRegistry(
    new RunningWork(clock, { first: 1, step: httpThreads }, pool),
    pool,
  );
  const streamRuns = new Map<number, StreamProgress>();
  const transferRuns = new Map<number, TransferProgress>();

  const dnode = await Dnode.open({
    config,
    remotes,
    clock,
    logger,
    fileParameters: platform.fileParameters,
    isNewCluster: platform.isNewCluster,
    isFqdnLocal: network.isFqdnLocal,
    route: network.route,
    tls: certificates.tls,
    fs: disks.fs,
    lister: disks.lister,
    temporaryBytes: () => (spillsToDataDir ? pool.takenBytes('disk') : 0),
    disks: disks.all,
    secondaryDirs: disks.secondaryDirs,
    mountPoint: disks.mountPoint,
    startEngines: (options) =>
      threads.startEngines({ ...options, spill: spillFolderOf(config), journals: disks.journals }),
    cores,
    pool,
    ledger: memory.ledger,
    memoryLimitBytes: memory.limitBytes,
    variables: (cluster) => showVariables({ ...settings.config, ...cluster }, clock.now()),
    operations: work.operations((name, value) => settings.change(name, value)),
    streamRuns,
    transferRuns,
    onJoined: (identity) => disks.onJoined(identity),
    onDropped,
    onLost,
  });
  shutdown.add('storage', dnode);
  return {
    config,
    settings,
    remotes,
    clock,
    logger,
    monitor,
    certificates,
    disks,
    httpThreads,
    pool,
    memory,
    dnode,
    work,
    streamRuns,
    transferRuns,
  };
}

function withCoordinator(base: Base, merges: MergeThreads): Core {
  const { config, remotes, clock, logger, monitor, httpThreads, pool, dnode, work } = base;
  const audit = new Audit(logger, clock);
  const use = new CurrentDatabases(clock);
  base.settings.follow(({ keepColumnName }) => dnode.settings.setLocal({ keepColumnName }));
  const coordinatorOptions: CoordinatorOptions = {
    ...coordinatorSettings(config, dnode.settings.shared, { httpThreads, clock, logger, remotes }),
    mnode: dnode.mnode,
    vnodes: dnode.vnodes,
    featureLevel: dnode.features.current,
    endPoints: () => dnode.endPoints,
    pool,
    merges,
    work: work.own,
    use,
    audit,
    setVariable: (name, value) => base.settings.change(name, value),
    observer: (event) => monitor.note(event),
  };
  const environment: SelectEnvironment = {
    mnode: dnode.mnode,
    vnodes: dnode.vnodes,
    featureLevel: dnode.features.current,
    version: config.version,
    keepColumnName: coordinatorOptions.keepColumnName,
    memoryBudgetBytes: coordinatorOptions.queryMemoryBytes,
    clock,
    pool,
    merges,
  };
  const coordinator = new Coordinator(coordinatorOptions);
  return { ...base, coordinator, coordinatorOptions, environment, use, audit };
}
