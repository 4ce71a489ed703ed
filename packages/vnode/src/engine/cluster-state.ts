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
  /**
   * Counts the mnode's confirmations that this dnode's vnodes have the current database options
   * (`VnodeServices.optionConfirmations`).
   */
  confirmations: 1,
  /** `VnodeServices.archiveBytes`, in MiB. */
  archiveMiB: 2,
  /** How long a drop can be undone. */
  dropGraceSeconds: 3,
  /** 1 while the cluster has an arbitrator. */
  hasArbitrator: 4,
} as const;

/** The size of the buffer that `ClusterStateCell` describes. */
export const CLUSTER_STATE_BYTES =
  Object.keys(ClusterStateCell).length * Int32Array.BYTES_PER_ELEMENT;
