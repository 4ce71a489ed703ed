import type { DiskReport } from '@tdnode/contracts';
import type { Cluster } from '../cluster/cluster.ts';
import type { ServingGroup } from '../cluster/serving-groups.ts';
import type { DiskOutlook } from './space-verdict.ts';

/** Finds the disks of vgroups, with their forecasts. It serves one listing, and judges each disk once. */
export class DiskOutlooks {
  readonly #cluster: Pick<Cluster, 'liveness' | 'diskForecasts'>;
  readonly #judged = new Map<DiskReport, DiskOutlook>();

  constructor(cluster: Pick<Cluster, 'liveness' | 'diskForecasts'>) {
    this.#cluster = cluster;
  }

  /** Returns at least one outlook for each replica. */
  of(vgroups: readonly ServingGroup[]): DiskOutlook[] {
    return vgroups.flatMap(({ vgId, replicas }) =>
      replicas.flatMap((dnodeId) => this.#ofReplica(dnodeId, vgId)),
    );
  }

  #ofReplica(dnodeId: number, vgId: number): DiskOutlook[] {
    const { isOnline, disks, vnodes } = this.#cluster.liveness.of(dnodeId);
    if (!isOnline || disks.length === 0)
      return [{ dnodeId, kind: 'unknown', why: 'is not being reported' }];
    const own = disks[vnodes.get(vgId)?.space?.disk ?? -1];
    // A replica that does not name its disk may be on any.
    return (own === undefined ? disks : [own]).map((disk) =>
      this.#judged.getOrInsertComputed(disk, () => this.#judge(dnodeId, disk)),
    );
  }

  #judge(dnodeId: number, disk: DiskReport): DiskOutlook {
    const { live = 0, wal = 0 } = disk.account?.use ?? {};
    const rowBytes = live + wal;
    if (disk.state === 'full') return { dnodeId, kind: 'full', rowBytes };
    if (disk.state !== 'ok') return { dnodeId, kind: 'unknown', why: `has ${disk.state}` };
    const forecast = this.#cluster.diskForecasts.of(dnodeId, disk);
    if (forecast !== undefined) return { dnodeId, kind: 'measured', forecast, rowBytes };
    return { dnodeId, kind: 'unknown', why: 'has no forecast yet; that takes about a minute' };
  }
}
