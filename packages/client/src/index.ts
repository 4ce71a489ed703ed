export {
  LeaderFinder,
  isLeaderChangeError,
  type LeaderFinderOptions,
} from './mnode/leader-finder.ts';
export { MnodeClient } from './mnode/mnode-client.ts';
export { isRepeatable } from './mnode/repeatable.ts';
export { collectRows, type CollectedRows, type CellValue } from './sql/collect-rows.ts';
export { ClusterClient } from './sql/cluster-client.ts';
export { SqlClient, type SqlClientOptions } from './sql/sql-client.ts';
export { pausedForSplit, retryAfterSplit } from './split-retry.ts';
