import type { Column, Schema, TagValue } from '@tdnode/common';
import { NO_TAG_HASH, tagHashOf } from '@tdnode/contracts';
import type { TableMap } from './table-map.ts';
import { findTag } from './tag-codec.ts';
import type { TidList } from './tid-list.ts';

interface Supertable {
  readonly schema: Schema;
  readonly tids: TidList;
}

/** A hash table of one supertable's child tables, whose buckets are linked lists of tids. */
interface Buckets {
  /** The newest table of each bucket, or 0. The length is a power of two. */
  readonly heads: Int32Array;
  /** The tables up to this tid are linked. */
  lastTid: number;
}

const MIN_BUCKETS = 16;

/**
 * Finds child tables by the hash of all their tags. It is not persisted: hashes are computed and
 * linked when they are first needed, at 12 to 16 bytes per table. A change of tags discards the
 * supertable's links but only the hashes concerned, so linking again is fast.
 */
export class SeriesIndex {
  readonly #tables: TableMap;
  readonly #buckets = new WeakMap<Supertable, Buckets>();
  /** By tid: the hash, if it is known, and the next older table of the bucket. */
  #hashes = new Int32Array(0);
  #older = new Int32Array(0);

  constructor(tables: TableMap) {
    this.#tables = tables;
  }

  /** The hash of a live table's current tags. */
  hashOf(tid: number, tags: readonly Column[]): number {
    if (tid >= this.#hashes.length) this.#grow();
    if (this.#hashes[tid] === NO_TAG_HASH)
      this.#hashes[tid] = tagHashOf(tags, this.valuesOf(tid, tags));
    return this.#hashes[tid]!;
  }

  valuesOf(tid: number, tags: readonly Column[]): TagValue[] {
    const stored = this.#tables.tags(tid);
    return tags.map(({ colId }) => findTag(stored, colId));
  }

  /**
   * Links the supertable's remaining tables, computing at most `budget` hashes. Returns the unused
   * budget; if that is 0, tables may remain.
   */
  extend(schema: Supertable, budget: number): number {
    const buckets = this.#bucketsOf(schema);
    const { heads } = buckets;
    const tids = schema.tids.all();
    let at = tids.length;
    while (at > 0 && tids[at - 1]! > buckets.lastTid) at--;
    let left = budget;
    for (; at < tids.length && left > 0; at++) {
      const tid = tids[at]!;
      buckets.lastTid = tid;
      if (!this.#tables.has(tid)) continue;
      if ((this.#hashes[tid] ?? NO_TAG_HASH) === NO_TAG_HASH) left--;
      const bucket = this.hashOf(tid, schema.schema.tags) & (heads.length - 1);
      this.#older[tid] = heads[bucket]!;
      heads[bucket] = tid;
    }
    return left;
  }

  /** The linked live tables with this hash, oldest first. */
  candidates(schema: Supertable, hash: number): number[] {
    const { heads } = this.#bucketsOf(schema);
    const tids: number[] = [];
    for (let tid = heads[hash & (heads.length - 1)]!; tid !== 0; tid = this.#older[tid]!)
      if (this.#hashes[tid] === hash && this.#tables.has(tid)) tids.push(tid);
    return tids.reverse();
  }

  /** Discards a supertable's links, and the hashes of the tables whose tags have changed. */
  invalidate(schema: Supertable, tids: Iterable<number>): void {
    this.#buckets.delete(schema);
    for (const tid of tids) if (tid < this.#hashes.length) this.#hashes[tid] = NO_TAG_HASH;
  }

  /** Starts again with more buckets when the tables outnumber them. */
  #bucketsOf(schema: Supertable): Buckets {
    const known = this.#buckets.get(schema);
    if (known !== undefined && known.heads.length >= schema.tids.size) return known;
    let count = MIN_BUCKETS;
    while (count < schema.tids.size) count *= 2;
    const buckets = { heads: new Int32Array(count), lastTid: 0 };
    this.#buckets.set(schema, buckets);
    return buckets;
  }

  #grow(): void {
    const hashes = new Int32Array(this.#tables.end * 2);
    const older = new Int32Array(hashes.length);
    hashes.set(this.#hashes);
    older.set(this.#older);
    this.#hashes = hashes;
    this.#older = older;
  }
}
