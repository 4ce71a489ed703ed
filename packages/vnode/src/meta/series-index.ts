import type { Column, Schema, TagValue } from '@tdnode/common';
import { NO_TAG_HASH, encodedTagHash } from '@tdnode/contracts';
import { NO_SLOT, TidSlots } from '@tdnode/tsdb';
import type { TableMap } from './table-map.ts';
import { findTag, offsetOf } from './tag-codec.ts';
import type { TidList } from './tid-list.ts';

interface Supertable {
  readonly schema: Schema;
  readonly tids: TidList;
}

/**
 * A hash table of one supertable's child tables. Its buckets are linked lists of positions in the
 * supertable's `tids`.
 */
interface Buckets {
  /** The newest table of each bucket. The length is a power of two. */
  readonly heads: Int32Array;
  /** By position: the next older table of the bucket. */
  readonly older: Int32Array;
  /** The tables before this position are linked. */
  linked: number;
}

const END_OF_LIST = -1;
const MIN_BUCKETS = 16;

/**
 * Finds child tables by the hash of all their tags. It is not persisted: hashes are computed and
 * linked when they are first needed, at 12 to 24 bytes per table. A change of tags discards the
 * supertable's links but only the hashes concerned, so linking again is fast.
 */
export class SeriesIndex {
  readonly #tables: TableMap;
  readonly #buckets = new WeakMap<Supertable, Buckets>();
  /** The tables whose hash is known. */
  readonly #slots = new TidSlots();
  #hashes = new Int32Array(0);

  constructor(tables: TableMap) {
    this.#tables = tables;
  }

  /** The hash of a table's current tags if it has been computed, otherwise `NO_TAG_HASH`. */
  knownHashOf(tid: number): number {
    const slot = this.#slots.of(tid);
    return slot === NO_SLOT ? NO_TAG_HASH : this.#hashes[slot]!;
  }

  /** The hash of a live table's current tags. */
  hashOf(tid: number, tags: readonly Column[]): number {
    const known = this.knownHashOf(tid);
    if (known !== NO_TAG_HASH) return known;
    const bytes = this.#tables.tagsChunk(tid);
    const start = this.#tables.tagsStart(tid);
    const hash = encodedTagHash(tags, bytes, (colId) => offsetOf(bytes, colId, start));
    const slot = this.#slots.add(tid);
    if (slot >= this.#hashes.length) this.#grow();
    this.#hashes[slot] = hash;
    return this.#hashes[slot];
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
    const { heads, older } = buckets;
    let left = budget;
    while (buckets.linked < schema.tids.length && left > 0) {
      const at = buckets.linked++;
      const tid = schema.tids.at(at);
      if (!this.#tables.has(tid)) continue;
      if (this.#slots.of(tid) === NO_SLOT) left--;
      const bucket = this.hashOf(tid, schema.schema.tags) & (heads.length - 1);
      older[at] = heads[bucket]!;
      heads[bucket] = at;
    }
    return left;
  }

  /** The linked live tables with this hash, oldest first. */
  candidates(schema: Supertable, hash: number): number[] {
    const { heads, older } = this.#bucketsOf(schema);
    const tids: number[] = [];
    for (let at = heads[hash & (heads.length - 1)]!; at !== END_OF_LIST; at = older[at]!) {
      const tid = schema.tids.at(at);
      if (this.#hashes[this.#slots.of(tid)] === hash && this.#tables.has(tid)) tids.push(tid);
    }
    return tids.reverse();
  }

  /** Discards a supertable's links, and the hashes of the tables whose tags have changed. */
  invalidate(schema: Supertable, tids: Iterable<number>): void {
    this.#buckets.delete(schema);
    for (const tid of tids) this.forget(tid);
  }

  /** Discards a table's hash. Only a dropped table may stay linked without it. */
  forget(tid: number): void {
    this.#slots.remove(tid);
  }

  /** Starts again with more buckets when the tables outnumber them. */
  #bucketsOf(schema: Supertable): Buckets {
    const known = this.#buckets.get(schema);
    if (known !== undefined && known.heads.length >= schema.tids.length) return known;
    let count = MIN_BUCKETS;
    while (count < schema.tids.length) count *= 2;
    const heads = new Int32Array(count).fill(END_OF_LIST);
    const buckets = { heads, older: new Int32Array(count), linked: 0 };
    this.#buckets.set(schema, buckets);
    return buckets;
  }

  #grow(): void {
    const hashes = new Int32Array(this.#slots.end * 2);
    hashes.set(this.#hashes);
    this.#hashes = hashes;
  }
}
