/**
 * Verifies a store's files without opening the store or changing them: the manifest, each segment's
 * footer and index, and every block's checksum. docs/operate/recovery.md explains the findings.
 */
import {
  CorruptionError,
  isMissingFile,
  isSystemError,
  systemCodeOf,
  type FileSystem,
} from '@tdnode/common';
import { readManifest } from '../manifest/manifest-file.ts';
import { segmentName, type Hole, type Manifest, type SegmentEntry } from '../manifest/manifest.ts';
import { SegmentReader } from '../segment/segment-reader.ts';
import { findCorruptParts, type CorruptPart } from '../segment/verify.ts';

/** A corrupt location in a file, and the rows that it makes unreadable. */
export interface StoreDamage {
  readonly file: string;
  /** Bytes from the start of the file. */
  readonly offset: number;
  readonly what: string;
  /**
   * Undefined if unknown: the damage is in the manifest, or in a file that no readable manifest
   * describes.
   */
  readonly affected: AffectedRows | undefined;
}

/** An upper bound of the rows lost to one corruption. Ranges are inclusive. */
export interface AffectedRows {
  readonly tidFirst: number;
  readonly tidLast: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  /** Undefined if unknown. */
  readonly rows: number | undefined;
}

/** The findings for one file. */
export interface StoreFileCheck {
  readonly file: string;
  readonly bytes: number;
  readonly damage: readonly StoreDamage[];
}

/** The result of `checkStore`. */
export interface StoreCheck {
  /** The manifest first (when there is one), then segments in its order. */
  readonly files: readonly StoreFileCheck[];
  /**
   * The version up to which all writes are in segments. Undefined if the manifest is unreadable.
   */
  readonly flushedVersion: number | undefined;
}

/** Verifies the manifest and all segments in `dir`. Calls `onFile` before reading each file. */
export function checkStore(
  fs: FileSystem,
  dir: string,
  onFile: (file: string) => void = () => {},
): StoreCheck {
  const path = `${dir}/manifest`;
  const exists = fs.exists(path);
  onFile(path);
  let manifest: Manifest;
  try {
    manifest = readManifest(fs, dir);
  } catch (error) {
    const damage = damageOf(error, path);
    return {
      files: [
        { file: path, bytes: fileBytes(fs, path), damage: [damage] },
        ...checkWithoutManifest(fs, dir, onFile),
      ],
      flushedVersion: undefined,
    };
  }
  const files: StoreFileCheck[] = exists
    ? [{ file: path, bytes: fileBytes(fs, path), damage: [] }]
    : [];
  for (const entry of manifest.segments) {
    const file = `${dir}/${segmentName(entry.partition, entry.seq)}`;
    onFile(file);
    files.push({ file, bytes: fileBytes(fs, file), damage: segmentDamage(fs, file, entry) });
  }
  for (const hole of manifest.holes ?? []) {
    const damage = damageOfHole(dir, hole);
    if (!hole.isAccepted) files.push({ file: damage.file, bytes: 0, damage: [damage] });
  }
  return { files, flushedVersion: manifest.flushedVersion };
}

/**
 * Describes a hole (a range of rows lost earlier, and not yet restored from another replica) as
 * damage to the segment that held its rows.
 */
export function damageOfHole(dir: string, hole: Hole): StoreDamage {
  const { partition, seq, tidFirst, tidLast, from, to } = hole;
  return {
    file: `${dir}/${segmentName(partition, seq)}`,
    offset: 0,
    what: 'rows of this corrupt segment have not been restored',
    affected: { tidFirst, tidLast, tsFirst: from, tsLast: to, rows: undefined },
  };
}

/** Checks all segments in a folder whose manifest is unreadable. */
function checkWithoutManifest(
  fs: FileSystem,
  dir: string,
  onFile: (file: string) => void,
): StoreFileCheck[] {
  const names = fs.list(dir).filter((name) => name.endsWith('.seg'));
  return names.map((name) => {
    const file = `${dir}/${name}`;
    onFile(file);
    return { file, bytes: fileBytes(fs, file), damage: segmentDamage(fs, file) };
  });
}

/** Returns all damage in one segment file. `entry` is its manifest entry, if known. */
export function segmentDamage(fs: FileSystem, file: string, entry?: SegmentEntry): StoreDamage[] {
  let reader: SegmentReader;
  try {
    reader = SegmentReader.open(fs, file);
  } catch (error) {
    return [damageOf(error, file, entry === undefined ? undefined : rowsOfEntry(entry))];
  }
  try {
    if (entry !== undefined && !isSameInfo(entry, reader)) {
      return [
        {
          file,
          offset: 0,
          what: 'not the segment that the manifest names',
          affected: rowsOfEntry(entry),
        },
      ];
    }
    return corruptParts(reader).map(({ error, lost }) => damageOf(error, file, lost));
  } finally {
    reader.close();
  }
}

/** The index pages and blocks of an open segment that cannot be read. */
export function corruptParts(reader: SegmentReader): CorruptPart[] {
  const steps = findCorruptParts(
    reader,
    (error) => error instanceof CorruptionError || isSystemError(error),
  );
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
  }
}

/** The rows that are lost if the whole segment is, according to its manifest entry. */
export function rowsOfEntry({ info }: SegmentEntry): AffectedRows {
  const { tidFirst, tidLast, tsFirst, tsLast, rows } = info;
  return { tidFirst, tidLast, tsFirst, tsLast, rows };
}

/** Converts a corruption or I/O error to a finding. Rethrows any other error. */
export function damageOf(error: unknown, file: string, affected?: AffectedRows): StoreDamage {
  if (error instanceof CorruptionError)
    return { file, offset: error.offset, what: error.what, affected };
  if (!isSystemError(error)) throw error;
  const what = isMissingFile(error)
    ? 'the file is missing'
    : `the disk cannot read it: ${systemCodeOf(error)}`;
  return { file, offset: 0, what, affected };
}

function isSameInfo({ info }: SegmentEntry, reader: SegmentReader): boolean {
  const { sizeBytes, blocks, rows } = reader.info;
  return info.sizeBytes === sizeBytes && info.blocks === blocks && info.rows === rows;
}

/** The size of a file, or 0 if it does not exist. */
export function fileBytes(fs: FileSystem, path: string): number {
  if (!fs.exists(path)) return 0;
  using handle = fs.open(path, 'read');
  return handle.size();
}

/**
 * Reads the flushed version and the end of the tid range from the manifest. Throws CorruptionError.
 */
export function storeSummary(
  fs: FileSystem,
  dir: string,
): { readonly flushedVersion: number; readonly tidEnd: number } {
  const { flushedVersion, segments } = readManifest(fs, dir);
  const tidEnd = Math.max(1, ...segments.map(({ info }) => info.tidLast + 1));
  return { flushedVersion, tidEnd };
}
