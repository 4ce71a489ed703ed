/** Serves `vnode.undoRows`: one page of the rows in a statement's undo files. */
import { ErrorCode, TaosError, assert, dnodeOf, type Batch, type FileSystem } from '@tdnode/common';
import type { UndoPage, UndoPosition, UndoRows } from '@tdnode/contracts';
import { ColumnBuilder } from '@tdnode/query';
import { decodeManifest, type StoreView } from '@tdnode/tsdb';
import { nameOf } from '../feed/events.ts';
import type { Vnode } from '../vnode.ts';
import { RowCollector, type TableRun } from './row-collector.ts';
import { valueColumns, vectorCodec } from './save-rows.ts';
import { linkName } from './undo-files.ts';
import { readFrame, vectorTypes, type UndoFrame } from './undo-frame.ts';

/** The time ranges that one page reads at most, since the engine does not yield meanwhile. */
const RANGES_PER_PAGE = 1024;

const FRAME_START = { range: 0, from: -Infinity } as const;

type LinksFrame = Extract<UndoFrame, { kind: 'links' }>;

/** Rows of a frame, and where the rest of it begins. */
interface FramePart {
  readonly batch: Batch;
  readonly tables: readonly TableRun[];
  readonly rest: Pick<UndoPosition, 'range' | 'from'> | undefined;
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
  if (undo.isSaving(undoId)) return { kind: 'later', next: request.position };
  const files = undo.files.filesOf(undoId);
  if (files.length === 0 && request.position === undefined) return { kind: 'none' };
  const dnodeId = dnodeOf(vnode.replica.id);
  const position = request.position ?? {
    dnodeId,
    file: files[0]!.first,
    offset: 0,
    ...FRAME_START,
  };
  const at = files.findIndex(({ first }) => first === position.file);
  if (at < 0 || position.dnodeId !== dnodeId)
    throw new TaosError(ErrorCode.VND_ACTION_NEED_REPROCESSED, undefined, {
      detail: `vgroup ${vnode.config.vgId} has changed its leader, or change ${undoId} was purged; run the statement again`,
    });
  const path = `${undo.files.dir}/${files[at]!.name}`;
  const handle = fs.open(path, 'read');
  try {
    if (position.offset < handle.size())
      return pageOf(vnode, undoId, readFrame({ handle, path }, position.offset), position);
  } finally {
    handle.close();
  }
  const following = files[at + 1];
  if (following === undefined) return { kind: 'end' };
  const next = { ...position, file: following.first, offset: 0 };
  return readUndoRows(vnode, fs, { undoId, position: next });
}

function pageOf(
  vnode: Vnode,
  undoId: number,
  { frame, end }: ReturnType<typeof readFrame>,
  position: UndoPosition,
): UndoRows {
  const { batch, tables, rest } =
    frame.kind === 'rows' ? copiedRows(frame) : linkedRows(vnode, undoId, frame, position);
  const advances = rest === undefined || rest.range > position.range || rest.from > position.from;
  assert(advances, 'a page of undo rows must advance its position');
  const { version, schemaUid, columns } = frame;
  return {
    kind: 'rows',
    next: { ...position, ...(rest ?? { offset: end, ...FRAME_START }) },
    version,
    schemaUid,
    columns,
    tables: tables.map(({ uid, rows }) => ({ uid, name: nameOf(vnode.meta, uid), rows })),
    batch,
  };
}

function copiedRows(frame: Extract<UndoFrame, { kind: 'rows' }>): FramePart {
  const { tables } = frame;
  const rows = tables.reduce((sum, table) => sum + table.rows, 0);
  const types = vectorTypes(frame.columns, frame.hasNewValues);
  const columns = Array.from(vectorCodec.decode(frame.vectors, rows, types), (vector, i) => {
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
  const view = store.openLinked(manifest, { dir, nameOf: (entry) => linkName(undoId, entry) });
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
