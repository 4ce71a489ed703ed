/** The offsets of the bytes in which the main thread shares the cluster's state with the engines. */
export const ClusterStateByte = {
  /**
   * 1 while the cluster accepts this dnode's status reports, which it does not if the dnode's clock
   * is off by minutes (`VnodeServices.clocksAgree`).
   */
  isOnline: 0,
  /** Counts, modulo 256, the mnode's confirmations of options (`VnodeServices.confirmations`). */
  confirmations: 1,
} as const;

/** The size of that buffer. */
export const CLUSTER_STATE_BYTES = 2;
