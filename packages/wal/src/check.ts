/** Read-only inspection of a WAL. See docs/operate/recovery.md. */
import type { FileSystem } from '@tdnode/common';
import { SEGMENT_HEADER_BYTES } from './format.ts';
import { listSegments, scanOne, type SegmentInfo } from './recover.ts';
import { findRecords, readSegment, scanSegment, visitSegment } from './segment-reader.ts';
import type { LogRecord } from './format.ts';

/** The first damage in a log. */
export interface LogDamage {
  readonly file: string;
  /** The byte offset in the file. */
  readonly offset: number;
  readonly what: string;
  /**
   * Whether the damage is a torn tail: an incomplete write above every version known to be synced.
   * Opening the log saves such a tail to a separate file and truncates it.
   */
  readonly isTorn: boolean;
  /**
   * The bytes from the damage to the end of its file, which opening or repairing the log removes.
   */
  readonly tailBytes: number;
  /** The first version that is not intact. */
  readonly firstVersion: number;
  /** The highest version found after the damage, or `firstVersion - 1` if there is none. */
  readonly lastVersion: number;
}

/** The result for one segment file. */
export interface LogFileCheck {
  readonly file: string;
  readonly bytes: number;
  readonly firstVersion: number;
  /**
   * The last intact version before any damage. Undefined if the segment is fully flushed, follows
   * the damage or has a bad header.
   */
  readonly lastVersion: number | undefined;
}

/** What `checkLog` found. */
export interface LogCheck {
  readonly files: readonly LogFileCheck[];
  readonly damage: LogDamage | undefined;
}

/**
 * Reports what opening the log would do, without modifying it. It applies the rules of
 * `recover.ts`, but records the damage instead of truncating or throwing. Segments that end at or
 * before `flushedVersion` are not read, except the last segment.
 */
export function checkLog(fs: FileSystem, folder: string, flushedVersion: number): LogCheck {
  const segments = listSegments(fs, folder);
  const files: LogFileCheck[] = [];
  let at = firstNeeded(segments, flushedVersion);
  for (const segment of segments.slice(0, at)) {
    files.push({
      file: segment.path,
      bytes: bytesOf(fs, segment),
      firstVersion: segment.firstVersion,
      lastVersion: undefined,
    });
  }
  const first = segments[at];
  if (first === undefined) return { files, damage: undefined };
  const isGap = first.firstVersion > flushedVersion + 1;
  let lastVersion = isGap ? flushedVersion : first.firstVersion - 1;
  let knownSynced = isGap ? Infinity : 0;
  for (; at < segments.length; at++) {
    const segment = segments[at]!;
    const bytes = readSegment(fs, segment.path);
    const scan = scanOne(fs, segment, lastVersion);
    knownSynced = Math.max(knownSynced, scan.knownSynced);
    lastVersion = scan.lastVersion;
    const { firstVersion, path } = segment;
    if (scan.bad === undefined) {
      files.push({ file: path, bytes: bytes.length, firstVersion, lastVersion });
      continue;
    }
    const expected =
      isGap || scan.goodBytes === 0
        ? previousVersion(files, flushedVersion, firstVersion, isGap) + 1
        : lastVersion + 1;
    files.push({
      file: path,
      bytes: bytes.length,
      firstVersion,
      lastVersion: scan.goodBytes === 0 ? undefined : lastVersion,
    });
    const rest = scanAfterDamage(fs, segments.slice(at), scan.goodBytes);
    for (const later of segments.slice(at + 1)) {
      files.push({
        file: later.path,
        bytes: bytesOf(fs, later),
        firstVersion: later.firstVersion,
        lastVersion: undefined,
      });
    }
    const damage = {
      file: path,
      offset: scan.goodBytes,
      what: scan.bad,
      isTorn: expected > Math.max(knownSynced, rest.knownSynced),
      tailBytes: bytes.length - scan.goodBytes,
      firstVersion: expected,
      lastVersion: Math.max(rest.lastVersion, expected - 1),
    };
    return { files, damage };
  }
  return { files, damage: undefined };
}

/** The version that precedes a segment with no intact content. */
function previousVersion(
  files: readonly LogFileCheck[],
  flushedVersion: number,
  firstVersion: number,
  isGap: boolean,
): number {
  return files.at(-1)?.lastVersion ?? (isGap ? flushedVersion : firstVersion - 1);
}

function firstNeeded(segments: readonly SegmentInfo[], flushedVersion: number): number {
  let at = 0;
  while (at + 1 < segments.length && segments[at + 1]!.firstVersion <= flushedVersion + 1) at++;
  return at;
}

/**
 * Scans the intact records after the damage for their highest version. Also returns the highest
 * version that the later segments record as synced.
 */
function scanAfterDamage(
  fs: FileSystem,
  rest: readonly SegmentInfo[],
  goodBytes: number,
): { readonly lastVersion: number; readonly knownSynced: number } {
  let lastVersion = 0;
  let knownSynced = 0;
  rest.forEach((segment, i) => {
    const bytes = readSegment(fs, segment.path);
    if (i > 0)
      knownSynced = Math.max(knownSynced, scanSegment(bytes, segment.firstVersion).knownSynced);
    const from = i === 0 && goodBytes > 0 ? goodBytes : SEGMENT_HEADER_BYTES;
    for (const { header } of findRecords(bytes, from, segment.firstVersion)) {
      lastVersion = Math.max(lastVersion, header.version);
    }
  });
  return { lastVersion, knownSynced };
}

function bytesOf(fs: FileSystem, segment: SegmentInfo): number {
  using handle = fs.open(segment.path, 'read');
  return handle.size();
}

/** The log's first version according to its file names, or undefined if there is no log. */
export function firstLogVersion(fs: FileSystem, folder: string): number | undefined {
  return listSegments(fs, folder)[0]?.firstVersion;
}

/** Visits the records in order, up to the first damage, without modifying the log. */
export function visitIntactRecords(
  fs: FileSystem,
  folder: string,
  visit: (record: LogRecord) => void,
): void {
  const segments = listSegments(fs, folder);
  let lastVersion = (segments[0]?.firstVersion ?? 1) - 1;
  for (const segment of segments) {
    const scan = scanOne(fs, segment, lastVersion);
    if (scan.goodBytes > 0)
      visitSegment(readSegment(fs, segment.path).subarray(0, scan.goodBytes), 0, visit);
    if (scan.bad !== undefined) return;
    lastVersion = scan.lastVersion;
  }
}
