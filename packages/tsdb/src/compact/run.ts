/**
 * Merges neighbouring files of a partition into one: rows under one time are resolved, small blocks joined,
 * tables, columns and deleted rows left out. Where a table has a single block that nothing of this befalls, it is
 * copied. A generator that stops after each block; memory: a block of each file.
 */
import type { Column } from '@tdnode/common';
import { TIME_COL_ID } from '../cursor/blocks.ts';
import { FileLane } from '../cursor/file-lane.ts';
import { MergeCursor } from '../cursor/merge-cursor.ts';
import type { Repeats } from '../cursor/repeats.ts';
import type { CursorSpec } from '../cursor/scan.ts';
import type { ScratchPool } from '../cursor/scratch.ts';
import type { SegmentOutput } from '../commit/output.ts';
import type { TimeRange } from '../manifest/manifest.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { SegmentReader } from '../segment/segment-reader.ts';

/** A column as a block stores it. */
export type StoredColumn = Pick<Column, 'colId' | 'type'>;

/** What a compaction merges, and with what. */
export interface CompactionInput {
  /** Of one partition, oldest first. */
  readonly files: readonly SegmentFile[];
  readonly seq: number;
  /** Of the output; omitted: the highest of the files. */
  readonly maxVersion?: number;
  /** The columns of a table now; undefined when it was dropped. */
  readonly columnsOf: (tid: number) => readonly StoredColumn[] | undefined;
  readonly repeats: Repeats;
  readonly blockRows: number;
  readonly scratches: ScratchPool;
  /** The times of a table whose rows in a file are not deleted. */
  readonly visible: (file: SegmentFile, tid: number) => readonly TimeRange[];
}

/** See the head of this file. */
export function* runCompaction(
  input: CompactionInput,
  output: SegmentOutput,
): Generator<void, void> {
  const readers = input.files.map((file) => file.reader());
  // The output gets new checksums, which would hide damage that occurred since a query checked a block.
  for (const reader of readers) reader.forgetChecks();
  const places = readers.map(() => 0);
  output.begin(input.files[0]!.entry.partition, input.seq);
  for (let tid = lowestTid(readers, places); tid !== Infinity; tid = lowestTid(readers, places)) {
    const single = singleBlock(readers, places, tid);
    if (single !== undefined && isAsItWas(input, single, tid))
      output.copy(single.reader.rawBlock(single.block));
    else yield* writeTable(input, readers, tid, output);
    readers.forEach((reader, i) => {
      if (places[i]! < reader.blockCount && reader.tid(places[i]!) === tid)
        places[i] = reader.blockEnd(tid);
    });
    yield;
  }
  const versions = input.files.map((file) => file.entry.info.maxVersion);
  output.finish(input.maxVersion ?? Math.max(...versions));
}

function lowestTid(readers: readonly SegmentReader[], places: readonly number[]): number {
  let lowest = Infinity;
  readers.forEach((reader, i) => {
    if (places[i]! < reader.blockCount) lowest = Math.min(lowest, reader.tid(places[i]!));
  });
  return lowest;
}

/** The block that is all there is of a table; undefined: there are several. */
function singleBlock(
  readers: readonly SegmentReader[],
  places: readonly number[],
  tid: number,
): SingleBlock | undefined {
  let found: SingleBlock | undefined;
  for (let file = 0; file < readers.length; file++) {
    const reader = readers[file]!;
    const block = places[file]!;
    if (block >= reader.blockCount || reader.tid(block) !== tid) continue;
    const isLast = block + 1 === reader.blockCount || reader.tid(block + 1) !== tid;
    if (found !== undefined || !isLast) return undefined;
    found = { reader, file, block };
  }
  return found;
}

interface SingleBlock {
  readonly reader: SegmentReader;
  readonly file: number;
  readonly block: number;
}

/** Whether none of a table's columns and rows went since its block was written. */
function isAsItWas(input: CompactionInput, { reader, file, block }: SingleBlock, tid: number) {
  const current = input.columnsOf(tid);
  if (current === undefined) return false;
  for (let i = reader.columnCount(block) - 1; i >= 0; i--) {
    const colId = reader.colId(block, i);
    if (!current.some((column) => column.colId === colId && column.type === reader.type(block, i)))
      return false;
  }
  const ranges = input.visible(input.files[file]!, tid);
  return (
    ranges.length === 1 &&
    ranges[0]!.from <= reader.tsFirst(block) &&
    ranges[0]!.to >= reader.tsLast(block)
  );
}

function* writeTable(
  input: CompactionInput,
  readers: readonly SegmentReader[],
  tid: number,
  output: SegmentOutput,
): Generator<void, void> {
  const current = input.columnsOf(tid);
  if (current === undefined) return;
  const found = presentColumns(readers, tid);
  const columns = current.filter(
    (column) => column.colId !== TIME_COL_ID && found.colIds.has(column.colId),
  );
  const spec: CursorSpec = {
    colIds: columns.map((column) => column.colId),
    types: columns.map((column) => column.type),
    from: -Infinity,
    to: Infinity,
    descending: false,
  };
  const lanes = input.files.flatMap((file) =>
    input.visible(file, tid).map((range) => new FileLane([file], tid, { ...spec, ...range })),
  );
  const cursor = new MergeCursor(lanes, spec, {
    repeats: input.repeats,
    blockRows: input.blockRows,
    coalesceBelow: input.blockRows / 2,
    scratches: input.scratches,
    onClose: () => {},
  });
  try {
    for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
      const sources = columns.map(({ colId, type }, i) => ({
        colId,
        type,
        vector: block.column(i),
      }));
      const { rows } = block;
      output.add({
        tid,
        schemaVersion: found.schemaVersion,
        rows,
        ts: block.ts(),
        columns: sources,
      });
      yield;
    }
  } finally {
    cursor.close();
  }
}

/** Columns that some block of the table has, and the newest schema version among them. */
function presentColumns(
  readers: readonly SegmentReader[],
  tid: number,
): { colIds: Set<number>; schemaVersion: number } {
  const colIds = new Set<number>();
  let schemaVersion = 0;
  for (const reader of readers) {
    const end = reader.blockEnd(tid);
    for (let block = reader.blockBegin(tid); block < end; block++) {
      schemaVersion = Math.max(schemaVersion, reader.schemaVersion(block));
      for (let i = reader.columnCount(block) - 1; i >= 0; i--) colIds.add(reader.colId(block, i));
    }
  }
  return { colIds, schemaVersion };
}
