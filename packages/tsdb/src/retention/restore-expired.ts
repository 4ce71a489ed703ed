/**
 * Restores expired files. If an operator renames `removed/` to `back/`, the store adopts its
 * segments when it next opens (docs/operate/recovery.md). It also adopts segments of a former
 * replica that are put there.
 *
 * `back/` is removed last. If it exists after a crash, files that the manifest does not list are
 * moved back into it.
 */
import { CorruptionError, type FileSystem, type Logger } from '@tdnode/common';
import { prepareManifest, replaceManifest } from '../manifest/manifest-file.ts';
import { segmentName, type Manifest, type SegmentEntry } from '../manifest/manifest.ts';
import { SegmentReader } from '../segment/segment-reader.ts';

const NAME = /^(-?\d+)-(\d+)\.seg$/;

/** The folder of the files to restore. */
export function restoreFolder(dir: string): string {
  return `${dir}/back`;
}

/**
 * Moves the files in `back/` into the store, installs a manifest that lists them, and returns it.
 */
export function restoreExpiredFiles(
  place: { readonly fs: FileSystem; readonly dir: string; readonly logger: Logger },
  manifest: Manifest,
): Manifest {
  const { fs, dir, logger } = place;
  const folder = restoreFolder(dir);
  if (!fs.exists(folder)) return manifest;
  const found = fs.list(folder).flatMap((name) => {
    const entry = entryOf(fs, folder, name);
    return entry === undefined ? [] : [{ name, entry }];
  });
  const segments = [...manifest.segments];
  let nextSeq = Math.max(manifest.nextSeq, ...found.map(({ entry }) => entry.seq + 1));
  for (const { name, entry } of found) {
    const namesake = segments.find(({ seq }) => seq === entry.seq);
    if (namesake !== undefined && isSameFile(namesake, entry)) continue;
    // Each replica numbers its own files, so the number of another's file may be in use.
    const seq = namesake === undefined ? entry.seq : nextSeq++;
    const path = `${dir}/${segmentName(entry.partition, seq)}`;
    fs.rename(`${folder}/${name}`, path);
    segments.push({ ...entry, seq });
    logger.warn('TDB', `${path} was restored: ${entry.info.rows} rows`);
  }
  segments.sort(byAge);
  const next = { ...manifest, segments, nextSeq };
  fs.syncFolder(dir);
  prepareManifest(fs, dir, next);
  replaceManifest(fs, dir);
  fs.syncFolder(dir);
  fs.removeFolder(folder);
  fs.syncFolder(dir);
  return next;
}

function isSameFile(a: SegmentEntry, b: SegmentEntry): boolean {
  return byAge(a, b) === 0 && a.info.rows === b.info.rows && a.info.sizeBytes === b.info.sizeBytes;
}

/** Returns undefined if the file is not a complete segment. */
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

/**
 * `maxVersion` gives the age order in a partition, because flushes ascend and compaction merges
 * only adjacent files.
 */
function byAge(a: SegmentEntry, b: SegmentEntry): number {
  return a.partition - b.partition || a.info.maxVersion - b.info.maxVersion;
}
