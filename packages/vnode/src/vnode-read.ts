/** The read path of a vnode: the streaming calls, which run fragments, feeds and digests. */
import { ErrorCode, TaosError, typeName } from '@tdnode/common';
import type { RunnableFragment } from '@tdnode/contracts';
import { runPart, storedColumns, type PartServices, type RunFragment } from '@tdnode/query';
import { runDigest } from './digest/run-digest.ts';
import type { EngineRead, PackedQuery } from './engine/engine-calls.ts';
import { readFeed } from './feed/read-feed.ts';
import type { Meta } from './meta/meta.ts';
import { outdatedPlacement } from './meta/table-marks.ts';
import { findWidenedColumn } from './meta/widened-column.ts';
import { unpackFragment } from './packed-fragment.ts';
import { ListedScan, VnodeScan } from './vnode-scan.ts';
import type { Vnode } from './vnode.ts';
import type { RunningFragment } from './engine/fragment-runner.ts';

/** What runs fragments and parts for one streaming call. */
export interface ReadServices extends PartServices {
  readonly runFragment: RunFragment;
}

/** Yields the frames of a streaming call. */
export function* readVnode(
  vnode: Vnode,
  read: EngineRead,
  services: ReadServices,
): RunningFragment {
  if (vnode.openError !== undefined) throw vnode.openError;
  const { tables } = vnode.meta;
  const scan = tables.beginScan();
  try {
    yield* framesOf(vnode, read, services);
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
  services: ReadServices,
): RunningFragment {
  switch (method) {
    case 'query':
      return readRows(vnode, request, services);
    case 'feed':
      return readFeed(vnode, request, services.runFragment);
    case 'digest':
      return runDigest(vnode.readViews, request, vnode.clock);
  }
}

/**
 * Runs a query over the tables that the vgroup had as of `lastSplit`, the last split that the query
 * knows. A split moves tables to a new vgroup and is identified by that vgroup's id. A replica
 * that has not applied that split redirects. Throws if a later split's tables are purged before the
 * query ends.
 */
function* readRows(
  vnode: Vnode,
  { fragment, lastSplit = 0, readsExpired, tables, startsWatch, needsWatches }: PackedQuery,
  services: ReadServices,
): RunningFragment {
  const { marks, watches } = vnode.meta;
  // After a takeover, even a leader can lack a split until the mnode has sent it again. Its copies of
  // the moved tables would be in the result beside those of the new vgroup, so the router must retry.
  if (marks.lastSplit < lastSplit) throw vnode.redirect();
  if (needsWatches !== undefined) for (const id of needsWatches) watches.require(id);
  if (startsWatch !== undefined) watches.start(startsWatch);
  const work = unpackFragment(fragment);
  const source = work.kind === 'part' ? work.source : work;
  requirePlannedTypes(vnode.meta, source);
  const scan =
    tables === undefined
      ? new VnodeScan(vnode, lastSplit, readsExpired)
      : new ListedScan(vnode, tables, lastSplit, readsExpired);
  const batches = services.runFragment(source, scan);
  for (const batch of work.kind === 'part' ? runPart(work, batches, services) : batches) {
    if (marks.purgedSplit > lastSplit) break;
    yield batch;
    requirePlannedTypes(vnode.meta, source);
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
