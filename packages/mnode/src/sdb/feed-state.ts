/** What the mnode stores of one database's change feed: its topics, and how far each reader is. */
import type {
  FeedKeep,
  FeedPosition,
  Inflow,
  PipeNotes,
  Removal,
  TopicDefinition,
} from '@tdnode/contracts';
import type { CopySets } from './copies.ts';

/** Unless `wal_retention_size` is set, the feed gets this part of a vnode's share of `max_size`. */
const LIMITED_FEED_SHARE = 1 / 10;
const MIN_LIMITED_FEED_BYTES = 1024 * 1024;

/** A consumer group in one topic, a continuous query or a pipe. */
export interface ReaderState {
  /** By vgroup. */
  readonly positions: Map<number, FeedPosition>;
  /**
   * For a continuous query, the windows that begin before this time are complete. NaN for a
   * consumer group.
   */
  completeBefore: number;
}

/** A topic and its consumer groups. */
export interface TopicState {
  readonly definition: Omit<TopicDefinition, 'db'>;
  readonly groups: Map<string, ReaderState>;
}

/** A part of `DbState`. */
export interface FeedState {
  readonly topics: Map<string, TopicState>;
  /**
   * The continuous queries that read this database, by the uid of their result table, which may be
   * in another database; and its pipes, by their own uid.
   */
  readonly streams: Map<number, ReaderState>;
  /** What its pipes have yet to delete or drop at their targets, by id, oldest first. */
  readonly removals: Map<string, Removal>;
  /** By the uid of the pipe. */
  readonly pipeNotes: Map<number, PipeNotes>;
  readonly copies: CopySets;
  /** The pipes that copy into this database. */
  readonly inflows: Map<string, Inflow>;
  /** `wal_retention_period` and `wal_retention_size`; 0 means the default from taos.cfg. */
  keep: FeedKeep;
}

/** Returns the feed state of a new database. */
export function emptyFeed(): FeedState {
  return {
    topics: new Map(),
    streams: new Map(),
    removals: new Map(),
    pipeNotes: new Map(),
    copies: new Map(),
    inflows: new Map(),
    keep: { ms: 0, bytes: 0 },
  };
}

/**
 * The limits within which vnodes keep flushed WAL for the feed, or undefined if the feed has no
 * readers.
 */
export function feedKeepOf(
  { topics, streams, keep }: FeedState,
  defaults: FeedKeep,
  sizeShare = Infinity,
): FeedKeep | undefined {
  if (topics.size === 0 && streams.size === 0) return undefined;
  const withinLimit = Math.max(MIN_LIMITED_FEED_BYTES, Math.ceil(sizeShare * LIMITED_FEED_SHARE));
  return { ms: keep.ms || defaults.ms, bytes: keep.bytes || Math.min(defaults.bytes, withinLimit) };
}
