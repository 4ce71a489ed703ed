import type { DiskStatus } from '@tdnode/common';
import type { DnodeAddress, ReplicaRole } from '@tdnode/contracts';

/** What a dnode knows of itself without asking a disk, another thread or the mnode leader. */
export interface DnodeHealth {
  /** Whether the mnode leader accepted its last status report. */
  readonly isOnline: boolean;
  /** Undefined if it has no mnode. */
  readonly mnodeRole: ReplicaRole | undefined;
  readonly disks: readonly DiskStatus[];
  /** The other dnodes, and whether a replication connection to each is open. */
  readonly peers: readonly (DnodeAddress & { readonly isReachable: boolean })[];
}
