/** Wires up monitoring: the monitor, its writes to the log database, and `/metrics`. */
import { performance } from 'node:perf_hooks';
import {
  IDLE_TICK_MS,
  Ticker,
  offCpuTimer,
  systemClock,
  threadWatch,
  waitAtMost,
  type Config,
  type ResourcePool,
  type ThreadStall,
} from '@tdnode/common';
import {
  NO_STREAM_PROGRESS,
  NO_TRANSFER_PROGRESS,
  type StreamProgress,
  type TransferProgress,
} from '@tdnode/contracts';
import type { Dnode, ReadinessCheck } from '@tdnode/dnode';
import type { MetricsSource } from '@tdnode/http';
import {
  readHostCounters,
  scraper,
  type Monitor,
  type StatusLogins,
  type TransferFigures,
} from '@tdnode/monitor';
import type { Protocols } from '@tdnode/protocols';
import type { CertificateFiles } from '@tdnode/rpc';
import type { StreamRunner } from '@tdnode/streams';
import type { Audit, SqlService } from '@tdnode/coordinator';
import { alertFigures } from './alerts.ts';
import type { WorkRegistry } from './http-workers/work-registry.ts';
import type { HttpWorkers } from './http-workers/http-workers.ts';
import type { MemoryGovernor } from './memory-governor.ts';

/** Interval of the timer that detects a blocked event loop; only work that takes longer is noticed. */
const TICK_MS = 20;
/** Event loop utilization above which the work between two idle ticks could look like one stall. */
const BUSY_SHARE = TICK_MS / IDLE_TICK_MS;

/** Reports everything that blocks this thread for long to `onStall`, until the process exits. */
export function watchThreads(onStall: (piece: ThreadStall) => void): void {
  threadWatch.listen(onStall, offCpuTimer());
  let before = performance.eventLoopUtilization();
  void new Ticker(TICK_MS, () => {
    threadWatch.idle(systemClock.monotonic());
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, before);
    before = now;
    return utilization > BUSY_SHARE;
  });
}

/**
 * Starts the monitor's writes, which happen while `monitor` is 1 and this dnode belongs to a
 * cluster.
 */
export function startMonitor(
  monitor: Monitor,
  service: SqlService,
  { dnode, settings }: { readonly dnode: Dnode; readonly settings: { readonly config: Config } },
  points: () => number,
): void {
  const { fqdn, serverPort } = settings.config;
  monitor.start({
    service,
    writer: () =>
      settings.config.monitor === 1 && dnode.dnodeId > 0
        ? { dnodeId: dnode.dnodeId, endPoint: `${fqdn}:${serverPort}` }
        : undefined,
    intervalSeconds: () => settings.config.monitorInterval,
    points,
    counters: () => readHostCounters(dnode.health().disks),
  });
}

/** Returns the components besides the dnode that must respond for the server to be ready. */
export function readinessChecks(
  monitor: Monitor,
  streams: StreamRunner | undefined,
): ReadinessCheck[] {
  return [
    { name: 'the monitor', probe: async () => monitor.requireResponsive() },
    { name: 'continuous queries', probe: async () => streams?.checkForHungRuns() },
  ];
}

/** How long a scrape waits for the HTTP workers, which can hang on a query's temporary files. */
const WORKER_WAIT_MS = 2_000;

function transferFigures(
  { transfers = [] }: Dnode,
  runs: ReadonlyMap<number, TransferProgress>,
): TransferFigures[] {
  return transfers
    .filter(({ source }) => source?.session !== 'ending')
    .map((one) => ({ ...one, ...(runs.get(one.uid) ?? NO_TRANSFER_PROGRESS) }));
}

/** Creates the source of `/metrics`, which combines the counters of all HTTP threads. */
export function metricsSource(
  { version }: Config,
  { meter, stalls }: Monitor,
  parts: {
    readonly dnode: Dnode;
    readonly work: WorkRegistry;
    readonly logins: StatusLogins;
    readonly audit: Audit;
    readonly protocols: Protocols;
    readonly pool: ResourcePool;
    readonly memory: MemoryGovernor;
    readonly certificates: CertificateFiles;
    readonly progress: ReadonlyMap<number, StreamProgress>;
    readonly transferRuns: ReadonlyMap<number, TransferProgress>;
    /** Undefined if the main thread serves REST alone. */
    readonly workers: HttpWorkers | undefined;
  },
): MetricsSource {
  const { dnode, work, audit, protocols, pool, workers } = parts;
  const scrape = scraper({
    version,
    meter,
    stalls,
    refusedLogins: () => audit.refusedLogins + (workers?.counts.refusedLogins ?? 0),
    protocolCounts: () => {
      const { points, refusedPoints, refusedSeries, unstoredItems } = protocols.counts;
      const others = workers?.counts;
      return {
        points: points + (others?.points ?? 0),
        refusedPoints: refusedPoints + (others?.refusedPoints ?? 0),
        refusedSeries: refusedSeries + (others?.refusedSeries ?? 0),
        unstoredItems: unstoredItems + (others?.unstoredItems ?? 0),
      };
    },
    httpThreadConnections: () => workers?.connections ?? [],
    certificates: () => parts.certificates.validities,
    memory: () => parts.memory.report(),
    dnodeId: () => dnode.dnodeId,
    featureLevel: dnode.features.current,
    mnodeDamagedFiles: () => dnode.mnodeDamagedFiles,
    health: () => dnode.health(),
    cluster: () => dnode.clusterHealth(),
    vnodes: () => dnode.vnodeStats(),
    streams: () =>
      (dnode.streams ?? []).map(({ uid, db, table }) => ({
        ...(parts.progress.get(uid) ?? NO_STREAM_PROGRESS),
        db,
        table,
      })),
    transfers: () => transferFigures(dnode, parts.transferRuns),
    inflows: () => dnode.inflows,
    backups: () => dnode.backupAges,
    alerts: () => alertFigures(dnode),
    work: async () => {
      const listed = await waitAtMost(WORKER_WAIT_MS, work.list());
      return {
        connections: listed?.connections.length ?? NaN,
        queries: listed?.queries.length ?? NaN,
        memoryBytes: pool.takenBytes('queries'),
        diskBytes: pool.takenBytes('disk'),
      };
    },
  });
  return async (user) => {
    const rights = user === undefined ? undefined : await parts.logins.user(user);
    if (workers !== undefined) await waitAtMost(WORKER_WAIT_MS, workers.collectCounts());
    return scrape(rights);
  };
}
