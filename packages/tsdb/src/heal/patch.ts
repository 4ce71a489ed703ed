/**
 * A patch holds the rows that one replica has within the holes of another: the ranges of tables and
 * times that the other has lost to corruption. It is a folder with one segment per partition and a
 * manifest, which lists the requested holes that the source could not fill completely.
 */
import { diskAccountOf, type FileSystem } from '@tdnode/common';
import { SegmentOutput } from '../flush/output.ts';
import { runCompaction } from '../compact/run.ts';
import type { FileSet } from '../manifest/file-set.ts';
import { EMPTY_MANIFEST, type Hole, type Manifest } from '../manifest/manifest.ts';
import { openIndex } from '../prefetch/index-prefetch.ts';
import type { JobContext } from '../store/jobs.ts';
import { subtractRanges } from '../time-ranges.ts';
import { commonHoles, overlaps, rangesOf, regionOf } from './holes.ts';
import { storedColumns } from './stored-columns.ts';

/** The source files and the destination of a patch. */
export interface PatchSource extends Pick<
  JobContext,
  'duplicates' | 'sizes' | 'formats' | 'scratches'
> {
  readonly fs: FileSystem;
  /** An empty folder. */
  readonly dir: string;
  /** Retained by the caller. A patch contains only flushed rows, never those of a memtable. */
  readonly files: FileSet;
}

/** Writes the segments of a patch in small steps and returns its manifest. Throws CorruptionError or NoRoomError. */
export function* writePatch(
  source: PatchSource,
  wanted: readonly Hole[],
): Generator<void, Manifest> {
  const { fs, dir, files, duplicates, sizes, formats, scratches } = source;
  const { flushedVersion, droppedTids, holes = [] } = files.manifest;
  const dropped = new Set(droppedTids);
  // The receiver orders the patch among its segments by this version. With `update 0` the first
  // write wins, so the patch must rank as the oldest.
  const maxVersion = duplicates === 'first' ? 0 : flushedVersion;
  const output = new SegmentOutput({ fs, dir, comp: 2, formats, sizes });
  let isWritten = false;
  try {
    const bytes = yield* expectedBytes(files, wanted);
    output.reserve(diskAccountOf(fs, dir), bytes);
    for (const partition of new Set(wanted.map((hole) => hole.partition))) {
      const regions = wanted.filter((hole) => hole.partition === partition);
      const inputs = files.allFiles.filter(
        ({ entry }) =>
          entry.partition === partition && regions.some((one) => overlaps(one, regionOf(entry))),
      );
      if (inputs.length === 0) continue;
      const isWanted = (tid: number): boolean =>
        !dropped.has(tid) && regions.some((one) => tid >= one.tidFirst && tid <= one.tidLast);
      const input = { files: inputs, seq: 1, maxVersion, duplicates, scratches };
      yield* runCompaction(
        {
          ...input,
          columnsOf: (tid, runs) => (isWanted(tid) ? storedColumns(runs) : undefined),
          visible: (entry, tid) =>
            files.tombstones.visible(
              entry,
              tid,
              subtractRanges(rangesOf(regions, tid), rangesOf(holes, tid)),
            ),
        },
        output,
      );
    }
    isWritten = true;
  } finally {
    if (!isWritten) output.abandon();
    output.release();
  }
  const segments = output.entries;
  const isReached = ({ version }: Hole): boolean => version <= flushedVersion;
  const left = [
    ...commonHoles(wanted.filter(isReached), holes),
    ...wanted.filter((hole) => !isReached(hole)),
  ];
  return { ...EMPTY_MANIFEST, flushedVersion, segments, holes: left };
}

/** Errs on the high side, because it counts all rows of the index pages that touch a hole. */
function* expectedBytes(files: FileSet, holes: readonly Hole[]): Generator<void, number> {
  let bytes = 0;
  for (const file of files.allFiles) {
    const own = holes.filter((hole) => overlaps(hole, regionOf(file.entry)));
    if (own.length === 0) continue;
    const { info } = file.entry;
    const { pages } = yield* openIndex(file);
    for (const { tidFirst, tidLast, tsFirst: from, tsLast: to, rows } of pages)
      if (own.some((hole) => overlaps(hole, { tidFirst, tidLast, from, to })))
        bytes += (info.sizeBytes * rows) / info.rows;
  }
  return bytes;
}
