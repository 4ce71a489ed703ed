import { waitAtMost } from '@tdnode/common';
import { NO_STREAM_PROGRESS, NO_TRANSFER_PROGRESS, type TransferProgress } from '@tdnode/contracts';
import type { Dnode } from '@tdnode/dnode';
import type { MetricsSource } from '@tdnode/http';
import {
  scraper,
  type AlertFigures,
  type StatusLogins,
  type TransferFigures,
} from '@tdnode/monitor';
import type { Protocols } from '@tdnode/protocols';
import type { Core } from '../core.ts';
import type { HttpWorkerPool } from './http-worker-pool.ts';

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

/** Returns the metrics of all rules and targets. Empty unless this dnode hosts the mnode leader. */
function alertFigures(dnode: Dnode): AlertFigures {
  const store = dnode.alerts;
  if (store === undefined) return { rules: [], targets: [] };
  const rules = store.summaries().map(({ db, rule, firing, pending, run }) => {
    return { db, alert: rule.name, firing, pending, failures: run?.failures ?? 0 };
  });
  const targets = store.targets().map((target) => {
    const { failures, dropped } = store.healthOf(target);
    return { target, queuedBytes: store.queues.get(target)?.bytes ?? 0, failures, dropped };
  });
  return { rules, targets };
}

interface MetricsParts {
  readonly logins: StatusLogins;
  readonly protocols: Protocols;
  /** Undefined if the main thread serves REST alone. */
  readonly workers: HttpWorkerPool | undefined;
}

/** Creates the source of `/metrics`, which combines the counters of all HTTP threads. */
export function metricsSource(
  core: Core,
  { logins, protocols, workers }: MetricsParts,
): MetricsSource {
  const { dnode, work, audit, pool } = core;
  const { version } = core.config;
  const { meter, stalls } = core.monitor;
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
    certificates: () => core.certificates.validities,
    memory: () => core.memory.report(),
    dnodeId: () => dnode.dnodeId,
    featureLevel: dnode.features.current,
    transports: () => dnode.transports.totals(),
    mnodeDamagedFiles: () => dnode.mnodeDamagedFiles,
    health: () => dnode.health(),
    cluster: () => dnode.clusterHealth(),
    vnodes: () => dnode.vnodeStats(),
    streams: () =>
      (dnode.streams ?? []).map(({ uid, db, table }) => ({
        ...(core.streamRuns.get(uid) ?? NO_STREAM_PROGRESS),
        db,
        table,
      })),
    transfers: () => transferFigures(dnode, core.transferRuns),
    inflows: () => dnode.inflows,
    backups: () => dnode.backupAges,
    risks: () => dnode.risks,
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
    const rights = user === undefined ? undefined : await logins.user(user);
    if (workers !== undefined) await waitAtMost(WORKER_WAIT_MS, workers.collectCounts());
    return scrape(rights);
  };
}
