/**
 * The database options `wal_retention_period` (seconds) and `wal_retention_size` (KiB), which limit
 * the change feed.
 */
import type { SdbRecord } from '@tdnode/contracts';
import type { Option } from '@tdnode/sql';
import type { FeedState } from '../sdb/feed-state.ts';
import { separateValue } from './db-options.ts';

/** Returns the feed state with these options applied, and the records that apply them. */
export function retentionChange(
  db: string,
  feed: FeedState,
  options: readonly Option[],
): { readonly feed: FeedState; readonly records: readonly SdbRecord[] } {
  const seconds = separateValue(options, 'wal_retention_period');
  const kibibytes = separateValue(options, 'wal_retention_size');
  const keep = {
    ms: seconds === undefined ? feed.keep.ms : seconds * 1000,
    bytes: kibibytes === undefined ? feed.keep.bytes : kibibytes * 1024,
  };
  const isSame = keep.ms === feed.keep.ms && keep.bytes === feed.keep.bytes;
  if (isSame) return { feed, records: [] };
  return { feed: { ...feed, keep }, records: [{ kind: 'setFeedKeep', db, keep }] };
}
