/**
 * Byte offsets in the shared buffer through which the main thread publishes the cluster's state to
 * the engines.
 */
export const ClusterStateByte = {
  /**
   * 1 while the cluster accepts this dnode's status reports, which it does not if the dnode's clock
   * is off by minutes (`VnodeServices.clocksAgree`).
   */
  isOnline: 0,
  /**
   * Counts, modulo 256, the mnode's confirmations that this dnode's vnodes have the current
   * database options (`VnodeServices.optionConfirmations`).
   */
  confirmations: 1,
} as const;

/** The size of the buffer that `ClusterStateByte` describes. */
export const CLUSTER_STATE_BYTES = 2;
