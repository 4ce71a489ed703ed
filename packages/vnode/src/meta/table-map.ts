import { freeBuffers, outgrow } from '@tdnode/common';
import { NO_SLOT, TidSlots } from '@tdnode/tsdb';
import { ByteArena, startInChunk } from './byte-arena.ts';
import { RunningScans } from './running-scans.ts';
import { PROBE_STEP, hashUid } from './uid-hash.ts';

/** Tables by tid, unaffected by later changes. */
export type TableView = Pick<
  TableMap,
  | 'end'
  | 'size'
  | 'has'
  | 'uid'
  | 'schema'
  | `${'name' | 'tags'}${'' | 'Chunk' | 'Start' | 'Length'}`
>;

/** A table to add. Its name and tags may be parts of larger buffers, which spares a view of each. */
export interface AddedTable {
  readonly uid: number;
  readonly name: Uint8Array;
  readonly nameFrom?: number;
  readonly nameTo?: number;
  readonly tags: Uint8Array;
  readonly tagsFrom?: number;
  readonly tagsTo?: number;
}

const TOMBSTONE = 0xffffffff;
/** A count of 0, in the form of `tag-codec.ts`. */
const NO_TAGS = Uint8Array.of(0);

/**
 * A vnode's tables in typed arrays (uid, schema, name, tags), with a hash table from
 * uid to tid. There is no object per table, so a table costs only about 50 bytes plus its name and
 * tags. Schema numbers are assigned by the owner (`Meta`) and start at 1.
 *
 * Invariants:
 * - Tids are dense from 1 and never reused.
 * - A dropped table has schema 0. It keeps its name and tags until the scans that began before its
 *   drop have ended, and loses its slot when the arena is next compacted.
 * - The hash table holds exactly the live tables.
 */
export class TableMap {
  #end = 1;
  #live = 0;
  #slots = new TidSlots();
  #uids = new Float64Array(64);
  #schema = new Uint32Array(64);
  #nameAt = new Uint32Array(64);
  #nameLength = new Uint16Array(64);
  #tagsAt = new Uint32Array(64);
  #tagsLength = new Uint16Array(64);
  #buckets = new Uint32Array(128);
  #usedBuckets = 0;
  #arena = new ByteArena();
  #garbage = 0;
  readonly #scans = new RunningScans();

  /** One more than the highest assigned tid. */
  get end(): number {
    return this.#end;
  }

  /** Number of live tables. */
  get size(): number {
    return this.#live;
  }

  /** The bytes of the names and tags that are still needed. */
  get valueBytes(): number {
    return this.#arena.end - this.#garbage;
  }

  /** Bytes allocated. */
  get byteSize(): number {
    return (
      this.#uids.length * 24 +
      this.#slots.byteSize +
      this.#buckets.byteLength +
      this.#arena.byteSize
    );
  }

  /** Returns the tid of a table, or 0. */
  find(uid: number): number {
    const buckets = this.#buckets;
    const mask = buckets.length - 1;
    for (let bucket = hashUid(uid) & mask; ; bucket = (bucket + PROBE_STEP) & mask) {
      const tid = buckets[bucket]!;
      if (tid === 0) return 0;
      if (tid !== TOMBSTONE && this.uid(tid) === uid) return tid;
    }
  }

  /** Whether the tid belongs to a live table. */
  has(tid: number): boolean {
    return this.#schema[this.#slots.of(tid)] !== 0;
  }

  /** Whether the tid belongs to the table with this uid and schema number. */
  is(tid: number, uid: number, schema: number): boolean {
    const slot = this.#slots.of(tid);
    return this.#uids[slot] === uid && this.#schema[slot] === schema;
  }

  uid(tid: number): number {
    return this.#uids[this.#slots.of(tid)]!;
  }

  /** The schema number, or 0 for a dropped table. */
  schema(tid: number): number {
    return this.#schema[this.#slots.of(tid)]!;
  }

  name(tid: number): Uint8Array {
    const slot = this.#slots.of(tid);
    return this.#arena.view(this.#nameAt[slot]!, this.#nameLength[slot]!);
  }

  tags(tid: number): Uint8Array {
    const slot = this.#slots.of(tid);
    return this.#arena.view(this.#tagsAt[slot]!, this.#tagsLength[slot]!);
  }

  /**
   * The buffer that has a table's name, at `nameStart`. It saves scans from creating a view per
   * name.
   */
  nameChunk(tid: number): Uint8Array {
    return this.#arena.chunk(this.#nameAt[this.#slots.of(tid)]!);
  }

  nameStart(tid: number): number {
    return startInChunk(this.#nameAt[this.#slots.of(tid)]!);
  }

  nameLength(tid: number): number {
    return this.#nameLength[this.#slots.of(tid)]!;
  }

  /** The buffer that has a child table's tags, from `tagsStart`. It spares scans a view for each. */
  tagsChunk(tid: number): Uint8Array {
    return this.#arena.chunk(this.#tagsAt[this.#slots.of(tid)]!);
  }

  tagsStart(tid: number): number {
    return startInChunk(this.#tagsAt[this.#slots.of(tid)]!);
  }

  tagsLength(tid: number): number {
    return this.#tagsLength[this.#slots.of(tid)]!;
  }

  /**
   * Adds a table and returns its tid. An explicit `tid`, from a checkpoint, must be above all
   * earlier ones.
   */
  add(table: AddedTable, schema: number, tid = this.#end): number {
    const { uid, name, nameFrom = 0, nameTo = name.length } = table;
    const { tags, tagsFrom = 0, tagsTo = tags.length } = table;
    this.skipTo(tid + 1);
    const slot = this.#slots.add(tid);
    if (slot >= this.#uids.length) this.#grow(slot + 1);
    this.#uids[slot] = uid;
    this.#schema[slot] = schema;
    this.#nameAt[slot] = this.#arena.add(name, nameFrom, nameTo);
    this.#nameLength[slot] = nameTo - nameFrom;
    this.#tagsAt[slot] = this.#arena.add(tags, tagsFrom, tagsTo);
    this.#tagsLength[slot] = tagsTo - tagsFrom;
    this.#live++;
    if ((this.#usedBuckets + 1) * 2 > this.#buckets.length) this.#rebuild();
    else this.#place(tid, uid);
    return tid;
  }

  /**
   * Returns an immutable view of the current tables. Names and tags are not copied, since the arena
   * never modifies its values.
   */
  view(): TableView {
    const copy = new TableMap();
    const { end } = this.#slots;
    copy.#slots = this.#slots.copy();
    copy.#end = this.#end;
    copy.#live = this.#live;
    copy.#uids = this.#uids.slice(0, end);
    copy.#schema = this.#schema.slice(0, end);
    copy.#nameAt = this.#nameAt.slice(0, end);
    copy.#nameLength = this.#nameLength.slice(0, end);
    copy.#tagsAt = this.#tagsAt.slice(0, end);
    copy.#tagsLength = this.#tagsLength.slice(0, end);
    copy.#arena = this.#arena;
    return copy;
  }

  /** Keeps the name and tags of every table that is live now. Returns the number to pass to `endScan`. */
  beginScan(): number {
    return this.#scans.begin();
  }

  /** Frees the dropped tables that only this scan has kept, if a compaction is worth it. */
  endScan(scan: number): void {
    const before = this.#garbage;
    this.#scans.end(scan, this.#countAsGarbage);
    if (this.#garbage > before) this.#compactIfWasteful();
  }

  /** Makes room for about this many tables in all, so that loading them neither copies nor rehashes. */
  reserve(tables: number): void {
    if (tables > this.#uids.length) this.#grow(tables);
    if (tables * 2 > this.#buckets.length) this.#rebuild(tables * 2);
  }

  /** Raises `end`. The skipped tids belonged to dropped tables. */
  skipTo(end: number): void {
    this.#end = Math.max(this.#end, end);
  }

  setTags(tid: number, tags: Uint8Array): void {
    const slot = this.#slots.of(tid);
    this.#garbage += this.#tagsLength[slot]!;
    this.#tagsAt[slot] = this.#arena.add(tags);
    this.#tagsLength[slot] = tags.length;
    this.#compactIfWasteful();
  }

  setName(tid: number, name: Uint8Array): void {
    const slot = this.#slots.of(tid);
    this.#garbage += this.#nameLength[slot]!;
    this.#nameAt[slot] = this.#arena.add(name);
    this.#nameLength[slot] = name.length;
  }

  /**
   * Removes distinct live tables, rebuilding the hash table and compacting the arena at most once.
   */
  removeAll(tids: readonly number[]): void {
    for (const tid of tids) this.#markDropped(tid);
    this.#rebuild();
    this.#compactIfWasteful();
  }

  remove(tid: number): void {
    const mask = this.#buckets.length - 1;
    let bucket = hashUid(this.uid(tid)) & mask;
    while (this.#buckets[bucket] !== tid) bucket = (bucket + PROBE_STEP) & mask;
    this.#buckets[bucket] = TOMBSTONE;
    this.#markDropped(tid);
    this.#compactIfWasteful();
  }

  #markDropped(tid: number): void {
    this.#schema[this.#slots.of(tid)] = 0;
    this.#live--;
    if (!this.#scans.hold(tid)) this.#countAsGarbage(tid);
  }

  readonly #countAsGarbage = (tid: number): void => {
    const slot = this.#slots.of(tid);
    this.#garbage += this.#nameLength[slot]! + this.#tagsLength[slot]!;
  };

  #place(tid: number, uid: number): void {
    const mask = this.#buckets.length - 1;
    let bucket = hashUid(uid) & mask;
    while (this.#buckets[bucket] !== 0) bucket = (bucket + PROBE_STEP) & mask;
    this.#buckets[bucket] = tid;
    this.#usedBuckets++;
  }

  #grow(end: number): void {
    const capacity = Math.max(end, Math.ceil(this.#uids.length * 1.5));
    this.#uids = outgrow(this.#uids, new Float64Array(capacity));
    this.#schema = outgrow(this.#schema, new Uint32Array(capacity));
    this.#nameAt = outgrow(this.#nameAt, new Uint32Array(capacity));
    this.#nameLength = outgrow(this.#nameLength, new Uint16Array(capacity));
    this.#tagsAt = outgrow(this.#tagsAt, new Uint32Array(capacity));
    this.#tagsLength = outgrow(this.#tagsLength, new Uint16Array(capacity));
  }

  /**
   * Rebuilds the hash table, by default at most a quarter full, so that the live tables can double
   * before the next rebuild.
   */
  #rebuild(minBuckets = this.#live * 4): void {
    let buckets = 128;
    while (buckets < minBuckets) buckets *= 2;
    freeBuffers([this.#buckets]);
    this.#buckets = new Uint32Array(buckets);
    this.#usedBuckets = 0;
    this.#slots.forEach((tid, slot) => {
      if (this.#schema[slot] !== 0) this.#place(tid, this.#uids[slot]!);
    });
  }

  /** Copies the names and tags of live and held tables into a new arena, and frees the others' slots. */
  #compactIfWasteful(): void {
    const old = this.#arena;
    if (this.#garbage * 2 <= old.end) return;
    const isHeld = new Uint8Array(this.#slots.end);
    this.#scans.forEachHeld((tid) => (isHeld[this.#slots.of(tid)] = 1));
    this.#arena = new ByteArena();
    this.#garbage = 0;
    this.#tagsAt[NO_SLOT] = this.#arena.add(NO_TAGS);
    this.#tagsLength[NO_SLOT] = NO_TAGS.length;
    this.#slots.forEach((tid, slot) => {
      if (this.#schema[slot] === 0 && isHeld[slot] === 0) {
        this.#slots.remove(tid);
        return;
      }
      this.#nameAt[slot] = this.#arena.addFrom(old, this.#nameAt[slot]!, this.#nameLength[slot]!);
      this.#tagsAt[slot] = this.#arena.addFrom(old, this.#tagsAt[slot]!, this.#tagsLength[slot]!);
    });
  }
}
