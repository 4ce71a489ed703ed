/** The read path of a vnode: the streaming calls, which run fragments, feeds and digests. */
import { ErrorCode, TaosError, typeName } from '@tdnode/common';
import type { RunnableFragment } from '@tdnode/contracts';
import { storedColumns, type RunFragment } from '@tdnode/query';
import { runDigest } from './digest/run-digest.ts';
import type { EngineRead, PackedQuery } from './engine/engine-calls.ts';
import { readFeed } from './feed/read-feed.ts';
import type { Meta } from './meta/meta.ts';
import { outdatedPlacement } from './meta/table-marks.ts';
import { findWidenedColumn } from './meta/widened-column.ts';
import { unpackFragment } from './packed-fragment.ts';
import { ListedScan, VnodeScan } from './vnode-scan.ts';
import type { Vnode } from './vnode.ts';

/** Yields the frames of a streaming call, and undefined where other work may run. */
export function* readVnode(
  vnode: Vnode,
  read: EngineRead,
  runFragment: RunFragment,
): Generator<Uint8Array | undefined> {
  if (vnode.openError !== undefined) throw vnode.openError;
  const { tables } = vnode.meta;
  const scan = tables.beginScan();
  try {
    yield* framesOf(vnode, read, runFragment);
  } catch (error) {
    vnode.healer.noteError(error);
    throw error;
  } finally {
    tables.endScan(scan);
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
