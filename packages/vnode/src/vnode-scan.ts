/** The `Scan` through which query fragments read a vnode's tables and store. */
import type { Reach, SqlType, TablePrefetch, TagValue, Vector } from '@tdnode/common';
import type { FeedPosition, TimeSpan } from '@tdnode/contracts';
import {
  TABLE_NAME,
  stringVector,
  type BlockCursor,
  type KeyOrderCache,
  type LatestRows,
  type LatestSpec,
  type RunBatch,
  type Scan,
  type ScanSpec,
  type ScanTable,
  type TableSets,
  type TagTest,
} from '@tdnode/query';
import type { CursorSpec } from '@tdnode/tsdb';
import type { PackedQuery } from './engine/engine-calls.ts';
import { childTids } from './meta/child-tids.ts';
import { keyOrdersOf } from './meta/key-orders.ts';
import type { MetaSchema } from './meta/meta.ts';
import { scannedTypes } from './meta/scanned-types.ts';
import { tagVector } from './meta/tag-vector.ts';
import type { Vnode } from './vnode.ts';

class VnodeTable implements ScanTable {
  readonly tid: number;
  readonly #vnode: Vnode;

  constructor(vnode: Vnode, tid: number) {
    this.#vnode = vnode;
    this.tid = tid;
  }

  get uid(): number {
    return this.#vnode.meta.tables.uid(this.tid);
  }

  get name(): string {
    return this.#vnode.meta.name(this.tid);
  }

  nameBytes(): Uint8Array {
    return this.#vnode.meta.tables.name(this.tid);
  }

  tag(colId: number): TagValue {
    return this.#vnode.meta.tag(this.tid, colId);
  }
}

/** A `Scan` of a vnode's current rows. Tables dropped during a scan read as empty. */
export class VnodeScan implements Scan, TableSets {
  readonly sets: TableSets = this;
  readonly #vnode: Vnode;
  readonly #lastSplit: number;
  readonly #readsExpired: boolean;
  /**
   * The retention cutoffs, by schema uid. Each is computed once, so that all tables and passes of a
   * query agree.
   */
  readonly #cutoffs = new Map<number, number>();
  /** Spares a scan of many tables the look-up in `#cutoffs`. */
  #lastUid = 0;
  #lastCutoff = -Infinity;
  #lastTypes:
    | {
        readonly typeOf: Uint8Array;
        readonly colIds: readonly number[];
        readonly types: readonly SqlType[];
      }
    | undefined;

  /** Tables moved by the splits up to `lastSplit` are skipped. */
  constructor(vnode: Vnode, lastSplit = 0, readsExpired = false) {
    this.#vnode = vnode;
    this.#lastSplit = lastSplit;
    this.#readsExpired = readsExpired;
  }

  retention(schemaUid: number): { readonly cutoff: number; readonly removedBefore: number } {
    const removedBefore = this.#vnode.retention.removedBefore(schemaUid);
    return { cutoff: this.#cutoff(schemaUid), removedBefore };
  }

  #cutoff(schemaUid: number): number {
    if (this.#readsExpired) return -Infinity;
    if (schemaUid !== this.#lastUid) {
      this.#lastUid = schemaUid;
      this.#lastCutoff = this.#cutoffs.get(schemaUid) ?? this.#vnode.retention.keptFrom(schemaUid);
      this.#cutoffs.set(schemaUid, this.#lastCutoff);
    }
    return this.#lastCutoff;
  }

  table(uid: number): ScanTable | undefined {
    const { tables, marks } = this.#vnode.meta;
    const tid = marks.excludes(uid, this.#lastSplit) ? 0 : tables.find(uid);
    return tid === 0 ? undefined : new VnodeTable(this.#vnode, tid);
  }

  *childTables(supertableUid: number, tests: readonly TagTest[] = []): Generator<ScanTable> {
    const { tables } = this.#vnode.meta;
    for (const tids of this.childTids(supertableUid, tests))
      for (let i = 0; i < tids.length; i++) if (tables.has(tids[i]!)) yield this.tableAt(tids[i]!);
  }

  childTids(supertableUid: number, tests: readonly TagTest[]): Iterable<Uint32Array> {
    const { meta } = this.#vnode;
    const all = childTids(meta, { supertableUid, tests });
    return meta.marks.isEmpty ? all : this.#served(all);
  }

  *#served(steps: Iterable<Uint32Array>): Generator<Uint32Array> {
    const { marks, tables } = this.#vnode.meta;
    for (const tids of steps)
      yield tids.filter((tid) => !marks.excludes(tables.uid(tid), this.#lastSplit));
  }

  tableAt(tid: number): ScanTable {
    return new VnodeTable(this.#vnode, tid);
  }

  tags(tids: Uint32Array, colId: number, type: SqlType): Vector {
    return tagVector(this.#vnode.meta.tables, tids, colId, type);
  }

  keyOrders(supertableUid: number): KeyOrderCache | undefined {
    const schema = this.#vnode.meta.schema(supertableUid);
    return schema && keyOrdersOf(schema, this.#vnode.store.cache);
  }

  childTableCount(supertableUid: number): number {
    const { meta } = this.#vnode;
    const tids = meta.schema(supertableUid)?.tids;
    if (tids === undefined || meta.marks.isEmpty) return tids?.size ?? 0;
    let count = 0;
    for (const tid of tids.all())
      if (meta.tables.has(tid) && !meta.marks.excludes(meta.tables.uid(tid), this.#lastSplit))
        count++;
    return count;
  }

  open(table: ScanTable, spec: ScanSpec): BlockCursor {
    const schema = this.#vnode.meta.schemaOf(table.tid);
    const typed = schema && this.#typed(schema, spec);
    if (typed === undefined || typed.from > typed.to)
      return { next: () => undefined, close: () => {} };
    return this.#vnode.store.cursor(table.tid, typed);
  }

  prefetch(tids: Uint32Array, spec: ScanSpec, reach: Reach): TablePrefetch | undefined {
    const { meta, store } = this.#vnode;
    const first = tids.find((tid) => meta.tables.has(tid));
    const schema = first === undefined ? undefined : meta.schemaOf(first);
    return schema && store.prefetch(tids, this.#typed(schema, spec), reach);
  }

  changedSince(schemaUid: number, position: FeedPosition | undefined): TimeSpan[] | undefined {
    return this.#vnode.recentChanges.since(schemaUid, position);
  }

  openBatches(tids: Uint32Array, spec: ScanSpec): Iterable<RunBatch | undefined> | undefined {
    const { meta, store } = this.#vnode;
    const schema = meta.schemaOf(tids[0]!);
    if (schema === undefined) return undefined;
    const typed = this.#typed(schema, spec);
    return typed.from > typed.to ? [] : store.batches(tids, typed);
  }

  /**
   * Lists the properties instead of spreading `spec`, because V8 would give each result of a spread
   * a hidden class of its own.
   */
  #typed(schema: MetaSchema, spec: ScanSpec): CursorSpec {
    const { colIds, to, descending, nullsOnly, needsRows, readsExpired = false } = spec;
    const from = readsExpired ? spec.from : Math.max(spec.from, this.#cutoff(schema.uid));
    return {
      colIds,
      types: this.#typesOf(schema, spec),
      from,
      to,
      descending,
      nullsOnly,
      needsRows,
    };
  }

  /** Caches the last result, since a scan requests the same columns for every table. */
  #typesOf(schema: MetaSchema, spec: ScanSpec): readonly SqlType[] {
    const { colIds } = spec;
    const last = this.#lastTypes;
    if (last?.typeOf === schema.typeOf && last.colIds === colIds) return last.types;
    const types = scannedTypes(schema, spec);
    this.#lastTypes = { typeOf: schema.typeOf, colIds, types };
    return types;
  }

  countRows({ tid }: ScanTable, from: number, to: number): number | undefined {
    const { meta, store } = this.#vnode;
    const schema = meta.schemaOf(tid);
    if (schema === undefined) return 0;
    const range = { from: Math.max(from, this.#cutoff(schema.uid)), to };
    return range.from > to ? 0 : store.countRows(tid, range);
  }

  latest(tids: Uint32Array, spec: LatestSpec): Generator<undefined, LatestRows> | undefined {
    const { meta, store } = this.#vnode;
    const schema = meta.schemaOf(tids[0]!);
    if (schema === undefined) return undefined;
    const { colIds, to, skipsNulls } = spec;
    const from = Math.max(spec.from, this.#cutoff(schema.uid));
    return store.latest(tids, { colIds, types: scannedTypes(schema, spec), from, to, skipsNulls });
  }
}

/** A scan of the tables of one schema that a query lists. Those that are purged are left out. */
export class ListedScan extends VnodeScan {
  /** By ascending tid. */
  readonly #tables: ReadonlyMap<number, ScanTable>;

  constructor(
    vnode: Vnode,
    listed: NonNullable<PackedQuery['tables']>,
    lastSplit: number,
    readsExpired?: boolean,
  ) {
    super(vnode, lastSplit, readsExpired);
    const { meta } = vnode;
    const tables = listed
      .map(({ uid, name }): ScanTable => {
        const tid = meta.tables.find(uid);
        return { uid, tid, name, tag: (colId) => meta.tag(tid, colId) };
      })
      .filter(({ tid }) => tid !== 0)
      .sort((a, b) => a.tid - b.tid);
    this.#tables = new Map(tables.map((table) => [table.tid, table]));
  }

  override table(uid: number): ScanTable | undefined {
    return [...this.#tables.values()].find((table) => table.uid === uid);
  }

  override *childTids(): Generator<Uint32Array> {
    yield Uint32Array.from(this.#tables.keys());
  }

  override tableAt(tid: number): ScanTable {
    return this.#tables.get(tid)!;
  }

  override tags(tids: Uint32Array, colId: number, type: SqlType): Vector {
    if (colId !== TABLE_NAME) return super.tags(tids, colId, type);
    return stringVector(
      Array.from(tids, (tid) => Buffer.from(this.tableAt(tid).name)),
      tids.length,
    );
  }

  /** No cached orders are used, because the query may list other table names than the vnode has. */
  override keyOrders(): undefined {
    return undefined;
  }

  override childTableCount(): number {
    return this.#tables.size;
  }
}
