/** Tests that the page shows the values of known sources in the text format. */
import { DiskHealth, silentLogger, type Logger } from '@tdnode/common';
import { NO_TRANSFER_PROGRESS, type VnodeStats } from '@tdnode/contracts';
import type { VnodeState } from '@tdnode/dnode';
import type { ClusterHealth } from '@tdnode/mnode';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { StallMeter } from './stall-meter.ts';
import { metricsPage } from './metrics.ts';
import { StatementMeter } from './statement-meter.ts';

const stats: VnodeStats = {
  db: 'd',
  tables: 2,
  rows: 10,
  version: 7,
  memoryBytes: 100,
  fileBytes: 200,
  lastChange: 2,
  logRecords: 5,
  commits: 1,
  compactionBacklog: 4096,
  lastCommitMs: 250,
  replication: {
    role: 'slave',
    term: 3,
    lastVersion: 9,
    commit: 8,
    replicaId: 1,
    master: 1,
    members: { version: 1, voters: [1, 2, 3], learners: [] },
  },
};

const follower: VnodeState = {
  vgId: 5,
  db: 'd',
  role: 'slave',
  isQuarantined: false,
  isResponding: true,
  stats,
  lagVersions: 1,
};

const disk = DiskHealth.create('/data', 1);
disk.setFigures({ freeBytes: 30 });
disk.setState('failed', 'EIO');
disk.countError();
disk.countSync(250);

function page(
  vnodes: readonly Partial<VnodeState>[],
  meter = new StatementMeter(),
  stalls = new StallMeter(silentLogger, new ManualClock()),
  cluster?: ClusterHealth,
) {
  return metricsPage({
    version: '2.1.2.0',
    meter,
    stalls,
    dnodeId: () => 4,
    memory: () => ({
      limitBytes: 1000,
      parts: {
        memtables: { usedBytes: 100, limitBytes: 250 },
        caches: { usedBytes: 20, limitBytes: 60 },
        queries: { usedBytes: 0, limitBytes: 250 },
        writes: { usedBytes: 0, limitBytes: 125 },
        other: { usedBytes: 300 },
      },
      earlyFlushes: 3,
      delayedWrites: 2,
      refusedWrites: 0,
      waiting: { buffers: 2 },
      waits: 5,
      waitTimeouts: 0,
    }),
    certificates: () => [{ parameter: 'tlsCert', notBefore: 0, notAfter: 5000 }],
    refusedLogins: () => 7,
    httpThreadConnections: () => [3, 2],
    protocolCounts: () => ({ points: 11, refusedPoints: 12, refusedSeries: 13, unstoredItems: 14 }),
    featureLevel: () => 40,
    transports: () => ({ requests: [], fallbacks: [], queryFrames: 0 }),
    mnodeDamagedFiles: () => 1,
    vnodes: async () => vnodes.map((vnode) => ({ ...follower, ...vnode })),
    health: () => ({ isOnline: true, mnodeRole: 'slave', disks: [disk.status()], peers: [] }),
    cluster: () => cluster,
    streams: () => [{ db: 'd', table: 'r', lagMs: 1500, isFailing: true }],
    inflows: () => [{ db: 'd', name: 'n', status: 'silent', lastContact: 7000, lagMs: 1500 }],
    transfers: () => [
      { ...NO_TRANSFER_PROGRESS, kind: 'source', db: 'd', name: 's', rejected: 2, errorAt: 5000 },
      { ...NO_TRANSFER_PROGRESS, kind: 'pipe', db: 'd', name: 'p', status: 'failing', lagMs: 2500 },
    ],
    backups: () => [{ db: 'd', backupSeconds: 3600, restoreSeconds: 7 }],
    risks: () => [
      { db: 'd', risk: 'power', status: 'loses_newest', seconds: 3, detail: '' },
      { db: 'd', risk: 'space', status: 'full_soon', seconds: 600, detail: '' },
    ],
    alerts: () => ({
      rules: [{ db: 'd', alert: 'hot', firing: 2, pending: 1, failures: 3 }],
      targets: [{ target: 'ops', queuedBytes: 300, failures: 4, dropped: 5 }],
    }),
    work: async () => ({ connections: 2, queries: 1, memoryBytes: 65_536, diskBytes: 0 }),
  });
}

test('a vnode: role, versions, lag, sizes', async () => {
  const { text, contentType } = await page([{ vgId: 5, stats }])();
  expect(contentType).toContain('text/plain');
  for (const line of [
    'tdnode_info{version="2.1.2.0",dnode="4"} 1',
    'tdnode_connections 2',
    'tdnode_disk_state{folder="/data",state="failed"} 1',
    'tdnode_disk_free_bytes{folder="/data"} 30',
    'tdnode_disk_errors_total{folder="/data"} 1',
    'tdnode_disk_sync_seconds_total{folder="/data"} 0.25',
    'tdnode_mnode_role{role="slave"} 1',
    'tdnode_vnode_compaction_backlog_bytes{vgroup="5",db="d"} 4096',
    'tdnode_memory_limit_bytes 1000',
    'tdnode_memory_used_bytes{part="other"} 300',
    'tdnode_memory_part_limit_bytes{part="caches"} 60',
    'tdnode_memory_delayed_writes_total 2',
    'tdnode_stream_lag_seconds{db="d",table="r"} 1.5',
    'tdnode_stream_failing{db="d",table="r"} 1',
    'tdnode_tls_certificate_expiry_timestamp_seconds{parameter="tlsCert"} 5',
    'tdnode_backup_age_seconds{db="d"} 3600',
    'tdnode_database_risk{db="d",risk="power",status="loses_newest"} 1',
    'tdnode_database_disk_full_seconds{db="d"} 600',
    'tdnode_backup_restore_point_age_seconds{db="d"} 7',
    'tdnode_alerts{db="d",alert="hot",state="firing"} 2',
    'tdnode_alert_evaluation_failures_total{db="d",alert="hot"} 3',
    'tdnode_alert_queue_bytes{target="ops"} 300',
    'tdnode_alert_notification_failures_total{target="ops"} 4',
    'tdnode_alert_notifications_dropped_total{target="ops"} 5',
    'tdnode_source_rejected_total{db="d",source="s"} 2',
    'tdnode_source_last_error_timestamp_seconds{db="d",source="s"} 5',
    'tdnode_inflow_status{db="d",inflow="n",status="silent"} 1',
    'tdnode_inflow_lag_seconds{db="d",inflow="n"} 1.5',
    'tdnode_inflow_last_contact_timestamp_seconds{db="d",inflow="n"} 7',
    'tdnode_pipe_status{db="d",pipe="p",status="failing"} 1',
    'tdnode_pipe_lag_seconds{db="d",pipe="p"} 2.5',
    'tdnode_logins_refused_total 7',
    'tdnode_vnode_role{vgroup="5",db="d",role="slave"} 1',
    'tdnode_vnode_lag_versions{vgroup="5",db="d"} 1',
    'tdnode_vnode_log_version{vgroup="5",db="d"} 9',
    'tdnode_http_worker_connections{worker="1"} 2',
    'tdnode_vnode_flushes{vgroup="5",db="d"} 1',
    'tdnode_vnode_last_flush_seconds{vgroup="5",db="d"} 0.25',
  ])
    expect(text.split('\n')).toContain(line);
});

test("only the mnode leader judges the cluster, and only for the user's databases", async () => {
  expect((await page([])()).text).not.toMatch(/^tdnode_mnode_missing_replicas/m);
  const vgroups = [{ vgId: 5, db: 'd', hasLeader: true, missingReplicas: 2 }];
  const scrape = page([follower], undefined, undefined, { dnodes: [], vgroups, missingMnodes: 0 });
  expect((await scrape()).text).toContain('tdnode_vgroup_missing_replicas{vgroup="5",db="d"} 2');
  const { text } = await scrape({ name: 'u', privilege: 'readable', passwordId: 'p', grants: [] });
  expect(text).toContain('tdnode_mnode_missing_replicas 0');
  expect(text).not.toContain('db="d"');
});

test('a removed vnode is not on the next page', async () => {
  const vnodes = [{ vgId: 5, stats }];
  const scrape = page(vnodes);
  await scrape();
  vnodes.length = 0;
  expect((await scrape()).text).not.toContain('vgroup="5"');
});

test('statements: a histogram whose count is its last bucket', async () => {
  const meter = new StatementMeter();
  const sql = new Uint8Array();
  const event = { kind: 'insert', user: 'u', sql, createdAt: 0, elapsedMs: 3, rows: 20 } as const;
  meter.note({ ...event, code: 0 });
  meter.note({ ...event, code: 866 });
  const { text } = await page([], meter)();
  for (const line of [
    '# TYPE tdnode_statement_duration_seconds histogram',
    'tdnode_statement_duration_seconds_bucket{kind="insert",le="0.0025"} 0',
    'tdnode_statement_duration_seconds_bucket{kind="insert",le="0.005"} 2',
    'tdnode_statement_duration_seconds_bucket{kind="insert",le="+Inf"} 2',
    'tdnode_statement_duration_seconds_count{kind="insert"} 2',
    'tdnode_statements_total{kind="insert",result="error"} 1',
    'tdnode_statement_rows_total{kind="insert"} 40',
  ])
    expect(text.split('\n')).toContain(line);
});

test('a stall is counted, and logged without passwords', async () => {
  const lines: string[] = [];
  const logger: Logger = { ...silentLogger, warn: (_module, text) => void lines.push(text) };
  const stalls = new StallMeter(logger, new ManualClock());
  stalls.note({ thread: 'main', ms: 30, by: 'select 1' });
  stalls.note({ thread: 'main', ms: 300, by: "create user u pass 'secret'" });
  stalls.note({ thread: 'engine', ms: 60, by: '(background work)' });
  const { text } = await page([], undefined, stalls)();
  for (const line of [
    'tdnode_thread_stall_seconds_bucket{thread="main",le="0.05"} 1',
    'tdnode_thread_stall_seconds_bucket{thread="main",le="+Inf"} 2',
    'tdnode_thread_stall_seconds_count{thread="engine"} 1',
  ])
    expect(text.split('\n')).toContain(line);
  expect(lines).toEqual([
    'the main thread was blocked for 300 ms by create user (27 bytes, omitted: it may hold a password)',
    'an engine thread was blocked for 60 ms by background work',
  ]);
});

test('a quarantined vnode and a corrupt mnode checkpoint count as damage', async () => {
  const { text } = await page([
    { vgId: 5, stats },
    { vgId: 6, role: 'offline', isQuarantined: true, stats: undefined, lagVersions: undefined },
  ])();
  expect(text.split('\n').filter((line) => line.includes('vgroup="6"'))).toEqual([
    'tdnode_vnode_damaged_files{vgroup="6",db="d"} 1',
    'tdnode_vnode_quarantined{vgroup="6",db="d"} 1',
    'tdnode_vnode_responding{vgroup="6",db="d"} 1',
    'tdnode_vnode_role{vgroup="6",db="d",role="offline"} 1',
  ]);
  expect(text).toContain('tdnode_vnode_quarantined{vgroup="5",db="d"} 0');
  expect(text).toContain('tdnode_mnode_damaged_files 1');
});

test.each([
  ['another database', { db: 'e', read: true, write: true }, []],
  ['the right to write', { db: 'd', read: false, write: true }, []],
  ['the right to read', { db: 'd', read: true, write: false }, ['alert="hot"', '"n"']],
])('a user with %s sees only the figures that it allows', async (_, grant, readable) => {
  const user = { name: 'u', privilege: 'writable', passwordId: 'p', grants: [grant] } as const;
  const scrape = page([{}]);
  await scrape();
  const { text } = await scrape(user);
  expect(text.includes('db="d"')).toBe(grant.db === 'd');
  expect(['alert="hot"', '"n"'].filter((label) => text.includes(label))).toEqual(readable);
});
