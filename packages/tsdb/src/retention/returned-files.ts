/**
 * Files that an operator wants back: when the folder `removed/` is renamed to `back/`, the store takes in what it holds as
 * it opens. docs/recovery.md has the steps.
 *
 * A crash at any point leaves `back/`, and then files that no manifest names belong there.
 */
import { CorruptionError, type FileSystem, type Logger } from '@tdnode/common';
import { prepareManifest, replaceManifest } from '../manifest/manifest-file.ts';
import type { Manifest, SegmentEntry } from '../manifest/manifest.ts';
import { SegmentReader } from '../segment/segment-reader.ts';

const NAME = /^(-?\d+)-(\d+)\.seg$/;

/** Where files lie that are to be taken in. */
export function returnFolder(dir: string): string {
  return `${dir}/back`;
}

/** The manifest with the files that were put back, which then has replaced the one on disk. */
export function takeReturned(
  place: { readonly fs: FileSystem; readonly dir: string; readonly logger: Logger },
  manifest: Manifest,
): Manifest {
  const { fs, dir, logger } = place;
  const folder = returnFolder(dir);
  if (!fs.exists(folder)) return manifest;
  const returned: SegmentEntry[] = [];
  for (const name of fs.list(folder)) {
    const entry = entryOf(fs, folder, name);
    const isKnown = manifest.segments.some(({ seq }) => seq === entry?.seq);
    if (entry === undefined || isKnown) continue;
    fs.rename(`${folder}/${name}`, `${dir}/${name}`);
    returned.push(entry);
    logger.warn('TDB', `${dir}/${name} was restored: ${entry.info.rows} rows`);
  }
  const segments = [...manifest.segments, ...returned].sort(byAge);
  const nextSeq = Math.max(manifest.nextSeq, ...returned.map(({ seq }) => seq + 1));
  const next = { ...manifest, segments, nextSeq };
  fs.syncFolder(dir);
  prepareManifest(fs, dir, next);
  replaceManifest(fs, dir);
  fs.syncFolder(dir);
  fs.removeFolder(folder);
  fs.syncFolder(dir);
  return next;
}

/** Undefined: not a whole segment file. */
function entryOf(fs: FileSystem, folder: string, name: string): SegmentEntry | undefined {
  const numbers = NAME.exec(name);
  if (numbers === null) return undefined;
  try {
    const reader = SegmentReader.open(fs, `${folder}/${name}`);
    reader.close();
    return { partition: Number(numbers[1]), seq: Number(numbers[2]), info: reader.info };
  } catch (error) {
    if (error instanceof CorruptionError) return undefined;
    throw error;
  }
}

/** Within a partition commits ascend, and compaction joins neighbours. */
function byAge(a: SegmentEntry, b: SegmentEntry): number {
  return a.partition - b.partition || a.info.maxVersion - b.info.maxVersion;
}
