import { PROBE_STEP, hashUid } from './uid-hash.ts';

const MIN_BUCKETS = 32;
/** No table has this uid, and no split this id. */
const NONE = 0;

/**
 * A hash table from a table's uid to the split that has moved it. It uses typed arrays because one
 * change can move half a million tables, for which a `Map` would block the engine for half a
 * second. A deleted uid keeps its bucket until `reserve` next rebuilds the table.
 */
export class MovedTables {
  #uids = new Float64Array(MIN_BUCKETS);
  #splits = new Uint32Array(MIN_BUCKETS);
  #usedBuckets = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(uid: number): number | undefined {
    if (this.#size === 0) return undefined;
    const split = this.#splits[this.#bucketOf(uid)]!;
    return split === NONE ? undefined : split;
  }

  has(uid: number): boolean {
    return this.get(uid) !== undefined;
  }

  /** Makes room for `count` more tables at once. The buckets stay at most half full. */
  reserve(count: number): void {
    if ((this.#usedBuckets + count) * 2 <= this.#uids.length) return;
    const uids = this.#uids;
    const splits = this.#splits;
    let buckets = MIN_BUCKETS;
    while (buckets < (this.#size + count) * 3) buckets *= 2;
    this.#reset(buckets);
    for (let at = 0; at < uids.length; at++)
      if (splits[at] !== NONE) this.set(uids[at]!, splits[at]!);
  }

  set(uid: number, split: number): void {
    this.reserve(1);
    const bucket = this.#bucketOf(uid);
    if (this.#uids[bucket] === NONE) this.#usedBuckets++;
    if (this.#splits[bucket] === NONE) this.#size++;
    this.#uids[bucket] = uid;
    this.#splits[bucket] = split;
  }

  delete(uid: number): void {
    if (!this.has(uid)) return;
    this.#splits[this.#bucketOf(uid)] = NONE;
    this.#size--;
    if (this.#size === 0) this.#reset(MIN_BUCKETS);
  }

  /** The uids of the tables whose split passes the test. */
  uids(passes: (split: number) => boolean = () => true): Float64Array {
    const found = new Float64Array(this.#size);
    let count = 0;
    for (let at = 0; at < this.#uids.length; at++) {
      const split = this.#splits[at]!;
      if (split !== NONE && passes(split)) found[count++] = this.#uids[at]!;
    }
    return found.subarray(0, count);
  }

  #bucketOf(uid: number): number {
    const uids = this.#uids;
    const mask = uids.length - 1;
    let bucket = hashUid(uid) & mask;
    while (uids[bucket] !== uid && uids[bucket] !== NONE) bucket = (bucket + PROBE_STEP) & mask;
    return bucket;
  }

  #reset(buckets: number): void {
    this.#uids = new Float64Array(buckets);
    this.#splits = new Uint32Array(buckets);
    this.#usedBuckets = 0;
    this.#size = 0;
  }
}
