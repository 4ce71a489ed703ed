export { connect } from './api/connect.ts';
export { quoteName } from './api/quote-name.ts';
export { TdnodeError } from './api/tdnode-error.ts';
export type * from './api/types.ts';
export {
  LeaderFinder,
  isLeaderChangeError,
  type LeaderFinderOptions,
} from './mnode/leader-finder.ts';
export { MnodeClient } from './mnode/mnode-client.ts';
export { isRepeatable } from './mnode/repeatable.ts';
export { collectRows, type CollectedRows, type CellValue } from './sql/collect-rows.ts';
export type { FeedMessage } from './sql/read-feed.ts';
export { RETRY_EVERYTHING, SqlClient, type SqlClientOptions } from './sql/sql-client.ts';
export { pausedForSplit, retryAfterSplit } from './split-retry.ts';
