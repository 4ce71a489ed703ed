/**
 * Turns the rows that one WAL record has changed into frames. The generators yield where other work
 * may run, and throw CorruptionError and I/O errors.
 */
import type { SubmitGroup } from '@tdnode/common';
import type { TimeRange } from '@tdnode/contracts';
import {
  VectorCodec,
  WrittenRows,
  encodeManifest,
  findRows,
  type CursorSpec,
  type EarlierRows,
  type SegmentEntry,
} from '@tdnode/tsdb';
import { RowCollector, type RowSource } from './row-collector.ts';
import { runsOf, vectorTypes, type FrameOrigin, type UndoFrame } from './undo-frame.ts';

/** The time ranges in one frame of links. */
const RANGES_PER_FRAME = 16_384;

/** Shared by the vnodes of a thread. */
export const vectorCodec = new VectorCodec();

/** Tables of one schema, with their rows as they were before the record. */
export interface ChangedTables extends FrameOrigin {
  readonly tids: Uint32Array;
  readonly uids: Float64Array;
  readonly range: TimeRange;
  readonly earlier: EarlierRows;
}

/** Where the frames of one statement go. */
export interface FrameSink {
  /** The values that may still be copied before files are linked instead. It is counted down. */
  valuesToCopy: number;
  write(frame: UndoFrame): void;
  /** Returns false if the file cannot be linked. */
  link(entry: SegmentEntry, path: string): boolean;
}

/** Saves the rows that a group has replaced or erased, and for replaced ones also the new values. */
export function* saveCorrected(
  changed: ChangedTables,
  group: SubmitGroup,
  sink: FrameSink,
): Generator<void, void> {
  const hasNewValues = group.mode === 'replace';
  const frames = new RowFrames(changed, sink, hasNewValues, group.rows);
  const values = valueColumns(changed);
  const written = new WrittenRows();
  written.add(group);
  const newRows = written.cursor(values);
  for (const [table, tid] of changed.tids.entries()) {
    if (tid === 0) continue;
    const uid = changed.uids[table]!;
    newRows.open(table);
    for (let block = newRows.next(); block !== undefined; block = newRows.next()) {
      const times = block.ts().subarray(0, block.rows);
      const before: RowSource = { block, row: 0 };
      const after: RowSource = { block, row: 0 };
      const sources = hasNewValues ? [before, after] : [before];
      const spec = { ...values, from: block.tsFirst, to: block.tsLast, descending: false };
      findRows(changed.earlier.cursor(tid, spec), times, (at, stored, row) => {
        before.block = stored;
        before.row = row;
        after.row = at;
        frames.rows.addRow(uid, times[at]!, sources, values.colIds.length);
        if (frames.rows.isFull) frames.flush();
      });
      yield;
    }
  }
  frames.flush();
}

/**
 * Saves the rows of a deleted range. The first `sink.valuesToCopy` values are copied, so that a
 * small delete keeps no whole file. Beyond that, only unflushed rows are copied, and segment files
 * are hard-linked, which takes no time whatever their size.
 */
export function* saveDeleted(changed: ChangedTables, sink: FrameSink): Generator<void, void> {
  const { tids, range } = changed;
  const frames = new RowFrames(changed, sink, false);
  for (let table = 0; table < tids.length; table++) {
    const rest = yield* copyRange(frames, table, range, () => sink.valuesToCopy <= 0);
    if (rest === undefined) continue;
    yield* linkRest(frames, table, rest);
    break;
  }
  frames.flush();
}

/** Copies a table's rows until `stops` says so, and returns the range that is left then. */
function* copyRange(
  frames: RowFrames,
  table: number,
  range: TimeRange,
  stops = (): boolean => false,
): Generator<void, TimeRange | undefined> {
  const { changed, sink, rows } = frames;
  const spec = { ...valueColumns(changed), ...range, descending: false };
  const cursor = changed.earlier.cursor(changed.tids[table]!, spec);
  try {
    for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
      if (stops()) return { from: block.tsFirst, to: range.to };
      for (let row = 0; row < block.rows;) {
        row = rows.addBlock(changed.uids[table]!, block, row);
        if (rows.isFull) frames.flush();
      }
      sink.valuesToCopy -= block.rows * changed.columns.length;
      yield;
    }
    yield;
    return undefined;
  } finally {
    cursor.close();
  }
}

/** Saves `firstRange` of the table at `first`, and all the tables after it. */
function* linkRest(frames: RowFrames, first: number, firstRange: TimeRange): Generator<void, void> {
  const { changed, sink } = frames;
  const { tids, uids, earlier, version, schemaUid, columns } = changed;
  const sorted = tids.slice(first).sort();
  const { manifest, files } = earlier.segments(sorted[0]!, sorted.at(-1)!, changed.range);
  // A file without a checksum is not linked, since a snapshot needs one for each file. Files of old
  // releases get theirs in the background.
  const isLinked = files.every(({ entry, path }) => entry.info.crc !== 0 && sink.link(entry, path));
  const ranges: (TimeRange & { uid: number; tid: number })[] = [];
  for (let table = first; table < tids.length; table++) {
    const [tid, uid] = [tids[table]!, uids[table]!];
    const range = table === first ? firstRange : changed.range;
    const parts = isLinked ? earlier.divide(tid, range) : { unflushed: [range], flushed: [] };
    for (const part of parts.unflushed) yield* copyRange(frames, table, part);
    for (const { from, to } of parts.flushed) ranges.push({ uid, tid, from, to });
    const isLast = table === tids.length - 1;
    if (ranges.length >= (isLast ? 1 : RANGES_PER_FRAME)) {
      const own = new Set(ranges.map((one) => one.tid));
      const tombstones = manifest.tombstones.filter((one) => own.has(one.tid));
      const linked = {
        manifest: encodeManifest({ ...manifest, tombstones }),
        ranges: ranges.splice(0),
      };
      sink.write({ kind: 'links', version, schemaUid, columns, ...linked });
    }
    yield;
  }
}

/** The columns of a frame other than the timestamp, as a cursor takes them. */
export function valueColumns({ columns }: FrameOrigin): Pick<CursorSpec, 'colIds' | 'types'> {
  const values = columns.slice(1);
  return { colIds: values.map(({ colId }) => colId), types: values.map(({ type }) => type) };
}

/** Collects rows, and writes each batch of them as a frame. */
class RowFrames {
  readonly changed: ChangedTables;
  readonly sink: FrameSink;
  readonly rows: RowCollector;
  readonly #hasNewValues: boolean;

  constructor(changed: ChangedTables, sink: FrameSink, hasNewValues: boolean, maxRows?: number) {
    this.changed = changed;
    this.sink = sink;
    this.#hasNewValues = hasNewValues;
    this.rows = new RowCollector(vectorTypes(changed.columns, hasNewValues), maxRows);
  }

  flush(): void {
    if (this.rows.rows === 0) return;
    const { version, schemaUid, columns } = this.changed;
    const hasNewValues = this.#hasNewValues;
    const { batch, tables } = this.rows.take();
    const kind = 'runs';
    const types = vectorTypes(columns, hasNewValues);
    const vectors = vectorCodec.encode(batch, types, runsOf({ kind, tables }));
    this.sink.write({ kind, version, schemaUid, columns, tables, hasNewValues, vectors });
  }
}
