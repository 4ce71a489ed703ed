/**
 * The read path of a vnode: the streaming calls, and the `Scan` through which query fragments read
 * its tables and store.
 */
import { ErrorCode, TaosError, typeName, type SqlType, type TagValue } from '@tdnode/common';
import type { FeedPosition, RunnableFragment, TimeSpan } from '@tdnode/contracts';
import {
  storedColumns,
  type BlockCursor,
  type RunBatch,
  type RunFragment,
  type Scan,
  type ScanSpec,
  type ScanTable,
  type TagTest,
} from '@tdnode/query';
import type { CursorSpec } from '@tdnode/tsdb';
import { runDigest } from './digest/run-digest.ts';
import type { EngineRead, PackedQuery } from './engine/engine-calls.ts';
import { readFeed } from './feed/read-feed.ts';
import { childTids } from './meta/child-tids.ts';
import type { Meta, MetaSchema } from './meta/meta.ts';
import { scannedTypes } from './meta/scanned-types.ts';
import { outdatedPlacement } from './meta/table-marks.ts';
import { findWidenedColumn } from './meta/widened-column.ts';
import { unpackFragment } from './packed-fragment.ts';
import type { Vnode } from './vnode.ts';

/** Yields the frames of a streaming call, and undefined where other work may run. */
export function* readVnode(
  vnode: Vnode,
  read: EngineRead,
  runFragment: RunFragment,
): Generator<Uint8Array | undefined> {
  if (vnode.openError !== undefined) throw vnode.openError;
  try {
    yield* framesOf(vnode, read, runFragment);
  } catch (error) {
    vnode.healer.noteError(error);
    throw error;
  }
}

function framesOf(
  vnode: Vnode,
  { method, request }: EngineRead,
  runFragment: RunFragment,
): Generator<Uint8Array | undefined> {
  switch (method) {
    case 'query':
      return readRows(vnode, request, runFragment);
    case 'feed':
      return readFeed(vnode, request, runFragment);
    case 'digest':
      return runDigest(vnode.readViews, request, vnode.clock);
  }
}

/**
 * Runs a query over the tables that the vgroup had as of `lastSplit`, the last split that the query
 * knows. A split moves tables to a new vgroup and is identified by that vgroup's id. A follower
 * that has not applied that split redirects. Throws if a later split's tables are purged before the
 * query ends.
 */
function* readRows(
  vnode: Vnode,
  { fragment, lastSplit = 0, readsExpired, tables }: PackedQuery,
  runFragment: RunFragment,
): Generator<Uint8Array | undefined> {
  const { marks } = vnode.meta;
  if (marks.lastSplit < lastSplit && vnode.replica.role !== 'master') throw vnode.redirect();
  const unpacked = unpackFragment(fragment);
  requirePlannedTypes(vnode.meta, unpacked);
  const scan =
    tables === undefined
      ? new VnodeScan(vnode, lastSplit, readsExpired)
      : new ListedScan(vnode, tables, lastSplit, readsExpired);
  for (const batch of runFragment(unpacked, scan)) {
    if (marks.purgedSplit > lastSplit) break;
    yield batch;
    requirePlannedTypes(vnode.meta, unpacked);
  }
  if (marks.purgedSplit > lastSplit) throw outdatedPlacement(marks.purgedSplit);
}

/** Throws if a scanned column was widened after planning, because the plan would cut its new values. */
function requirePlannedTypes(meta: Meta, fragment: RunnableFragment): void {
  if (!('scan' in fragment)) return;
  const { tables, scan } = fragment;
  const schema =
    tables.kind === 'one'
      ? meta.schemaOf(meta.tables.find(tables.uid))
      : meta.schema(tables.stableUid);
  if (schema === undefined) return;
  const isComputed = scan.columns.some(({ program }) => program !== undefined);
  const column = findWidenedColumn(schema, isComputed ? storedColumns(scan.columns) : scan.columns);
  if (column === undefined) return;
  throw new TaosError(ErrorCode.TDB_IVD_TB_SCHEMA_VERSION, undefined, {
    detail: `${column.name} of ${schema.name} became ${typeName(column.type)} during this query; run it again`,
  });
}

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

  tag(colId: number): TagValue {
    return this.#vnode.meta.tag(this.tid, colId);
  }
}

/** A `Scan` of a vnode's current rows. Tables dropped during a scan read as empty. */
export class VnodeScan implements Scan {
  readonly #vnode: Vnode;
  readonly #lastSplit: number;
  readonly #readsExpired: boolean;
  /** By schema uid. They stay fixed, so that all tables and passes of a query agree. */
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
      this.#lastCutoff = this.#cutoffs.get(schemaUid) ?? this.#vnode.retention.cutoff(schemaUid);
      this.#cutoffs.set(schemaUid, this.#lastCutoff);
    }
    return this.#lastCutoff;
  }

  table(uid: number): ScanTable | undefined {
    const { tables, marks } = this.#vnode.meta;
    const tid = marks.excludes(uid, this.#lastSplit) ? 0 : tables.find(uid);
    return tid === 0 ? undefined : new VnodeTable(this.#vnode, tid);
  }

  childTables(supertableUid: number, tests: readonly TagTest[] = []): Iterable<ScanTable> {
    const vnode = this.#vnode;
    const all = childTids(
      vnode.meta,
      { supertableUid, tests },
      (tid) => new VnodeTable(vnode, tid),
    );
    return vnode.meta.marks.isEmpty ? all : this.#served(all);
  }

  *#served(tables: Iterable<ScanTable>): Generator<ScanTable> {
    const { marks } = this.#vnode.meta;
    for (const table of tables) if (!marks.excludes(table.uid, this.#lastSplit)) yield table;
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

  changedSince(schemaUid: number, position: FeedPosition | undefined): TimeSpan[] | undefined {
    return this.#vnode.recentChanges.since(schemaUid, position);
  }

  openBatches(tids: readonly number[], spec: ScanSpec): Iterable<RunBatch | undefined> | undefined {
    const { meta, store } = this.#vnode;
    const schema = meta.schemaOf(tids[0]!);
    if (schema === undefined) return undefined;
    const typed = this.#typed(schema, spec);
    return typed.from > typed.to ? [] : store.batches(tids, typed);
  }

  /** Without a spread, whose results would each have a hidden class of their own. */
  #typed(schema: MetaSchema, spec: ScanSpec): CursorSpec {
    const { colIds, to, descending, nullsOnly, readsExpired = false } = spec;
    const from = readsExpired ? spec.from : Math.max(spec.from, this.#cutoff(schema.uid));
    return { colIds, types: this.#typesOf(schema, spec), from, to, descending, nullsOnly };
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

  lastRow(table: ScanTable, colIds: readonly number[]): ReturnType<Scan['lastRow']> {
    const schema = this.#vnode.meta.schemaOf(table.tid);
    if (schema === undefined) return null;
    for (const colId of colIds) if (!schema.typeOf[colId]) return undefined;
    const row = this.#vnode.store.lastRow(table.tid, colIds);
    return row && (row.ts < this.#cutoff(schema.uid) ? null : row);
  }
}

/** A scan of the tables of one schema that a query lists. Those that are purged are left out. */
class ListedScan extends VnodeScan {
  readonly #tables: readonly ScanTable[];

  constructor(
    vnode: Vnode,
    listed: NonNullable<PackedQuery['tables']>,
    lastSplit: number,
    readsExpired?: boolean,
  ) {
    super(vnode, lastSplit, readsExpired);
    const { meta } = vnode;
    this.#tables = listed
      .map(({ uid, name }): ScanTable => {
        const tid = meta.tables.find(uid);
        return { uid, tid, name, tag: (colId) => meta.tag(tid, colId) };
      })
      .filter(({ tid }) => tid !== 0)
      .sort((a, b) => a.tid - b.tid);
  }

  override table(uid: number): ScanTable | undefined {
    return this.#tables.find((table) => table.uid === uid);
  }

  override childTables(): Iterable<ScanTable> {
    return this.#tables;
  }

  override childTableCount(): number {
    return this.#tables.length;
  }
}
