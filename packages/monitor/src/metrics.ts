/**
 * The `/metrics` page of this dnode, in the Prometheus text format (docs/reference/metrics.md
 * lists the metrics). Values are read at each scrape.
 */
import { mayAccess, release } from '@tdnode/common';
import type { UserMeta } from '@tdnode/contracts';
import type { DnodeHealth, TransportTotals, VnodeState } from '@tdnode/dnode';
import type { ClusterHealth, DatabaseRisk } from '@tdnode/mnode';
import type { CertificateValidity } from '@tdnode/rpc';
import {
  Counter,
  Gauge,
  Registry,
  collectDefaultMetrics,
  type Metric,
  type MetricValueWithName,
} from 'prom-client';
import { registerAlerts, type AlertFigures } from './alert-metrics.ts';
import { registerHealth } from './health-metrics.ts';
import { stallBounds, type StallMeter } from './stall-meter.ts';
import { registerTransfers, type TransferFigures } from './transfer-metrics.ts';
import { registerInflows, type InflowFigures } from './inflow-metrics.ts';
import { registerMemory } from './memory-metrics.ts';
import type { MemoryReport } from './memory-report.ts';
import { registerRisks } from './risk-metrics.ts';
import { latencyBounds, type StatementMeter } from './statement-meter.ts';
import { registerTransports } from './transport-metrics.ts';
import { registerVnodes } from './vnode-metrics.ts';

/** One continuous query that this dnode runs. */
export interface StreamGauges {
  readonly db: string;
  readonly table: string;
  readonly lagMs: number;
  readonly isFailing: boolean;
}

/** One database that has a backup. */
export interface BackupGauges {
  readonly db: string;
  readonly backupSeconds: number;
  readonly restoreSeconds: number;
}

/** The sources of the metrics, which are read at each scrape. None may wait for a disk or the mnode. */
export interface MetricsSources {
  readonly version: string;
  readonly meter: StatementMeter;
  readonly stalls: StallMeter;
  dnodeId(): number;
  featureLevel(): number;
  memory(): MemoryReport;
  transports(): TransportTotals;
  health(): DnodeHealth;
  /** Undefined unless the mnode leader is here. */
  cluster(): ClusterHealth | undefined;
  vnodes(): Promise<readonly VnodeState[]>;
  streams(): readonly StreamGauges[];
  transfers(): readonly TransferFigures[];
  /** Empty unless the mnode leader is here. */
  inflows(): readonly InflowFigures[];
  /** 0 on a dnode without an mnode. */
  mnodeDamagedFiles(): number;
  /** Empty unless the mnode leader is here. */
  backups(): readonly BackupGauges[];
  /** Empty unless the mnode leader is here. */
  risks(): readonly DatabaseRisk[];
  /** Empty unless the mnode leader is here. */
  alerts(): AlertFigures;
  /** The TLS certificates in use; empty without TLS. */
  certificates(): readonly CertificateValidity[];
  /** Since startup. */
  refusedLogins(): number;
  /** Counters of the schemaless protocols, since startup. */
  protocolCounts(): {
    readonly points: number;
    readonly refusedPoints: number;
    readonly refusedSeries: number;
    readonly unstoredItems: number;
  };
  /**
   * Open REST connections per HTTP worker, the main thread first; empty if that is the only one.
   */
  httpThreadConnections(): readonly number[];
  /**
   * The recently active clients, the running queries, and the memory and disk space that those use.
   */
  work(): Promise<{
    readonly connections: number;
    readonly queries: number;
    readonly memoryBytes: number;
    readonly diskBytes: number;
  }>;
}

/** The response to a scrape. */
export interface MetricsPage {
  readonly contentType: string;
  readonly text: string;
}

/**
 * Adapts externally kept bucket counts to a histogram metric. The library's own class needs each
 * observation, but the registry uses only a metric's name and `get`.
 */
function histogram(name: string, help: string, read: () => readonly Series[]): Metric {
  const shape = { name, help, type: 'histogram', aggregator: 'sum' };
  const get = async (): Promise<unknown> => ({
    ...shape,
    values: read().flatMap((series) => valuesOf(name, series)),
  });
  return { ...shape, get } as unknown as Metric;
}

/** The observations under one label. */
interface Series {
  readonly label: Readonly<Record<string, string>>;
  readonly seconds: number;
  /** Cumulative; one more than `bounds`. */
  readonly buckets: readonly number[];
  readonly bounds: readonly number[];
}

function valuesOf(name: string, series: Series): MetricValueWithName<string>[] {
  const { label, seconds, buckets, bounds } = series;
  return [
    ...buckets.map((value, i) => ({
      metricName: `${name}_bucket`,
      labels: { ...label, le: bounds[i] ?? '+Inf' },
      value,
    })),
    { metricName: `${name}_sum`, labels: label, value: seconds },
    { metricName: `${name}_count`, labels: label, value: buckets.at(-1)! },
  ];
}

/** Gauges of prom-client that are named like counters, which `promtool check metrics` rejects. */
const MISNAMED = ['handles', 'requests', 'resources'].map((what) => `nodejs_active_${what}_total`);

/** Renders the page for a user, or unfiltered if `user` is undefined. */
export type MetricsScrape = (user?: UserMeta) => Promise<MetricsPage>;

/** Registers all metrics, and returns the function to call for each scrape. */
export function metricsPage(sources: MetricsSources): MetricsScrape {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  for (const name of MISNAMED) registry.removeSingleMetric(name);
  registerDnode(registry, sources);
  registerMnode(registry, sources);
  registerLogins(registry, sources);
  registerCertificates(registry, sources);
  registerProtocols(registry, sources);
  registerHttpWorkers(registry, sources);
  registerStatements(registry, sources.meter);
  registerStalls(registry, sources.stalls);
  const fillVnodes = registerVnodes(registry);
  const fillStreams = registerStreams(registry);
  const fillSources = registerTransfers(registry, 'source');
  const fillPipes = registerTransfers(registry, 'pipe');
  const fillInflows = registerInflows(registry);
  const fillBackups = registerBackups(registry);
  const fillRisks = registerRisks(registry);
  const fillAlerts = registerAlerts(registry);
  const fillMemory = registerMemory(registry);
  const fillTransports = registerTransports(registry);
  const fillHealth = registerHealth(registry);
  return async (user) => {
    const vnodes = await sources.vnodes();
    const transfers = visibleTo(user, sources.transfers());
    const alerts = sources.alerts();
    const cluster = sources.cluster();
    fillVnodes(visibleTo(user, vnodes));
    fillStreams(visibleTo(user, sources.streams()));
    fillSources(transfers);
    fillPipes(transfers);
    fillInflows(visibleTo(user, sources.inflows(), 'read'));
    fillBackups(visibleTo(user, sources.backups()));
    fillRisks(visibleTo(user, sources.risks()));
    fillAlerts({ ...alerts, rules: visibleTo(user, alerts.rules, 'read') });
    fillHealth(
      sources.health(),
      cluster && { ...cluster, vgroups: visibleTo(user, cluster.vgroups) },
    );
    fillTransports(sources.transports());
    fillMemory(sources.memory());
    return { contentType: registry.contentType, text: await registry.metrics() };
  };
}

/** Filters items to the databases on which the user has the right. Without a user, returns all. */
function visibleTo<Item extends { readonly db: string }>(
  user: UserMeta | undefined,
  items: readonly Item[],
  right: 'any' | 'read' = 'any',
): readonly Item[] {
  return user === undefined ? items : items.filter(({ db }) => mayAccess(user, { db, right }));
}

function registerStreams(registry: Registry): (streams: readonly StreamGauges[]) => void {
  const gauge = (name: string, help: string): Gauge =>
    new Gauge({ name, help, labelNames: ['db', 'table'], registers: [registry] });
  const lag = gauge(
    'tdnode_stream_lag_seconds',
    'How long the oldest pending window of a continuous query has been due',
  );
  const failing = gauge('tdnode_stream_failing', '1 while a continuous query has an error');
  return (streams) => {
    lag.reset();
    failing.reset();
    for (const { db, table, lagMs, isFailing } of streams) {
      lag.set({ db, table }, lagMs / 1000);
      failing.set({ db, table }, Number(isFailing));
    }
  };
}

function registerBackups(registry: Registry): (backups: readonly BackupGauges[]) => void {
  const gauge = (name: string, help: string): Gauge =>
    new Gauge({ name, help, labelNames: ['db'], registers: [registry] });
  const age = gauge('tdnode_backup_age_seconds', 'Age of the newest backup of a database');
  const restoreAge = gauge(
    'tdnode_backup_restore_point_age_seconds',
    'Age of the latest time to which a database can be restored',
  );
  return (backups) => {
    age.reset();
    restoreAge.reset();
    for (const { db, backupSeconds, restoreSeconds } of backups) {
      age.set({ db }, backupSeconds);
      restoreAge.set({ db }, restoreSeconds);
    }
  };
}

function registerDnode(registry: Registry, sources: MetricsSources): void {
  const registers: Registry[] = [];
  registry.registerMetric(
    new Gauge({
      name: 'tdnode_info',
      help: 'Always 1; version and dnode id',
      labelNames: ['version', 'dnode'],
      registers,
      collect() {
        this.reset();
        this.set({ version: sources.version, dnode: String(sources.dnodeId()) }, 1);
      },
    }),
  );
  registry.registerMetric(
    new Gauge({
      name: 'tdnode_build_info',
      help: 'Always 1; the release and commit of TDnode',
      labelNames: ['release', 'commit'],
      registers,
      collect() {
        this.set({ release: release.version, commit: release.commit }, 1);
      },
    }),
  );
  registry.registerMetric(
    new Gauge({
      name: 'tdnode_feature_level',
      help: "The cluster's feature level, as this dnode knows it",
      registers,
      collect() {
        this.set(sources.featureLevel());
      },
    }),
  );
  for (const [name, help, which] of workGauges)
    registry.registerMetric(
      new Gauge({
        name: `tdnode_${name}`,
        help,
        registers,
        async collect() {
          this.set((await sources.work())[which]);
        },
      }),
    );
}

/** Each gauge's name after `tdnode_`, its help text, and its field. */
const workGauges = [
  ['connections', 'Recently active clients of this dnode', 'connections'],
  ['queries_running', 'Running queries coordinated by this dnode', 'queries'],
  ['query_memory_bytes', 'Memory used by queries, limited by queryBufferSize', 'memoryBytes'],
  ['query_disk_bytes', 'Disk space used by sorts that spill, limited by maxTmpDirGB', 'diskBytes'],
] as const;

function registerMnode(registry: Registry, sources: MetricsSources): void {
  registry.registerMetric(
    new Gauge({
      name: 'tdnode_mnode_damaged_files',
      help: "Files of this dnode's mnode that are corrupt or not yet restored",
      registers: [],
      collect() {
        this.set(sources.mnodeDamagedFiles());
      },
    }),
  );
}

function registerLogins(registry: Registry, sources: MetricsSources): void {
  registry.registerMetric(
    new Counter({
      name: 'tdnode_logins_refused_total',
      help: 'Logins with a wrong user or password',
      registers: [],
      collect() {
        this.reset();
        this.inc(sources.refusedLogins());
      },
    }),
  );
}

function registerCertificates(registry: Registry, sources: MetricsSources): void {
  registry.registerMetric(
    new Gauge({
      name: 'tdnode_tls_certificate_expiry_timestamp_seconds',
      help: 'Unix time at which the certificate in use (tlsCert) or its issuer (tlsCa) expires',
      labelNames: ['parameter'],
      registers: [],
      collect() {
        this.reset();
        for (const { parameter, notAfter } of sources.certificates())
          this.set({ parameter }, notAfter / 1000);
      },
    }),
  );
}

function registerStalls(registry: Registry, meter: StallMeter): void {
  registry.registerMetric(
    histogram('tdnode_thread_stall_seconds', 'Tasks that blocked a thread for 25 ms or more', () =>
      meter
        .counts()
        .map(({ thread, ...counts }) => ({ ...counts, label: { thread }, bounds: stallBounds })),
    ),
  );
}

function registerHttpWorkers(registry: Registry, sources: MetricsSources): void {
  registry.registerMetric(
    new Gauge({
      name: 'tdnode_http_worker_connections',
      help: 'Open REST connections by HTTP worker',
      labelNames: ['worker'],
      registers: [],
      collect() {
        this.reset();
        for (const [worker, open] of sources.httpThreadConnections().entries())
          this.set({ worker: String(worker) }, open);
      },
    }),
  );
}

/** Each counter's name after `tdnode_`, its help text, and its field. */
const protocolCounters = [
  ['points_total', 'Points stored by line protocol and the other schemaless protocols', 'points'],
  ['points_refused_total', 'Points rejected by the schemaless protocols', 'refusedPoints'],
  [
    'series_refused_total',
    'New series rejected by smlMaxSeries, max_tables or memoryLimit',
    'refusedSeries',
  ],
  [
    'items_unstored_total',
    'Exemplars and other parts of requests that have no place in a table',
    'unstoredItems',
  ],
] as const;

function registerProtocols(registry: Registry, sources: MetricsSources): void {
  for (const [name, help, which] of protocolCounters)
    registry.registerMetric(
      new Counter({
        name: `tdnode_${name}`,
        help,
        registers: [],
        collect() {
          this.reset();
          this.inc(sources.protocolCounts()[which]);
        },
      }),
    );
}

function registerStatements(registry: Registry, meter: StatementMeter): void {
  const registers: Registry[] = [];
  registry.registerMetric(
    histogram(
      'tdnode_statement_duration_seconds',
      'Time from the arrival of a statement to its last row, by kind',
      () =>
        meter.counts().map((one) => ({ ...one, label: { kind: one.kind }, bounds: latencyBounds })),
    ),
  );
  registry.registerMetric(
    new Counter({
      name: 'tdnode_statements_total',
      help: 'Completed statements, by kind and result',
      labelNames: ['kind', 'result'],
      registers,
      collect() {
        this.reset();
        for (const { kind, succeeded, failed } of meter.counts()) {
          this.inc({ kind, result: 'success' }, succeeded);
          this.inc({ kind, result: 'error' }, failed);
        }
      },
    }),
  );
  registry.registerMetric(
    new Counter({
      name: 'tdnode_statement_rows_total',
      help: 'Rows written or returned, by kind of statement',
      labelNames: ['kind'],
      registers,
      collect() {
        this.reset();
        for (const { kind, rows } of meter.counts()) this.inc({ kind }, rows);
      },
    }),
  );
}
