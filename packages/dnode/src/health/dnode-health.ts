import type { DnodeAddress, ReplicaRole } from '@tdnode/contracts';
import type { AccountedDisk } from '../space/disk-accounts.ts';

/** What a dnode knows of itself without asking a disk, another thread or the mnode leader. */
export interface DnodeHealth {
  /** Whether the mnode leader accepted its last status report. */
  readonly isOnline: boolean;
  /** Undefined if it has no mnode. */
  readonly mnodeRole: ReplicaRole | undefined;
  readonly disks: readonly AccountedDisk[];
  /** The other dnodes, and whether a replication connection to each is open. */
  readonly peers: readonly (DnodeAddress & { readonly isReachable: boolean })[];
}
