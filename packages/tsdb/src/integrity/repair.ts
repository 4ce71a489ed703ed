/**
 * Repairs a damaged store so that it opens and reads (docs/operate/recovery.md). Each damaged file
 * is kept as a copy with the suffix `.damaged-<n>`.
 *
 *   bad block or index page       the segment is rewritten without it
 *   damaged footer or header      the same, if the index still matches its checksum
 *   damaged root, missing file    the segment is removed from the manifest
 *   damaged or missing manifest   it is rebuilt from the segments' footers
 *
 * A rebuilt manifest orders a partition's segments by `maxVersion`. That is their age order,
 * because flushes ascend and compaction merges only adjacent files. A compaction's input that
 * survives beside its output changes no query result, because the duplicates are resolved by
 * timestamp. `flushedVersion` becomes the version before the WAL's first; replaying versions that
 * are already in segments changes no result either. Earlier deletes are recovered from the vnode's
 * metadata if it still has them (deletes.ts).
 */
import { CorruptionError, copyAside, setAside, type FileSystem } from '@tdnode/common';
import { holesOf, regionOf, regionsOf, type Region } from '../heal/holes.ts';
import { statedSegmentCount } from '../manifest/format.ts';
import { prepareManifest, readManifest, replaceManifest } from '../manifest/manifest-file.ts';
import {
  EMPTY_MANIFEST,
  segmentName,
  type Hole,
  type Manifest,
  type SegmentEntry,
} from '../manifest/manifest.ts';
import { columnKinds } from '../segment/layouts.ts';
import { SegmentReader } from '../segment/segment-reader.ts';
import { SegmentWriter } from '../segment/segment-writer.ts';
import type { SegmentInfo } from '../segment/segment-types.ts';
import { allRuns, rowSourceOf } from '../segment/table-runs.ts';
import { withoutBadPages } from '../segment/verify.ts';
import { filesToRenumber, renumbered, tombstonesOf, type KnownDelete } from './deletes.ts';
import {
  corruptParts,
  damageOf,
  damageOfHole,
  fileBytes,
  rowsOfEntry,
  segmentDamage,
  type StoreDamage,
} from './check.ts';

/** The result of a repair. */
export interface StoreRepair {
  /** The paths under which damaged files were kept. */
  readonly aside: readonly string[];
  /** The lost rows, by corrupt location. */
  readonly lost: readonly StoreDamage[];
  readonly isManifestNew: boolean;
}

/** The result of rewriting one segment. */
interface RepairedSegment {
  /** Undefined if nothing could be salvaged. */
  readonly entry: SegmentEntry | undefined;
  readonly lost: readonly StoreDamage[];
  /** Where the lost rows were. Default: anywhere in the file. */
  readonly regions?: readonly Region[];
}

/** Facts about the vnode that a repair needs and the store does not have. */
export interface RepairContext {
  /** The first version in the vnode's WAL. */
  readonly logFirstVersion: number | undefined;
  readonly deletes: () => readonly KnownDelete[];
  /**
   * Whether the vgroup has other replicas. If so, the ranges of lost rows are recorded in the
   * manifest as holes, for those replicas to fill.
   */
  readonly hasPeers?: boolean;
  /**
   * Whether holes may be dropped if no replica can fill them. Pass false if no operator has seen
   * the report of the loss. Default: true.
   */
  readonly acceptsLoss?: boolean;
}

/** Repairs the store in `dir`. Returns undefined if it needs no repair. */
export function repairStore(
  fs: FileSystem,
  dir: string,
  known: RepairContext,
): StoreRepair | undefined {
  const path = `${dir}/manifest`;
  const before = manifestOf(fs, dir, known);
  const isManifestNew = before.isNew;
  const repaired = repairSegments(fs, dir, before.manifest);
  const { aside, lost } = repaired;
  const { holes: earlier = [] } = before.manifest;
  const open = earlier.filter(({ isAccepted }) => !isAccepted);
  lost.push(...open.map((hole) => damageOfHole(dir, hole)));
  if (!isManifestNew && lost.length === 0 && repaired.obsolete.length === 0) return undefined;
  const isAccepted = known.acceptsLoss ?? true;
  const all = [...earlier, ...repaired.holes].map((hole) => ({ ...hole, isAccepted }));
  const holes = known.hasPeers === true ? all : [];
  for (const file of before.unreadable) {
    aside.push(setAside(fs, file));
    lost.push({
      file,
      offset: 0,
      what: 'not a whole segment file, perhaps one that was being written',
      affected: undefined,
    });
  }
  if (isManifestNew && fs.exists(path)) aside.unshift(copyAside(fs, path));
  fs.syncFolder(dir);
  prepareManifest(fs, dir, { ...repaired.manifest, holes });
  replaceManifest(fs, dir);
  fs.syncFolder(dir);
  for (const file of repaired.obsolete) fs.unlink(file);
  fs.syncFolder(dir);
  return { aside, lost, isManifestNew };
}

/**
 * Whether a rebuilt manifest would list the same segments as the corrupt one: the folder has as
 * many segments as the manifest states, and all can be opened.
 */
export function isManifestRebuildable(fs: FileSystem, dir: string): boolean {
  if (!fs.exists(`${dir}/manifest`)) return false;
  const names = fs.list(dir).filter((name) => name.endsWith('.seg'));
  return (
    statedSegmentCount(fs.readFile(`${dir}/manifest`)) === names.length &&
    names.every((name) => infoOf(fs, `${dir}/${name}`) !== undefined)
  );
}

/** Rewrites the damaged segments with their readable rows, and returns the updated manifest. */
function repairSegments(
  fs: FileSystem,
  dir: string,
  manifest: Manifest,
): {
  readonly manifest: Manifest;
  readonly aside: string[];
  readonly lost: StoreDamage[];
  readonly holes: readonly Hole[];
  readonly obsolete: readonly string[];
} {
  const { segments, tombstones } = manifest;
  const fileOf = ({ partition, seq }: SegmentEntry): string =>
    `${dir}/${segmentName(partition, seq)}`;
  const damaged = new Set(
    segments.filter((entry) => segmentDamage(fs, fileOf(entry), entry).length > 0),
  );
  const aside: string[] = [];
  const lost: StoreDamage[] = [];
  const holes: Hole[] = [];
  const obsolete: string[] = [];
  const after = new Map<SegmentEntry, SegmentEntry | undefined>();
  const numbers = new Map<SegmentEntry, number>();
  let { nextSeq } = manifest;
  for (const entry of filesToRenumber(damaged, segments, tombstones)) {
    const seq = nextSeq++;
    const repaired = rewrite(fs, { dir, entry, seq });
    after.set(entry, repaired.entry);
    numbers.set(entry, seq);
    lost.push(...repaired.lost);
    const { regions = [regionOf(entry)] } = repaired;
    holes.push(...holesOf(entry, regions, { ...manifest, isAccepted: true }));
    const file = fileOf(entry);
    if (!fs.exists(file)) continue;
    if (damaged.has(entry)) aside.push(copyAside(fs, file));
    obsolete.push(file);
  }
  const kept = segments.flatMap((entry) => {
    const one = after.has(entry) ? after.get(entry) : entry;
    return one === undefined ? [] : [one];
  });
  const moved = { nextSeq, segments: kept, tombstones: renumbered(tombstones, numbers, nextSeq) };
  return { manifest: { ...manifest, ...moved }, aside, lost, holes, obsolete };
}

/** Reads the manifest, or rebuilds it from the segments' footers. */
function manifestOf(
  fs: FileSystem,
  dir: string,
  { logFirstVersion, deletes }: RepairContext,
): {
  readonly manifest: Manifest;
  readonly isNew: boolean;
  readonly unreadable: readonly string[];
} {
  const names = fs.list(dir).filter((name) => name.endsWith('.seg'));
  const isMissing = !fs.exists(`${dir}/manifest`);
  if (
    isMissing &&
    (logFirstVersion === 1 || (names.length === 0 && logFirstVersion === undefined))
  ) {
    return { manifest: EMPTY_MANIFEST, isNew: false, unreadable: [] };
  }
  try {
    if (!isMissing) return { manifest: readManifest(fs, dir), isNew: false, unreadable: [] };
  } catch (error) {
    damageOf(error, dir);
  }
  const segments: SegmentEntry[] = [];
  const unreadable: string[] = [];
  let nextSeq = 1;
  for (const name of names) {
    const [, partition = 0, seq = 0] = (/^(-?\d+)-(\d+)\.seg$/.exec(name) ?? []).map(Number);
    nextSeq = Math.max(nextSeq, seq + 1);
    const info = infoOf(fs, `${dir}/${name}`);
    if (info === undefined) unreadable.push(`${dir}/${name}`);
    else segments.push({ partition, seq, info });
  }
  segments.sort(byAge);
  const highest = Math.max(0, ...segments.map(({ info }) => info.maxVersion));
  const flushedVersion = logFirstVersion === undefined ? highest : logFirstVersion - 1;
  const tombstones = tombstonesOf(deletes(), { flushedVersion, nextSeq, segments });
  return {
    manifest: { flushedVersion, nextSeq, segments, droppedTids: [], tombstones, time: undefined },
    isNew: true,
    unreadable,
  };
}

function byAge(a: SegmentEntry, b: SegmentEntry): number {
  return a.partition - b.partition || a.info.maxVersion - b.info.maxVersion || a.seq - b.seq;
}

function infoOf(fs: FileSystem, path: string): SegmentInfo | undefined {
  const reader = openLeniently(fs, path);
  if (reader instanceof SegmentReader) {
    reader.close();
    return { ...reader.info, sizeBytes: fileBytes(fs, path) };
  }
  return undefined;
}

/** Copies the readable blocks into a new segment. */
function rewrite(
  fs: FileSystem,
  { dir, entry, seq }: { readonly dir: string; readonly entry: SegmentEntry; readonly seq: number },
): RepairedSegment {
  const { partition } = entry;
  const file = `${dir}/${segmentName(partition, entry.seq)}`;
  const reader = openLeniently(fs, file);
  if (!(reader instanceof SegmentReader))
    return { entry: undefined, lost: [{ ...reader, affected: rowsOfEntry(entry) }] };
  try {
    if (reader.info.blocks !== entry.info.blocks) {
      const what = 'not the segment that the manifest names';
      return { entry: undefined, lost: [{ file, offset: 0, what, affected: rowsOfEntry(entry) }] };
    }
    const bad = corruptParts(reader);
    const lost = bad.map((place) => damageOf(place.error, file, place.lost));
    const regions = regionsOf(bad);
    const skipped = new Set(
      bad.flatMap(({ page, block }) =>
        block === undefined ? [] : [reader.page(page).block(block).offset],
      ),
    );
    let writer: SegmentWriter | undefined;
    for (const { tid, block, begin, rows } of allRuns(withoutBadPages(reader, bad))) {
      if (skipped.has(block.offset) && block.size > 0) continue;
      // The file keeps its format, which suits the types of its columns.
      const options = { comp: 2, format: reader.format } as const;
      writer ??= new SegmentWriter(fs, `${dir}/${segmentName(partition, seq)}`, options);
      if (!block.isShared) writer.addCopy(block.raw());
      else writer.addRows(tid, rowSourceOf(block, columnKinds(block.layout)), begin, begin + rows);
    }
    const info = writer?.finish({ maxVersion: entry.info.maxVersion });
    return { entry: info && { partition, seq, info }, lost, regions };
  } finally {
    reader.close();
  }
}

/**
 * Opens a segment even if its footer's checksum is wrong, provided that the index's checksum is
 * right.
 */
function openLeniently(fs: FileSystem, file: string): SegmentReader | StoreDamage {
  try {
    return SegmentReader.open(fs, file, 'index');
  } catch (error) {
    if (error instanceof RangeError)
      return damageOf(new CorruptionError(file, 0, 'index is not what the footer says'), file);
    return damageOf(error, file);
  }
}
