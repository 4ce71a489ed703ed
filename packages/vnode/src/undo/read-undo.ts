/** Serves an undo: the replicas to ask, and one page of the rows in a statement's undo files. */
import {
  CorruptionError,
  ErrorCode,
  TaosError,
  assert,
  dnodeOf,
  type Batch,
  type FileSystem,
} from '@tdnode/common';
import type { UndoPage, UndoPosition, UndoRows } from '@tdnode/contracts';
import { ColumnBuilder } from '@tdnode/query';
import { votersAndStandby } from '@tdnode/sync';
import { decodeManifest, type StoreView } from '@tdnode/tsdb';
import { nameOf } from '../feed/events.ts';
import type { Vnode } from '../vnode.ts';
import { RowCollector, type TableRun } from './row-collector.ts';
import { valueColumns, vectorCodec } from './save-rows.ts';
import {
  readFrame,
  requireWhole,
  runsOf,
  vectorTypes,
  type LinksFrame,
  type UndoFrame,
} from './undo-frame.ts';

/** The time ranges that one page reads at most, since the engine does not yield meanwhile. */
const RANGES_PER_PAGE = 1024;

const FRAME_START = { range: 0, from: -Infinity } as const;

/** Rows of a frame, and where the rest of it begins. */
interface FramePart {
  readonly batch: Batch;
  readonly tables: readonly TableRun[];
  readonly rest: Pick<UndoPosition, 'range' | 'from'> | undefined;
}

/** The leader's response to `vnode.undoSources`. */
export function undoSources({ replica, appliedVersion }: Vnode): {
  version: number;
  dnodeIds: number[];
} {
  const ids = [replica.id, ...votersAndStandby(replica.config.config)];
  return { version: appliedVersion, dnodeIds: [...new Set(ids.map(dnodeOf))] };
}

/**
 * Throws CorruptionError, and TaosError if the position is not in this replica's files.
 *
 * Invariant: a page's `next` lies beyond its own position, so a reader gets each row once, and ends.
 */
export function readUndoRows(
  vnode: Vnode,
  fs: FileSystem,
  request: { readonly undoId: number; readonly position: UndoPosition | undefined },
): UndoPage {
  const { undoId } = request;
  const { undo } = vnode;
  if (vnode.openError !== undefined) throw vnode.openError;
  if (undo.isSaving(undoId)) return { kind: 'later', next: request.position };
  const listed = undo.files.filesOf(undoId);
  // Serve the remaining files even if some are missing, since no other replica may have their rows.
  const files = listed.filter(({ isMissing }) => isMissing !== true);
  const isLost = files.length < listed.length || undo.files.isLost(undoId);
  if (files.length === 0 && request.position === undefined) return { kind: 'none', isLost };
  const dnodeId = dnodeOf(vnode.replica.id);
  const position = request.position ?? {
    dnodeId,
    file: files[0]!.first,
    offset: 0,
    crc: 0,
    ...FRAME_START,
  };
  const at = files.findIndex(({ first }) => first === position.file);
  if (at < 0 || position.dnodeId !== dnodeId)
    throw new TaosError(ErrorCode.VND_ACTION_NEED_REPROCESSED, undefined, {
      detail: `vgroup ${vnode.config.vgId} has changed its leader, or change ${undoId} was purged; run the statement again`,
    });
  const path = `${undo.files.dir}/${files[at]!.name}`;
  if (!fs.exists(path)) throw new CorruptionError(path, 0, 'the file is missing');
  const handle = fs.open(path, 'read');
  try {
    if (position.offset < handle.size())
      return pageOf(
        vnode,
        undoId,
        readFrame({ handle, path }, position.offset, position.crc),
        position,
      );
  } finally {
    handle.close();
  }
  // This also notices a file that a replay or a snapshot has replaced since the first page.
  if (position.crc !== undefined) requireWhole(path, position.crc, files[at]!.crc);
  const following = files[at + 1];
  if (following === undefined) return isLost ? { kind: 'none', isLost } : { kind: 'end' };
  const next = { ...position, file: following.first, offset: 0, crc: 0 };
  return readUndoRows(vnode, fs, { undoId, position: next });
}

function pageOf(
  vnode: Vnode,
  undoId: number,
  { frame, end, crc }: ReturnType<typeof readFrame>,
  position: UndoPosition,
): UndoRows {
  const { batch, tables, rest } =
    frame.kind === 'links' ? linkedRows(vnode, undoId, frame, position) : copiedRows(frame);
  const advances = rest === undefined || rest.range > position.range || rest.from > position.from;
  assert(advances, 'a page of undo rows must advance its position');
  const { version, schemaUid, columns } = frame;
  const isFrameStart = position.range === FRAME_START.range && position.from === FRAME_START.from;
  const checked = isFrameStart && position.crc !== undefined ? { ...position, crc } : position;
  return {
    kind: 'rows',
    next: { ...checked, ...(rest ?? { offset: end, ...FRAME_START }) },
    version,
    schemaUid,
    columns,
    tables: tables.map(({ uid, rows }) => ({ uid, name: nameOf(vnode.meta, uid), rows })),
    batch,
  };
}

function copiedRows(frame: Exclude<UndoFrame, LinksFrame>): FramePart {
  const { tables } = frame;
  const rows = tables.reduce((sum, table) => sum + table.rows, 0);
  const types = vectorTypes(frame.columns, frame.hasNewValues);
  const vectors = vectorCodec.decode(frame.vectors, rows, types, runsOf(frame));
  const columns = Array.from(vectors, (vector, i) => {
    const copy = new ColumnBuilder(rows, types[i]!);
    copy.appendRange(vector, 0, rows);
    return copy.finish();
  });
  return { batch: { rows, columns }, tables, rest: undefined };
}

function linkedRows(
  { store, undo }: Vnode,
  undoId: number,
  frame: LinksFrame,
  position: UndoPosition,
): FramePart {
  const { dir } = undo.files;
  const manifest = decodeManifest(frame.manifest, dir);
  const names = new Map(
    manifest.segments.map((one) => [one, undo.files.fileOfSegment(undoId, one)]),
  );
  const segments = manifest.segments.filter((one) => names.get(one) !== undefined);
  const view = store.openLinked(
    { ...manifest, segments },
    { dir, nameOf: (one) => names.get(one)! },
  );
  try {
    const rows = new RowCollector(vectorTypes(frame.columns, false));
    const rest = collectRanges(view, frame, position, rows);
    return { ...rows.take(), rest };
  } finally {
    view.close();
  }
}

function collectRanges(
  view: StoreView,
  frame: LinksFrame,
  start: UndoPosition,
  rows: RowCollector,
): FramePart['rest'] {
  const values = valueColumns(frame);
  for (let range = start.range; range < frame.ranges.length; range++) {
    if (range === start.range + RANGES_PER_PAGE) return { ...FRAME_START, range };
    const { uid, tid, from: whole, to } = frame.ranges[range]!;
    const from = range === start.range ? Math.max(whole, start.from) : whole;
    const cursor = view.cursor(tid, { ...values, from, to, descending: false });
    try {
      for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
        const left = rows.addBlock(uid, block, 0);
        if (left < block.rows) return { range, from: block.ts()[left]! };
      }
    } finally {
      cursor.close();
    }
  }
  return undefined;
}
