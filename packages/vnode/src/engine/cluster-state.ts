/**
 * Indexes into the shared `Int32Array` through which the main thread publishes the cluster's state
 * to the engines.
 */
export const ClusterStateCell = {
  /**
   * 1 while the cluster accepts this dnode's status reports, which it does not if the dnode's clock
   * is off by minutes (`VnodeServices.clocksAgree`).
   */
  isOnline: 0,
  /** `VnodeServices.archiveBytes`, in MiB. */
  archiveMiB: 1,
  /** How long a drop can be undone. */
  dropGraceSeconds: 2,
  /** 1 while the cluster has an arbitrator. */
  hasArbitrator: 3,
} as const;

/** The size of the buffer that `ClusterStateCell` describes. */
export const CLUSTER_STATE_BYTES =
  Object.keys(ClusterStateCell).length * Int32Array.BYTES_PER_ELEMENT;
