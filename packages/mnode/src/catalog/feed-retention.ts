/**
 * The database options `wal_retention_period` (seconds) and `wal_retention_size` (KiB), which limit
 * the change feed.
 */
import type { SdbRecord } from '@tdnode/contracts';
import type { Option } from '@tdnode/sql';
import type { FeedState } from '../sdb/feed-state.ts';

const PERIOD = 'wal_retention_period';
const SIZE = 'wal_retention_size';

/** Filters out the two retention options. */
export function withoutRetention(options: readonly Option[]): Option[] {
  return options.filter(({ name }) => name !== PERIOD && name !== SIZE);
}

/** Returns the feed state with these options applied, and the records that apply them. */
export function retentionChange(
  db: string,
  feed: FeedState,
  options: readonly Option[],
): { readonly feed: FeedState; readonly records: readonly SdbRecord[] } {
  const scaled = (name: string, unit: number): number | undefined => {
    const value = options.findLast((option) => option.name === name)?.values[0];
    return value && Number(value.text) * unit;
  };
  const keep = {
    ms: scaled(PERIOD, 1000) ?? feed.keep.ms,
    bytes: scaled(SIZE, 1024) ?? feed.keep.bytes,
  };
  const isSame = keep.ms === feed.keep.ms && keep.bytes === feed.keep.bytes;
  if (isSame) return { feed, records: [] };
  return { feed: { ...feed, keep }, records: [{ kind: 'setFeedKeep', db, keep }] };
}

/** Prints these options in `create database` syntax; empty if neither is set. */
export function printRetention({ keep: { ms, bytes } }: FeedState): string {
  const period = ms === 0 ? '' : ` ${PERIOD.toUpperCase()} ${ms / 1000}`;
  return period + (bytes === 0 ? '' : ` ${SIZE.toUpperCase()} ${bytes / 1024}`);
}
