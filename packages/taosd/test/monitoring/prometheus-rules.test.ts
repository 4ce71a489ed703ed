/** The alert rules and the dashboard of the manual, checked with `promtool` and against a real server. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { skipUnless } from '@tdnode/testkit';
import { expect, onTestFinished, test, type TestContext } from 'vitest';
import { taosd } from '../shared-server.ts';

const FOLDER = path.resolve(import.meta.dirname, '../../../../docs/operate');
const RULES = `${FOLDER}/prometheus-alerts.yml`;

/** Values by series, one a minute for 20 minutes, in promtool's notation. */
type Series = Readonly<Record<string, string>>;

const QUICK_INSERTS = 'tdnode_statement_duration_seconds_bucket{kind="insert",le="0.5"}';

const HEALTHY: Series = {
  'up{job="tdnode"}': '1x20',
  'tdnode_disk_state{state="ok"}': '1x20',
  tdnode_disk_size_bytes: '100x20',
  tdnode_disk_free_bytes: '11x20',
  tdnode_disk_errors_total: '3x20',
  tdnode_disk_syncs_total: '0+60x20',
  tdnode_disk_sync_seconds_total: '0+20x20',
  'tdnode_dnode_status{status="ready"}': '1x20',
  tdnode_dnode_online: '1x20',
  tdnode_peer_reachable: '1x20',
  tdnode_mnode_missing_replicas: '0x20',
  // An election and a restart at the end are too short for an alert.
  tdnode_vgroup_has_leader: '1x19 0',
  tdnode_vgroup_missing_replicas: '0x17 1 1 1',
  tdnode_vnode_responding: '1x20',
  tdnode_vnode_lag_versions: '50x20',
  tdnode_vnode_damaged_files: '0x20',
  tdnode_stream_failing: '0x20',
  tdnode_pipe_lag_seconds: '5x20',
  'tdnode_inflow_status{status="paused"}': '1x20',
  tdnode_memory_refused_writes_total: '1x20',
  [QUICK_INSERTS]: '0+100x20',
  'tdnode_statement_duration_seconds_bucket{kind="insert",le="1"}': '0+100x20',
  'tdnode_statement_duration_seconds_bucket{kind="insert",le="+Inf"}': '0+100x20',
  tdnode_disk_shortfall_bytes: '0x20',
  tdnode_thread_stall_seconds_sum: '0+1x20',
  tdnode_internal_errors_total: '1x20',
  'tdnode_database_risk{db="d",risk="host",status="ok"}': '1x20',
  'tdnode_database_risk{db="d",risk="space",status="unknown"}': '1x20',
  'tdnode_database_risk{db="log",risk="power",status="loses_newest"}': '1x20',
  tdnode_tls_certificate_expiry_timestamp_seconds: '9000000x20',
};

/** For each alert, the difference from `HEALTHY` that must fire it and no other. */
const FAULTS: Readonly<Record<string, Series>> = {
  TDnodeDiskDown: { 'tdnode_disk_state{state="stalled"}': '1x20' },
  TDnodeDiskFull: { 'tdnode_disk_state{state="full"}': '1x20' },
  TDnodeDiskAlmostFull: { tdnode_disk_free_bytes: '9x20' },
  TDnodeDiskShort: { tdnode_disk_shortfall_bytes: '5x20' },
  TDnodeDiskErrors: { tdnode_disk_errors_total: '3x19 4' },
  TDnodeDiskSlow: { tdnode_disk_sync_seconds_total: '0+40x20' },
  TDnodeScrapeFails: { 'up{job="tdnode"}': '0x20' },
  TDnodeDnodeOffline: { 'tdnode_dnode_status{status="offline"}': '1x20' },
  TDnodePeerUnreachable: { tdnode_peer_reachable: '0x20' },
  TDnodeEngineSilent: { 'tdnode_vnode_responding{vgroup="3"}': '0x20' },
  TDnodeThreadStalls: { tdnode_thread_stall_seconds_sum: '0+20x20' },
  TDnodeInternalErrors: { tdnode_internal_errors_total: '1x19 2' },
  TDnodeNoMnodeLeader: { tdnode_dnode_online: '0x20' },
  TDnodeMnodesMissing: { tdnode_mnode_missing_replicas: '1x20' },
  TDnodeNoVgroupLeader: { tdnode_vgroup_has_leader: '0x20' },
  TDnodeReplicasMissing: {
    'tdnode_vgroup_missing_replicas{vgroup="3",instance="old leader"}': '1x18 stale',
    'tdnode_vgroup_missing_replicas{vgroup="3",instance="new leader"}': '_x19 1 1',
  },
  TDnodeReplicaLags: { tdnode_vnode_lag_versions: '0+1000x20' },
  TDnodeFilesDamaged: { tdnode_mnode_damaged_files: '1x20' },
  TDnodeStreamUnhealthy: { tdnode_stream_lag_seconds: '400x20' },
  TDnodeSourceUnhealthy: { 'tdnode_source_status{status="failing"}': '1x20' },
  TDnodePipeUnhealthy: { tdnode_pipe_lag_seconds: '400x20' },
  TDnodeInflowSilent: { 'tdnode_inflow_status{status="silent"}': '1x20' },
  TDnodeInflowDegraded: { 'tdnode_inflow_status{status="degraded"}': '1x20' },
  TDnodeWritesRefused: { tdnode_memory_refused_writes_total: '1x19 2' },
  TDnodeInsertsSlow: { [QUICK_INSERTS]: '0+90x20' },
  TDnodeCertificateExpires: { tdnode_tls_certificate_expiry_timestamp_seconds: '90000x20' },
  TDnodeSingleCopy: atRisk('disk', 'loses_all'),
  TDnodeNewestRowsAtRisk: atRisk('power', 'loses_newest'),
  TDnodeOutageRisk: atRisk('host', 'outage'),
  TDnodeBackupMissing: atRisk('backup', 'no_backup'),
  TDnodeBackupUnknown: atRisk('backup', 'unknown'),
  TDnodeBackupOld: atRisk('backup', 'old_backup'),
  TDnodeDiskFillsUp: atRisk('space', 'full_soon'),
};

function atRisk(risk: string, status: string): Series {
  return { [`tdnode_database_risk{db="e",risk="${risk}",status="${status}"}`]: '1x20' };
}

function promtool(context: TestContext, ...words: string[]): void {
  const { error, status, stdout, stderr } = spawnSync('promtool', words, { encoding: 'utf8' });
  skipUnless(context, error === undefined, 'there is no promtool');
  expect(status, stdout + stderr).toBe(0);
}

function ruleTest(input: Series, firing: readonly string[]): object {
  return {
    interval: '1m',
    input_series: Object.entries(input).map(([series, values]) => ({ series, values })),
    promql_expr_test: [
      {
        expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: '20m',
        exp_samples: firing.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
      },
    ],
  };
}

test('the rules are valid', (context) => promtool(context, 'check', 'rules', RULES));

test('each rule fires for its fault, and none for a healthy cluster', (context) => {
  expect(readFileSync(RULES, 'utf8').match(/(?<=alert: )\w+/g)).toEqual(Object.keys(FAULTS));
  const faulty = Object.entries(FAULTS).map(([name, fault]) =>
    ruleTest({ ...HEALTHY, ...fault }, [name]),
  );
  const dir = mkdtempSync(`${tmpdir()}/tdnode-`);
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const tests = [ruleTest(HEALTHY, []), ...faulty];
  writeFileSync(`${dir}/tests.yml`, JSON.stringify({ rule_files: [RULES], tests }));
  promtool(context, 'test', 'rules', `${dir}/tests.yml`);
});

test.for(['prometheus-alerts.yml', 'grafana-dashboard.json', '../reference/metrics.md'])(
  'a server has every metric that %s names',
  async (file) => {
    const page = await (await fetch(`${taosd.rest}/metrics`)).text();
    const named = readFileSync(`${FOLDER}/${file}`, 'utf8').match(
      /\b(?:tdnode|process|nodejs)_\w+/g,
    )!;
    const families = named.map((name) => name.replace(/_(?:bucket|sum)$/, ''));
    expect(families.filter((name) => !page.includes(`# TYPE ${name} `))).toEqual([]);
  },
);
