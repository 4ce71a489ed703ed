/**
 * Repairs a corrupt log so that it opens. See docs/operate/recovery.md. Removed data is kept next
 * to the log as `.damaged-<n>` files.
 *
 * - If the damage is above the flushed version, the records before it stay and the rest is set
 *   aside. A record may depend on its predecessor, so nothing after a gap can be applied.
 * - If it is in flushed records, the contiguous records after `flushedVersion` become the new log.
 *
 * Invariant: at every moment, all bytes of the log exist in some file of the folder.
 */
import { copyAside, setAside, type FileSystem } from '@tdnode/common';
import { SEGMENT_HEADER_BYTES, segmentName, writeSegmentHeader } from './format.ts';
import { checkLog, type LogDamage } from './check.ts';
import { listSegments, type SegmentInfo } from './recover.ts';
import { findRecords, readSegment, scanSegment } from './segment-reader.ts';

/** What a repair did. */
export interface LogRepair {
  /** The files in which removed data was saved. */
  readonly aside: readonly string[];
  /** The inclusive range of lost versions, if any. */
  readonly lost: { readonly firstVersion: number; readonly lastVersion: number } | undefined;
}

/**
 * Repairs corruption, and leaves a torn tail (an incomplete write that was never known to be
 * synced) to the next `Log.open`. Returns undefined if there is nothing to repair. `beforeCut` is
 * called before a change that may remove unflushed records.
 */
export function repairLog(
  fs: FileSystem,
  folder: string,
  flushedVersion: number,
  beforeCut?: () => void,
): LogRepair | undefined {
  const { damage } = checkLog(fs, folder, flushedVersion);
  if (damage === undefined || damage.isTorn) return undefined;
  const isDamageUnflushed = damage.firstVersion > flushedVersion;
  if (!isDamageUnflushed || damage.offset === 0)
    return rewrite(fs, folder, { damage, flushedVersion }, beforeCut);
  beforeCut?.();
  return cut(fs, folder, damage);
}

/**
 * Like `repairLog`, but only if every known version above `flushedVersion` is intact, because the
 * damage is in flushed records or a header. Otherwise it changes nothing and returns undefined.
 * It still removes a torn tail.
 */
export function repairLogWithoutLoss(
  fs: FileSystem,
  folder: string,
  flushedVersion: number,
  beforeCut?: () => void,
): LogRepair | undefined {
  const { damage } = checkLog(fs, folder, flushedVersion);
  if (damage === undefined || damage.isTorn) return undefined;
  const segments = listSegments(fs, folder);
  const { next } = intactRecords(fs, segments, flushedVersion + 1);
  const isAfterAll = (segment: SegmentInfo): boolean =>
    next >= segment.firstVersion &&
    next > scanSegment(readSegment(fs, segment.path), segment.firstVersion).knownSynced;
  const isIntact =
    (damage.firstVersion <= flushedVersion || damage.offset === 0) &&
    next > Math.max(damage.firstVersion, damage.lastVersion) &&
    segments.every(isAfterAll);
  return isIntact ? rewrite(fs, folder, { damage, flushedVersion }, beforeCut) : undefined;
}

/** Sets aside everything from the damage on. */
function cut(fs: FileSystem, folder: string, damage: LogDamage): LogRepair {
  const segments = listSegments(fs, folder);
  const bad = segments.findIndex(({ path }) => path === damage.file);
  const aside = [copyAside(fs, damage.file, damage.offset)];
  fs.syncFolder(folder);
  const handle = fs.open(damage.file, 'write');
  try {
    handle.truncate(damage.offset);
    handle.sync();
  } finally {
    handle.close();
  }
  for (const { path } of segments.slice(bad + 1)) aside.push(setAside(fs, path));
  fs.syncFolder(folder);
  const lastVersion = Math.max(damage.firstVersion, damage.lastVersion);
  return { aside, lost: { firstVersion: damage.firstVersion, lastVersion } };
}

/**
 * Copies the intact unflushed records into a new segment and sets the old segments aside. Segments
 * before the damage stay if the damage is above the flushed version.
 */
function rewrite(
  fs: FileSystem,
  folder: string,
  { damage, flushedVersion }: { readonly damage: LogDamage; readonly flushedVersion: number },
  beforeCut: (() => void) | undefined,
): LogRepair {
  const segments = listSegments(fs, folder);
  const bad = segments.findIndex(({ path }) => path === damage.file);
  const isDamageUnflushed = damage.firstVersion > flushedVersion;
  const firstVersion = isDamageUnflushed ? damage.firstVersion : flushedVersion + 1;
  const replaced = segments.slice(isDamageUnflushed ? bad : 0);
  const { parts, next, time } = intactRecords(fs, replaced, firstVersion);
  // The first damaged version counts as lost only if it must have existed. A misplaced segment that
  // starts before that version, and so repeats earlier ones, is no evidence that it did.
  const mustHaveExisted = isDamageUnflushed && segments[bad]!.firstVersion >= damage.firstVersion;
  const lastVersion = Math.max(damage.lastVersion, mustHaveExisted ? damage.firstVersion : 0);
  const lost = next > lastVersion ? undefined : { firstVersion: next, lastVersion };
  if (lost !== undefined || endsInDamage(fs, segments.at(-1)!)) beforeCut?.();
  const path = `${folder}/${segmentName(firstVersion)}`;
  writeNew(fs, `${path}.new`, [writeSegmentHeader(firstVersion, firstVersion - 1, time), ...parts]);
  const aside = replaced.filter((old) => old.path === path).map((old) => copyAside(fs, old.path));
  fs.syncFolder(folder);
  fs.rename(`${path}.new`, path);
  fs.syncFolder(folder);
  for (const old of replaced) if (old.path !== path) aside.push(setAside(fs, old.path));
  fs.syncFolder(folder);
  return { aside, lost };
}

/** Whether bytes follow the last intact record of a segment. */
function endsInDamage(fs: FileSystem, { path }: SegmentInfo): boolean {
  const bytes = readSegment(fs, path);
  let intactBytes = SEGMENT_HEADER_BYTES;
  for (const { end } of findRecords(bytes, SEGMENT_HEADER_BYTES, 1)) intactBytes = end;
  return intactBytes < bytes.length;
}

/**
 * Collects the contiguous intact records from `firstVersion` on from any of the segments, and the
 * segments' latest write time.
 */
function intactRecords(
  fs: FileSystem,
  segments: readonly SegmentInfo[],
  firstVersion: number,
): { readonly parts: readonly Uint8Array[]; readonly next: number; readonly time: number } {
  const parts: Uint8Array[] = [];
  let next = firstVersion;
  let time = 0;
  for (const { path } of segments) {
    const bytes = readSegment(fs, path);
    for (const { at, end, header } of findRecords(bytes, SEGMENT_HEADER_BYTES, 1)) {
      time = Math.max(time, header.time);
      if (header.version !== next) continue;
      parts.push(bytes.subarray(at, end));
      next++;
    }
  }
  return { parts, next, time };
}

/** Creates an empty log that continues after `flushedVersion`, in a folder that has none. */
export function createEmptyLog(fs: FileSystem, folder: string, flushedVersion: number): void {
  const path = `${folder}/${segmentName(flushedVersion + 1)}`;
  writeNew(fs, path, [writeSegmentHeader(flushedVersion + 1, flushedVersion)]);
  fs.syncFolder(folder);
}

function writeNew(fs: FileSystem, path: string, parts: readonly Uint8Array[]): void {
  using handle = fs.open(path, 'create');
  handle.writev(parts, 0);
  handle.sync();
}
