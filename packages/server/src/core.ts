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

/** What a service can choose from. Each names its choice in its parameter's type. */
export interface Core {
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
  readonly coordinator: Coordinator;
  readonly coordinatorOptions: CoordinatorOptions;
  /** What continuous queries and pipes read with. */
  readonly environment: SelectEnvironment;
  readonly work: WorkRegistry;
  readonly use: CurrentDatabases;
  readonly audit: Audit;
  /** The progress of the continuous queries that run here, by uid. */
  readonly streamRuns: Map<number, StreamProgress>;
  /** Likewise for sources and pipes. */
  readonly transferRuns: Map<number, TransferProgress>;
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
  { onDropped, onLost }: Endings,
  shutdown: Shutdown,
): Promise<Core> {
  const { clock, remotes, network, threads } = platform;
  const settings = new Settings(config, platform.log);
  const setVariable = (name: string, value: string | undefined): void =>
    settings.change(name, value);
  const monitor = shutdown.add('background', new Monitor({ logger: platform.log, clock }));
  const { logger } = monitor;

  const { cores, httpThreads, engines, pool, memory } = divideResources(config, platform, logger);
  threads.watch(pool, (stall) => monitor.stalls.note(stall));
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
    isNewCluster: platform.isNewCluster,
    isFqdnLocal: network.isFqdnLocal,
    route: network.route,
    tls: certificates.tls,
    fs: disks.fs,
    disks: disks.all,
    secondaryDirs: disks.secondaryDirs,
    mountPoint: disks.mountPoint,
    startEngines: (options) => threads.startEngines(options),
    cores,
    pool,
    ledger: memory.ledger,
    variables: (cluster) => showVariables({ ...settings.config, ...cluster }, clock.now()),
    operations: work.operations(setVariable),
    streamRuns,
    transferRuns,
    onJoined: (identity) => disks.onJoined(identity),
    onDropped,
    onLost,
  });
  shutdown.add('storage', dnode);

  const merges = shutdown.add('storage', threads.startMerges(pool, logger));
  const audit = new Audit(logger, clock);
  const use = new CurrentDatabases(clock);
  const coordinatorOptions: CoordinatorOptions = {
    ...coordinatorSettings(config, { httpThreads, clock, logger, remotes }),
    mnode: dnode.mnode,
    vnodes: dnode.vnodes,
    zone: dnode.settings.timeZone.current,
    featureLevel: dnode.features.current,
    endPoints: () => dnode.endPoints,
    pool,
    merges,
    work: work.own,
    use,
    audit,
    setVariable,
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
    coordinator: new Coordinator(coordinatorOptions),
    coordinatorOptions,
    environment,
    work,
    use,
    audit,
    streamRuns,
    transferRuns,
  };
}
