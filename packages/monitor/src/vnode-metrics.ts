/** The metrics of this dnode's vnodes. */
import type { VnodeStats } from '@tdnode/contracts';
import type { VnodeState } from '@tdnode/dnode';
import { Gauge, type Registry } from 'prom-client';

/** The name after `tdnode_vnode_`, the help text, and the value, if the vnode has one. */
type VnodeGauge<Source> = readonly [
  name: string,
  help: string,
  value: (source: Source) => number | undefined,
];

const statsGauges: readonly VnodeGauge<VnodeStats>[] = [
  ['tables', 'Tables', ({ tables }) => tables],
  ['rows', 'Rows in memory and files; rows in both count twice', ({ rows }) => rows],
  ['memory_bytes', 'Rows in the memtable, not yet flushed', ({ memoryBytes }) => memoryBytes],
  ['file_bytes', 'Segment files', ({ fileBytes }) => fileBytes],
  [
    'compaction_backlog_bytes',
    'Segment files that wait to be merged',
    ({ compactionBacklog }) => compactionBacklog,
  ],
  [
    'space_wait_bytes',
    'Disk space for which a compaction or an incoming copy waits',
    ({ space }) => space && space.compactionNeeds + space.snapshotNeeds,
  ],
  ['log_records', 'Records retained in the WAL', ({ logRecords }) => logRecords],
  ['flushes', 'Memtable flushes since startup', ({ commits }) => commits],
  ['last_flush_seconds', 'Duration of the last flush', lastFlushSeconds],
  ['version', 'Last applied version', ({ version }) => version],
  ['log_version', 'Last version in the WAL', ({ replication }) => replication.lastVersion],
  [
    'commit_version',
    'Last committed version known to this replica',
    ({ replication }) => replication.commit,
  ],
  ['term', 'Current Raft term', ({ replication }) => replication.term],
  [
    'discarded_rows',
    'Rows discarded since startup because a stored row had their timestamp',
    ({ duplicates }) => duplicates?.discarded,
  ],
  [
    'unchecked_rows',
    'Out-of-order rows since startup that tdnode_vnode_discarded_rows has not examined',
    ({ duplicates }) => duplicates?.unchecked,
  ],
  ['repairs', 'Repairs from another replica since startup', ({ repairs }) => repairs ?? 0],
];

const vnodeGauges: readonly VnodeGauge<VnodeState>[] = [
  ...statsGauges.map(([name, help, value]): VnodeGauge<VnodeState> => [
    name,
    help,
    ({ stats }) => stats && value(stats),
  ]),
  ['lag_versions', "The leader's versions not yet applied here", (one) => one.lagVersions],
  ['damaged_files', 'Files that are corrupt or not yet restored', damagedFiles],
  [
    'quarantined',
    '1 if corrupt files keep the vnode from opening',
    (one) => Number(one.isQuarantined),
  ],
  ['responding', '0 if its engine did not respond in time', (one) => Number(one.isResponding)],
];

function damagedFiles({ isQuarantined, stats }: VnodeState): number | undefined {
  if (isQuarantined) return 1;
  return stats && (stats.damaged?.count ?? 0);
}

function lastFlushSeconds({ lastCommitMs }: VnodeStats): number | undefined {
  return lastCommitMs === undefined ? undefined : lastCommitMs / 1000;
}

/** Registers the metrics, and returns a function that sets them. */
export function registerVnodes(registry: Registry): (vnodes: readonly VnodeState[]) => void {
  const registers = [registry];
  const labelNames = ['vgroup', 'db'] as const;
  const gauges = vnodeGauges.map(([name, help, value]) => ({
    gauge: new Gauge({ name: `tdnode_vnode_${name}`, help, labelNames, registers }),
    value,
  }));
  const role = new Gauge({
    name: 'tdnode_vnode_role',
    help: '1 for the role that the vnode has: master, slave, syncing, unsynced or offline',
    labelNames: [...labelNames, 'role'],
    registers,
  });
  return (vnodes) => {
    role.reset();
    for (const { gauge } of gauges) gauge.reset();
    for (const vnode of vnodes) {
      const labels = { vgroup: String(vnode.vgId), db: vnode.db };
      role.set({ ...labels, role: vnode.role }, 1);
      for (const { gauge, value } of gauges) {
        const figure = value(vnode);
        if (figure !== undefined) gauge.set(labels, figure);
      }
    }
  };
}
