import {
  CorruptionError,
  freeBuffers,
  type FileHandle,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import { segmentVersion } from './format.ts';
import { SegmentIndex } from './segment-index.ts';
import { readSegment, scanSegment, type SegmentScan } from './segment-reader.ts';
import { UnsyncedSegments } from './unsynced-segments.ts';

/** A segment file that is part of the log. */
export interface SegmentInfo {
  readonly firstVersion: number;
  readonly path: string;
}

/** A segment with the index of its records. */
export interface IndexedSegment extends SegmentInfo {
  readonly index: SegmentIndex;
  /**
   * An upper bound on its write times. If omitted, and always for the last segment, the log's
   * latest write time applies.
   */
  lastTime?: number;
  /** The log's latest write time when the segment was created. Omitted or 0 if unknown. */
  readonly timeBefore?: number;
}

/** The state of a log after recovery. */
export interface Recovered {
  /** In order, ending with the active segment. Empty if there is no log yet. */
  readonly segments: IndexedSegment[];
  /** The last version in the log, or `flushedVersion` if there is no log. */
  readonly lastVersion: number;
  /** The latest write time in the log, or 0 if there is none. */
  readonly lastTime: number;
  /** The size of the last segment. */
  readonly lastBytes: number;
}

/** The options of `recoverLog`. */
export interface RecoveryOptions {
  readonly logger: Logger;
  /** Versions up to this one are flushed, so the log need not contain them. Default: 0. */
  readonly flushedVersion?: number;
  /**
   * Whether opening keeps the segments that end at or before `flushedVersion`, for readers such as
   * an archive that may still need them.
   */
  readonly keepsFlushed?: boolean;
  /**
   * Gets the valid records of each segment in turn, for `verifiedRecordsIn`, which spares a second
   * read of the files. It owns their buffer.
   */
  readonly onRecords?: ((records: Uint8Array<ArrayBuffer>) => void) | undefined;
  /** Called before a torn tail is removed. If it throws, the log stays as it is. */
  readonly beforeCut?: () => void;
}

/**
 * Determines which part of a log is valid when it is opened, and makes that durable. See "Recovery"
 * in docs/internals/formats/wal.md.
 *
 * Every record and segment header stores the highest version known to be synced when it was written
 * (`knownSynced`). If any intact one shows that a bad record's version was synced, that is
 * corruption: it is never skipped, and CorruptionError is thrown. Otherwise the bad record begins a
 * tail torn by a power failure, which is saved next to the segment (`.cut`) and truncated. Segments
 * that end at or before `flushedVersion` are removed unread, except the last segment or if
 * `keepsFlushed` is set.
 */
export function recoverLog(
  fs: FileSystem,
  folder: string,
  { logger, flushedVersion = 0, keepsFlushed = false, onRecords, beforeCut }: RecoveryOptions,
): Recovered {
  const segments = dropFlushed(fs, folder, keepsFlushed ? -1 : flushedVersion);
  const first = segments[0];
  if (first !== undefined && first.firstVersion > flushedVersion + 1) {
    throw new CorruptionError(first.path, 0, `versions from ${flushedVersion + 1} on are missing`);
  }
  let lastVersion = first === undefined ? flushedVersion : first.firstVersion - 1;
  let knownSynced = 0;
  let lastTime = 0;
  let lastBytes = 0;
  const valid: IndexedSegment[] = [];
  const unsynced = new UnsyncedSegments(fs, onRecords);
  for (let i = 0; i < segments.length; i++) {
    const { path } = segments[i]!;
    const bytes = readSegment(fs, path);
    const scan = scanAfter(bytes, segments[i]!, lastVersion);
    knownSynced = Math.max(knownSynced, scan.knownSynced);
    if (scan.goodBytes > 0)
      unsynced.add(
        { path, index: scan.index, bytes: bytes.subarray(0, scan.goodBytes) },
        knownSynced,
      );
    lastVersion = scan.lastVersion;
    lastTime = Math.max(lastTime, scan.lastTime);
    lastBytes = scan.goodBytes;
    valid.push({ ...segments[i]!, index: scan.index, lastTime, timeBefore: scan.timeBefore });
    if (scan.bad === undefined) continue;
    throwIfCorrupt(fs, segments.slice(i), { scan, knownSynced });
    beforeCut?.();
    const isSegmentKept = truncateTornTail(fs, folder, segments.slice(i), scan);
    logger.warn(
      'WAL',
      `${path}: ${scan.bad} at byte ${scan.goodBytes}, truncated after version ${lastVersion}`,
    );
    if (!isSegmentKept) valid.pop();
    if (!isSegmentKept && i > 0) lastBytes = fileBytes(fs, segments[i - 1]!.path);
    break;
  }
  unsynced.rewrite(knownSynced);
  // A killed process may have left the names unsynced too.
  fs.syncFolder(folder);
  return { segments: valid, lastVersion, lastTime, lastBytes };
}

/** The segment files of a folder, in order. */
export function listSegments(fs: FileSystem, folder: string): SegmentInfo[] {
  const segments: SegmentInfo[] = [];
  for (const name of fs.list(folder)) {
    const firstVersion = segmentVersion(name);
    if (firstVersion !== undefined) segments.push({ firstVersion, path: `${folder}/${name}` });
  }
  return segments;
}

/** Removes fully flushed segments, except the last, and returns the rest. */
function dropFlushed(fs: FileSystem, folder: string, flushedVersion: number): SegmentInfo[] {
  const segments = listSegments(fs, folder);
  while (segments.length > 1 && segments[1]!.firstVersion <= flushedVersion + 1) {
    fs.unlink(segments.shift()!.path);
  }
  return segments;
}

/** Reads and scans a segment that must start directly after `lastVersion`. */
export function scanOne(fs: FileSystem, segment: SegmentInfo, lastVersion: number): SegmentScan {
  const bytes = readSegment(fs, segment.path);
  const scan = scanAfter(bytes, segment, lastVersion);
  freeBuffers([bytes]);
  return scan;
}

function scanAfter(bytes: Uint8Array, segment: SegmentInfo, lastVersion: number): SegmentScan {
  const scan = scanSegment(bytes, segment.firstVersion);
  if (segment.firstVersion === lastVersion + 1) return scan;
  const bad = `segment begins with version ${segment.firstVersion} where ${lastVersion + 1} was expected`;
  const index = new SegmentIndex(segment.firstVersion);
  return { ...scan, goodBytes: 0, lastVersion, bad, index };
}

/** Throws CorruptionError if the first bad record, in `rest[0]`, was known to be synced. */
function throwIfCorrupt(
  fs: FileSystem,
  rest: readonly SegmentInfo[],
  found: { readonly scan: SegmentScan; readonly knownSynced: number },
): void {
  let { knownSynced } = found;
  for (const later of rest.slice(1)) {
    const scan = scanSegment(readSegment(fs, later.path), later.firstVersion);
    knownSynced = Math.max(knownSynced, scan.knownSynced);
  }
  const { scan } = found;
  if (scan.lastVersion + 1 > knownSynced) return;
  throw new CorruptionError(
    rest[0]!.path,
    scan.goodBytes,
    `${scan.bad}; version ${scan.lastVersion + 1} was synced (known up to ${knownSynced})`,
  );
}

/** Saves and truncates the torn tail. Returns whether `rest[0]` is still part of the log. */
function truncateTornTail(
  fs: FileSystem,
  folder: string,
  rest: readonly SegmentInfo[],
  scan: SegmentScan,
): boolean {
  for (const later of rest.slice(1).toReversed()) fs.rename(later.path, `${later.path}.cut`);
  const { path } = rest[0]!;
  if (scan.goodBytes === 0) {
    fs.rename(path, `${path}.cut`);
    fs.syncFolder(folder);
    return false;
  }
  const tail = readSegment(fs, path).subarray(scan.goodBytes);
  changeAndSync(fs.open(`${path}.cut`, 'create'), (saved) => saved.write(tail, 0));
  fs.syncFolder(folder);
  changeAndSync(fs.open(path, 'write'), (segment) => segment.truncate(scan.goodBytes));
  return true;
}

/** Calls `change`, and then syncs and closes the file. */
function changeAndSync(handle: FileHandle, change: (handle: FileHandle) => void): void {
  try {
    change(handle);
    handle.sync();
  } finally {
    handle.close();
  }
}

function fileBytes(fs: FileSystem, path: string): number {
  const handle = fs.open(path, 'read');
  const size = handle.size();
  handle.close();
  return size;
}
