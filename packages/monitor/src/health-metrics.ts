/** The metrics of disks, peers and the cluster. */
import { bugCount } from '@tdnode/common';
import type { DnodeHealth } from '@tdnode/dnode';
import type { ClusterHealth } from '@tdnode/mnode';
import { Counter, Gauge, type Registry } from 'prom-client';
import { PURPOSES, PURPOSE_NAMES } from '@tdnode/contracts';

type Sample = readonly [labels: Readonly<Record<string, string | number>>, value: number];

interface Definition<Source> {
  /** A name that ends in `_total` makes it a counter. */
  readonly name: string;
  readonly help: string;
  readonly labelNames: readonly string[];
  readonly samples: (source: Source) => readonly Sample[];
}

function perDisk(
  name: string,
  help: string,
  value: (disk: DnodeHealth['disks'][number]) => number,
): Definition<DnodeHealth> {
  return {
    name,
    help,
    labelNames: ['folder'],
    samples: ({ disks }) => disks.map((disk) => [{ folder: disk.folder }, value(disk)]),
  };
}

const DNODE_METRICS: readonly Definition<DnodeHealth>[] = [
  {
    name: 'tdnode_disk_state',
    help: '1 for the state that the disk has: ok, full, failed or stalled',
    labelNames: ['folder', 'state'],
    samples: ({ disks }) => disks.map(({ folder, state }) => [{ folder, state }, 1]),
  },
  perDisk('tdnode_disk_size_bytes', 'Size of the file system', (disk) => disk.totalBytes),
  perDisk('tdnode_disk_free_bytes', 'Free space of the file system', (disk) => disk.freeBytes),
  {
    name: 'tdnode_disk_used_bytes',
    help: "This dnode's bytes on the file system, by the purposes of show cluster space",
    labelNames: ['folder', 'purpose'],
    samples: ({ disks }) =>
      disks.flatMap(({ folder, account }) =>
        account === undefined
          ? []
          : PURPOSES.map((one): Sample => [
              { folder, purpose: PURPOSE_NAMES[one] },
              account.use[one],
            ]),
      ),
  },
  perDisk(
    'tdnode_disk_shortfall_bytes',
    'Space that the disk lacks; above 0, the oldest drops, changes and retained WAL are given up',
    (disk) => disk.account?.shortfall ?? 0,
  ),
  perDisk('tdnode_disk_errors_total', 'Failed disk operations', (disk) => disk.errors),
  perDisk('tdnode_disk_syncs_total', 'Completed syncs', (disk) => disk.syncs),
  perDisk('tdnode_disk_sync_seconds_total', 'Duration of all syncs', (disk) => disk.syncMs / 1000),
  perDisk('tdnode_disk_reads_total', "Reads that missed the system's cache", (disk) => disk.reads),
  perDisk('tdnode_disk_read_bytes_total', 'Bytes of those reads', (disk) => disk.readBytes),
  perDisk(
    'tdnode_disk_read_seconds_total',
    'Duration of those reads',
    (disk) => disk.readMs / 1000,
  ),
  {
    name: 'tdnode_disk_read_wait_seconds_total',
    help: 'Time for which queries, background jobs or whole engine threads have waited for those reads',
    labelNames: ['folder', 'waiter'],
    samples: ({ disks }) =>
      disks.flatMap(({ folder, readWaitMs }) =>
        Object.entries(readWaitMs).map(([waiter, ms]): Sample => [{ folder, waiter }, ms / 1000]),
      ),
  },
  perDisk('tdnode_disk_probe_seconds', "The watchdog's last sync", (disk) => disk.probeMs / 1000),
  {
    name: 'tdnode_internal_errors_total',
    help: 'Bugs that any thread has met; the log has their stacks',
    labelNames: [],
    samples: () => [[{}, bugCount()]],
  },
  {
    name: 'tdnode_dnode_online',
    help: "1 if an mnode leader accepted this dnode's last status report",
    labelNames: [],
    samples: ({ isOnline }) => [[{}, Number(isOnline)]],
  },
  {
    name: 'tdnode_mnode_role',
    help: "1 for the role of this dnode's mnode, if it has one",
    labelNames: ['role'],
    samples: ({ mnodeRole }) => (mnodeRole === undefined ? [] : [[{ role: mnodeRole }, 1]]),
  },
  {
    name: 'tdnode_peer_reachable',
    help: '1 if this dnode has a replication connection to the other dnode',
    labelNames: ['dnode', 'end_point'],
    samples: ({ peers }) =>
      peers.map((one) => [
        { dnode: one.dnodeId, end_point: one.endPoint },
        Number(one.isReachable),
      ]),
  },
];

const CLUSTER_METRICS: readonly Definition<ClusterHealth>[] = [
  {
    name: 'tdnode_dnode_status',
    help: '1 for the status that a dnode has: ready, degraded, offline or dropping',
    labelNames: ['dnode', 'end_point', 'status'],
    samples: ({ dnodes }) =>
      dnodes.map(({ id, endPoint, status }) => [{ dnode: id, end_point: endPoint, status }, 1]),
  },
  {
    name: 'tdnode_mnode_missing_replicas',
    help: 'Mnodes that are not in sync',
    labelNames: [],
    samples: ({ missingMnodes }) => [[{}, missingMnodes]],
  },
  {
    name: 'tdnode_vgroup_missing_replicas',
    help: "The database's replica count less the replicas that are in sync",
    labelNames: ['vgroup', 'db'],
    samples: ({ vgroups }) =>
      vgroups.map(({ vgId, db, missingReplicas }) => [{ vgroup: vgId, db }, missingReplicas]),
  },
  {
    name: 'tdnode_vgroup_has_leader',
    help: '1 if the vgroup has a leader',
    labelNames: ['vgroup', 'db'],
    samples: ({ vgroups }) =>
      vgroups.map(({ vgId, db, hasLeader }) => [{ vgroup: vgId, db }, Number(hasLeader)]),
  },
];

/** Returns a function that replaces the metric's samples; without a source, there are none. */
function register<Source>(
  registry: Registry,
  { samples, ...definition }: Definition<Source>,
): (source: Source | undefined) => void {
  const options = { ...definition, registers: [registry] };
  const metric = definition.name.endsWith('_total') ? new Counter(options) : new Gauge(options);
  return (source) => {
    metric.reset();
    metric.remove({}); // `reset` leaves a 0 in a metric without labels
    if (source === undefined) return;
    for (const [labels, value] of samples(source)) metric.inc(labels, value);
  };
}

/** Registers the metrics, and returns a function that sets them. Only the mnode leader has `cluster`. */
export function registerHealth(
  registry: Registry,
): (dnode: DnodeHealth, cluster: ClusterHealth | undefined) => void {
  const ofDnode = DNODE_METRICS.map((definition) => register(registry, definition));
  const ofCluster = CLUSTER_METRICS.map((definition) => register(registry, definition));
  return (dnode, cluster) => {
    for (const fill of ofDnode) fill(dnode);
    for (const fill of ofCluster) fill(cluster);
  };
}
