/** The composition root: builds and starts all services from a configuration. */
import {
  collectWhenTight,
  residentBytes,
  showVariables,
  systemClock,
  systemResources,
  type Config,
  type FileLogger,
  type Logger,
  type ResourcePool,
} from '@tdnode/common';
import type { StreamProgress, TransferProgress } from '@tdnode/contracts';
import { Dnode, type DnodeOptions } from '@tdnode/dnode';
import { Monitor, StatusLogins } from '@tdnode/monitor';
import { Protocols } from '@tdnode/protocols';
import { CertificateFiles } from '@tdnode/rpc';
import type { StreamRunner } from '@tdnode/streams';
import {
  Audit,
  Coordinator,
  RunningWork,
  CurrentDatabases,
  type CoordinatorOptions,
} from '@tdnode/coordinator';
import { startAlerts } from './alerts.ts';
import { newConsole } from './console.ts';
import { diskOptions } from './disks/data-disks.ts';
import { warnOfDefaultPassword } from './default-password.ts';
import { WorkRegistry } from './http-workers/work-registry.ts';
import { httpThreadCount } from './http-workers/thread-count.ts';
import { HeapTrimmer } from './host/heap-trimmer.ts';
import { MemoryGovernor } from './memory-governor.ts';
import { capsOf, createMerges, createPool, reducedSettings } from './memory-limit.ts';
import { readinessChecks, startMonitor, watchThreads } from './monitoring.ts';
import { PasswordReset } from './password-reset/submit.ts';
import { startPostgres } from './postgres.ts';
import { openPorts } from './protocols.ts';
import { startRest, type RestParts } from './rest.ts';
import { coordinatorSettings } from './serving.ts';
import { Settings } from './settings.ts';
import { portError } from './startup-error.ts';
import { backgroundEnvironment, startStreams } from './streams.ts';
import { newTransfers } from './transfers.ts';
import { WatchedDisks } from './watchdog/watched-disks.ts';

/** The running services. They stop in the reverse order of their start. */
export interface Services {
  /** Resolves with a message when this dnode has been dropped from its cluster and must stop. */
  readonly dropped: Promise<string>;
  /** Rejects when a component fails that cannot be restarted within this process. */
  readonly lost: Promise<never>;
  /** Reads the certificate files now and logs the outcome. */
  reloadCertificates(): void;
  /** Refuses new work, lets running work finish, flushes, closes. */
  stop(): Promise<void>;
}

interface StartOptions extends Required<
  Pick<DnodeOptions, 'isFqdnLocal' | 'isNewCluster' | 'remotes'>
> {
  readonly isOpenToNetwork: boolean;
}

/** Starts all services. Throws StartupError if a port or a folder cannot be opened. */
export async function startServices(
  config: Config,
  secondaryDirs: readonly string[],
  file: FileLogger,
  { remotes, isOpenToNetwork, ...start }: StartOptions,
): Promise<Services> {
  const settings = new Settings(config, file);
  const monitor = newMonitor(file);
  const { logger } = monitor;
  const { dropped, lost, ...endCallbacks } = shutdownPromises();
  const { cores, httpThreads, engines, pool, memory } = divideResources(config, logger);
  const disks = new WatchedDisks({ config, secondaryDirs, engines, logger, ...endCallbacks });
  const work = newWorkRegistry(httpThreads, pool);
  const setVariable: SetVariable = (name, value) => settings.change(name, value);
  const progress = new Map<number, StreamProgress>();
  const transferRuns = new Map<number, TransferProgress>();
  const passwordReset = new PasswordReset(disks.fs, config.dataDir, logger);
  const certificates = new CertificateFiles(config, systemClock, logger);
  const host = { config, remotes, fs: disks.fs, clock: systemClock, logger, tls: certificates.tls };
  const merges = createMerges(config, pool, logger);
  const dnode = await Dnode.open({
    ...host,
    ...start,
    ...diskOptions(secondaryDirs, endCallbacks.onLost),
    disks: disks.all,
    cores,
    pool,
    ledger: memory.ledger,
    variables: (cluster) => showVariables({ ...settings.config, ...cluster }, systemClock.now()),
    operations: work.operations(setVariable),
    streamRuns: progress,
    transferRuns,
    ...endCallbacks,
  });
  let streams: StreamRunner | undefined;
  try {
    const audit = new Audit(logger, systemClock);
    const use = new CurrentDatabases(systemClock);
    const own = { work: work.own, use, setVariable, audit, merges, pool };
    const service = coordinatorOf({ config, remotes, httpThreads, dnode, monitor }, own);
    await join(config, dnode, service);
    await passwordReset.submit(dnode.mnode);
    const protocols = new Protocols(service, systemClock, logger);
    const logins = new StatusLogins({ service, mnode: dnode.mnode, clock: systemClock });
    const parts = { config, remotes, httpThreads, dnode, monitor, memory, protocols, logins };
    const console = newConsole(config, parts, isOpenToNetwork);
    const isReady = (): Promise<void> => dnode.ready(readinessChecks(monitor, streams));
    const served = { console, service, certificates, work, isReady, progress, transferRuns };
    const postgres = await startPostgres(dnode.settings, host.tls, { ...own, service, logger });
    const rest = await startRest({ ...own, ...parts, ...served, isHealthy: disks.isHealthy });
    await openPorts(protocols, config);
    const points = (): number => protocols.counts.points + (rest?.workerPoints() ?? 0);
    startMonitor(monitor, service, { dnode, settings }, points);
    if (isOpenToNetwork) void warnOfDefaultPassword(dnode.mnode, logger);
    const isOn = (): boolean => settings.config.stream === 1;
    const shared = { service, logger, environment: backgroundEnvironment(config, dnode, own) };
    const transfers = newTransfers({ config, ...shared, remotes, dnode, transferRuns });
    streams = startStreams(config, dnode, { ...shared, isOn, progress, transfers });
    const alerts = startAlerts(config, remotes, dnode, service, logger);
    const front = [certificates, passwordReset, console, rest, postgres, protocols];
    const back = [transfers, alerts, monitor, streams, merges, dnode, disks];
    const stop = (): Promise<void> => closeInOrder([...front, ...back]);
    return { dropped, lost, reloadCertificates: () => certificates.reload(), stop };
  } catch (error) {
    passwordReset.close();
    await dnode.close();
    throw error;
  }
}

/**
 * Creates the promises through which the dnode stops the server, and the callbacks that settle
 * them.
 */
function shutdownPromises(): Pick<Services, 'dropped' | 'lost'> &
  Required<Pick<DnodeOptions, 'onDropped' | 'onLost'>> {
  let onDropped: (message: string) => void = () => {};
  const dropped = new Promise<string>((resolve) => (onDropped = resolve));
  let onLost: (error: Error) => void = () => {};
  const lost = new Promise<never>((_resolve, reject) => (onLost = reject));
  lost.catch(() => undefined); // handled by the caller of startServices
  return { dropped, lost, onDropped, onLost };
}

/** Sizes the threads for the memory limit and starts enforcing it. */
function divideResources(
  config: Config,
  logger: Logger,
): {
  readonly cores: number;
  readonly httpThreads: number;
  readonly engines: number;
  readonly pool: ResourcePool;
  readonly memory: MemoryGovernor;
} {
  const caps = capsOf(config);
  const cores = systemResources().cores(caps.total);
  const mebibytes = Math.round(caps.total / 1024 ** 2);
  logger.info('DND', `usable resources: ${cores} cores, ${mebibytes} MiB of memory`);
  for (const line of reducedSettings(config, caps)) logger.warn('DND', line);
  const httpThreads = httpThreadCount(config, cores, logger);
  const pool = createPool(config, httpThreads);
  const engines = Math.max(1, Math.round(cores * config.numOfThreadsPerCore));
  const trimmer = new HeapTrimmer(systemClock, logger);
  const memory = new MemoryGovernor({
    caps,
    engines,
    pool,
    clock: systemClock,
    logger,
    resident: residentBytes,
    trimHeaps: () => void trimmer.trimIfDue(),
  });
  memory.start();
  collectWhenTight(pool);
  return { cores, httpThreads, engines, pool, memory };
}

function newWorkRegistry(httpThreads: number, pool: ResourcePool): WorkRegistry {
  const own = new RunningWork(systemClock, { first: 1, step: httpThreads }, pool);
  return new WorkRegistry(own, pool);
}

async function join({ serverPort }: Config, dnode: Dnode, sql: Coordinator): Promise<void> {
  try {
    await dnode.join(sql);
  } catch (error) {
    throw portError(serverPort, 'dnodes and shells', error);
  }
}

type SetVariable = (name: string, value: string | undefined) => void;

/** Creates the main thread's coordinator. */
function coordinatorOf(
  {
    config,
    remotes,
    httpThreads,
    dnode,
    monitor,
  }: Pick<RestParts, 'config' | 'remotes' | 'httpThreads' | 'dnode' | 'monitor'>,
  own: Pick<CoordinatorOptions, 'work' | 'use' | 'setVariable' | 'audit' | 'merges'>,
): Coordinator {
  return new Coordinator({
    ...coordinatorSettings(config, httpThreads, monitor.logger, remotes),
    ...own,
    mnode: dnode.mnode,
    vnodes: dnode.vnodes,
    zone: dnode.settings.timeZone.current,
    featureLevel: dnode.features.current,
    endPoints: () => dnode.endPoints,
    observer: (event) => monitor.note(event),
  });
}

async function closeInOrder(parts: readonly ({ close(): unknown } | undefined)[]): Promise<void> {
  for (const part of parts) await part?.close();
}

/** A monitor that also notes when a thread is blocked. */
function newMonitor(logger: FileLogger): Monitor {
  const monitor = new Monitor({ logger, clock: systemClock });
  watchThreads((piece) => monitor.stalls.note(piece));
  return monitor;
}
