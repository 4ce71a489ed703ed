import type { Precision } from '@tdnode/common';
import type { FeedEvent, TimeSpan } from '@tdnode/contracts';
import type { Chunk } from './read-chunk.ts';
import { joinSpans, spansOf } from './time-spans.ts';

/**
 * Maximum number of spans (time ranges) cached per vnode. Each cache entry counts as one span more
 * than it holds.
 */
const CACHED_SPANS = 10_000;

/** The time spans of the rows in a range of WAL records. */
export interface WrittenTimes {
  /** Keyed by the uid of the supertable or normal table. */
  readonly spans: ReadonlyMap<number, readonly TimeSpan[]>;
  /** Those that `ReadChunk` has returned. */
  readonly events: readonly FeedEvent[];
  /** The feed offset (WAL version) after those records. */
  readonly next: number;
}

/** Reads one chunk of records in `[from, end)`. */
export type ReadChunk = (
  from: number,
  end: number,
) => Pick<Chunk, 'groups' | 'next'> & Pick<WrittenTimes, 'events'>;

/**
 * Caches the time spans of WAL ranges by first offset, with FIFO eviction. All continuous queries
 * of a database read the same records at about the same time. Final records never change, so
 * entries never become stale.
 */
export class WrittenTimesCache {
  readonly #entries = new Map<number, WrittenTimes & { readonly size: number }>();
  #size = 0;

  /** Whether `from` would read nothing. */
  has(offset: number): boolean {
    return this.#entries.has(offset);
  }

  /**
   * Returns the spans of a range that starts at `offset`. The range ends where a cached one begins,
   * so that readers at different offsets converge on the same entries.
   */
  from(offset: number, read: ReadChunk, precision: Precision): WrittenTimes {
    const cached = this.#entries.get(offset);
    if (cached !== undefined) return cached;
    let end = Infinity;
    for (const first of this.#entries.keys()) if (first > offset && first < end) end = first;
    const { groups, events, next } = read(offset, end);
    const spans = new Map<number, TimeSpan[]>();
    for (const group of groups) {
      if (!spans.has(group.schemaUid)) spans.set(group.schemaUid, []);
      spans.get(group.schemaUid)!.push(...spansOf(group, precision));
    }
    let size = 1 + events.length;
    for (const [uid, all] of spans) {
      spans.set(uid, joinSpans(all, precision));
      size += spans.get(uid)!.length;
    }
    if (next > offset) this.#remember(offset, { spans, events, next, size });
    return { spans, events, next };
  }

  #remember(offset: number, entry: WrittenTimes & { readonly size: number }): void {
    this.#entries.set(offset, entry);
    this.#size += entry.size;
    for (const [first, { size }] of this.#entries) {
      if (this.#size <= CACHED_SPANS) return;
      this.#entries.delete(first);
      this.#size -= size;
    }
  }
}
