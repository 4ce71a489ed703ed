/**
 * Divides the bytes of a segment file by purpose. Garbage is what a compaction would omit: purged
 * tables and columns, and the rows under flushed tombstones. Under a size limit, the values that
 * other files have replaced are garbage too.
 */
import type { Column } from '@tdnode/common';
import type { SegmentEntry, TimeRange } from '../manifest/manifest.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { FlushedTombstones } from '../manifest/tombstones.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import type { BlockShares, FileShares } from './block-shares.ts';
import { walkFile, type FileVisitor, type TableSpan } from './file-usage.ts';
import type { TableOwners } from './table-owners.ts';
import type { TableState, TableStates } from './table-states.ts';

/** Bounds the memory of a measurement. */
const MAX_LISTED_DROPS = 256;

/** Bytes that are taken to be spread evenly over a time range. */
interface TimedBytes extends TimeRange {
  readonly bytes: number;
}

/** Estimates, except that `garbageBytes` is 0 only if no garbage was found. */
export interface FileSpace {
  readonly garbageBytes: number;
  readonly droppedBytes: number;
  readonly movedBytes: number;
  /** The largest drops of tables, as pairs of uid and bytes, and the bytes of the others. */
  readonly listedDrops: readonly (readonly [number, number])[];
  readonly unlistedDropBytes: number;
  /** Whether values of a dropped or purged column were found. */
  readonly hasDroppedColumns: boolean;
  /**
   * The remaining bytes with their time range, by `keep`. The expired part can thus be estimated at
   * any later time without a new measurement.
   */
  readonly served: ReadonlyMap<number, TimedBytes>;
}

/** What decides the purpose of rows. */
export interface SpaceRules {
  readonly states: TableStates;
  readonly tombstones: FlushedTombstones;
  /** Returns undefined for a purged table. */
  readonly columnsOf: (tid: number) => readonly Column[] | undefined;
}

/**
 * An *owner* is a number under which tables are counted together. A live table's owner is its
 * `keep`, and a dropped table's is `dropped` minus its uid. `mixed` tables have bytes of several
 * purposes.
 */
const Owner = { purged: -1, moved: -2, mixed: -3, dropped: -4 } as const;

/** Returns the same number for tables whose bytes can be counted together. */
export function spaceOwnerOf({ states, tombstones, columnsOf }: SpaceRules, tid: number): number {
  if (columnsOf(tid) === undefined) return Owner.purged;
  const { purpose, keptColumns, droppedUid, keepDays } = states.of(tid);
  if (keptColumns.length > 0 || tombstones.has(tid)) return Owner.mixed;
  return purpose === 'live' ? keepDays : Owner[purpose] - droppedUid;
}

/** Whether the tables of an owner may differ in their purposes. */
export function isMixedOwner(owner: number): boolean {
  return owner === Owner.mixed;
}

/** The space of a file in which nothing is known to be dropped or deleted. */
export function servedSpace({ info }: SegmentEntry, keepDays: number): FileSpace {
  const all = { bytes: info.sizeBytes, from: info.tsFirst, to: info.tsLast };
  return {
    garbageBytes: 0,
    droppedBytes: 0,
    movedBytes: 0,
    listedDrops: [],
    unlistedDropBytes: 0,
    hasDroppedColumns: false,
    served: new Map([[keepDays, all]]),
  };
}

/** Returns the part of the served bytes that has expired by now. */
export function expiredBytesOf({ served }: FileSpace, states: TableStates): number {
  let expired = 0;
  for (const [keepDays, { bytes, from, to }] of served) {
    const cutoff = states.keptFrom(keepDays);
    if (cutoff > to) expired += bytes;
    else if (cutoff > from) expired += (bytes * (cutoff - from)) / (to - from);
  }
  return Math.round(expired);
}

/** Adds up the dropped tables of some files. The drops that no file lists share the rest evenly. */
export function dropsOf(spaces: readonly FileSpace[], states: TableStates): Map<number, number> {
  const drops = new Map<number, number>();
  let unlistedBytes = 0;
  for (const { listedDrops, unlistedDropBytes } of spaces) {
    unlistedBytes += unlistedDropBytes;
    for (const [uid, bytes] of listedDrops)
      drops.set(uid, (drops.get(uid) ?? 0) + Math.floor(bytes));
  }
  if (unlistedBytes === 0) return drops;
  const unlisted = [...states.droppedUids].filter((uid) => !drops.has(uid));
  for (const uid of unlisted) drops.set(uid, Math.floor(unlistedBytes / unlisted.length));
  return drops;
}

/** What is known of a file beforehand. */
export interface SpaceAids {
  readonly owners: TableOwners | undefined;
  readonly shares: FileShares | undefined;
}

/** Whether a table's rows are neither purged, dropped nor moved. */
export function isLiveTable({ states, columnsOf }: SpaceRules, tid: number): boolean {
  return columnsOf(tid) !== undefined && states.of(tid).purpose === 'live';
}

/**
 * Measures a file from its index. With `owners`, pages of one purpose are not read, so purged
 * columns may be missed. Without `shares`, a block's bytes are divided by its rows and their times.
 * Throws CorruptionError.
 */
export function* measureSpace(
  file: SegmentFile,
  rules: SpaceRules,
  { owners, shares }: SpaceAids,
): Generator<void, FileSpace> {
  const counter = new SpaceCounter(file.entry, rules, { owners, shares });
  yield* walkFile(file, counter);
  return counter.finish();
}

class SpaceCounter implements FileVisitor {
  readonly #entry: SegmentEntry;
  readonly #rules: SpaceRules;
  readonly #owners: TableOwners | undefined;
  readonly #shares: FileShares | undefined;
  readonly #bytes = { all: 0, garbage: 0, dropped: 0, moved: 0 };
  readonly #drops = new Map<number, number>();
  #hasDroppedColumns = false;
  readonly #served = new Map<number, { bytes: number; from: number; to: number }>();

  constructor(entry: SegmentEntry, rules: SpaceRules, { owners, shares }: SpaceAids) {
    this.#entry = entry;
    this.#rules = rules;
    this.#owners = owners;
    this.#shares = shares;
  }

  addWhole({ tidFirst, tidLast, tsFirst, tsLast }: TableSpan, bytes: number): boolean {
    if ((this.#shares?.size ?? 0) > 0) return false;
    if (this.#owners?.isUniform(tidFirst, tidLast) !== true) return false;
    const owner = this.#owners.ownerOf(tidFirst);
    if (isMixedOwner(owner)) return false;
    this.#bytes.all += bytes;
    if (owner === Owner.purged) this.#bytes.garbage += bytes;
    else this.#addStored(this.#rules.states.of(tidFirst), bytes, tsFirst, tsLast);
    return true;
  }

  addBlock(block: StoredBlock, own: Iterable<number>, bytesPerRow: number): void {
    const { runs } = block.page;
    const weighed = this.#shares?.get(block.offset);
    const blockBytes = block.rows * bytesPerRow;
    this.#bytes.all += blockBytes * (weighed?.unneeded ?? 0);
    this.#bytes.garbage += blockBytes * (weighed?.unneeded ?? 0);
    let shares: ColumnShares | undefined;
    for (const run of own) {
      const tid = runs.tid[run]!;
      const rowBytes =
        weighed === undefined ? bytesPerRow : blockBytes * this.#rowShare(block, weighed, tid);
      const bytes = runs.rows[run]! * rowBytes;
      this.#bytes.all += bytes;
      const columns = this.#rules.columnsOf(tid);
      if (columns === undefined) {
        this.#bytes.garbage += bytes;
        continue;
      }
      const state = this.#rules.states.of(tid);
      if (shares?.columns !== columns) shares = columnShares(block, columns, state);
      this.#hasDroppedColumns ||= shares.purged + shares.kept > 0;
      const visible = this.#shares === undefined ? this.#visibleRows(block, run) * rowBytes : bytes;
      this.#bytes.garbage += bytes - visible + visible * shares.purged;
      // The kept columns of a dropped or moved table go with it.
      const kept = state.purpose === 'live' ? shares.kept : 0;
      this.#bytes.dropped += visible * kept;
      const rest = visible * (1 - shares.purged - kept);
      if (rest > 0) this.#addStored(state, rest, runs.tsFirst[run]!, runs.tsLast[run]!);
    }
  }

  /** Spreads the header, root and footer over the purposes. */
  finish(): FileSpace {
    const { all, garbage, dropped, moved } = this.#bytes;
    const scaled = (bytes: number): number => (bytes / all) * this.#entry.info.sizeBytes;
    for (const part of this.#served.values()) part.bytes = scaled(part.bytes);
    const drops = [...this.#drops].sort(([, a], [, b]) => b - a);
    const unlisted = drops.splice(MAX_LISTED_DROPS);
    return {
      garbageBytes: Math.ceil(scaled(garbage)),
      droppedBytes: Math.floor(scaled(dropped)),
      movedBytes: Math.floor(scaled(moved)),
      listedDrops: drops.map(([uid, bytes]) => [uid, scaled(bytes)]),
      unlistedDropBytes: scaled(unlisted.reduce((sum, [, bytes]) => sum + bytes, 0)),
      hasDroppedColumns: this.#hasDroppedColumns,
      served: this.#served,
    };
  }

  /** The share of a weighed block that each row of a table has, without the unneeded values. */
  #rowShare({ rows }: StoredBlock, { live, unneeded, liveRows }: BlockShares, tid: number): number {
    if (isLiveTable(this.#rules, tid)) return live / Math.max(1, liveRows);
    return (1 - live - unneeded) / Math.max(1, rows - liveRows);
  }

  /** Assumes even intervals. A tombstone within the run counts as at least one row. */
  #visibleRows({ page: { runs } }: StoredBlock, run: number): number {
    const { tombstones } = this.#rules;
    const tid = runs.tid[run]!;
    const rows = runs.rows[run]!;
    if (!tombstones.has(tid)) return rows;
    const whole = { from: runs.tsFirst[run]!, to: runs.tsLast[run]! };
    const ranges = tombstones.visible(this.#entry, tid, [whole]);
    if (ranges.length === 0) return 0;
    if (ranges[0]!.from === whole.from && ranges[0]!.to === whole.to) return rows;
    const time = ranges.reduce((sum, { from, to }) => sum + (to - from), 0);
    return Math.max(1, ((rows - 1) * time) / (whole.to - whole.from));
  }

  #addStored(state: TableState, bytes: number, from: number, to: number): void {
    const { purpose, droppedUid, keepDays } = state;
    if (purpose === 'dropped')
      this.#drops.set(droppedUid, (this.#drops.get(droppedUid) ?? 0) + bytes);
    if (purpose !== 'live') {
      this.#bytes[purpose] += bytes;
      return;
    }
    const part = this.#served.get(keepDays) ?? { bytes: 0, from, to };
    part.bytes += bytes;
    part.from = Math.min(part.from, from);
    part.to = Math.max(part.to, to);
    this.#served.set(keepDays, part);
  }
}

/** The shares of a block that the dropped columns of tables with these `columns` take. */
interface ColumnShares {
  readonly columns: readonly Column[];
  readonly purged: number;
  readonly kept: number;
}

const idsOfColumns = new WeakMap<readonly Column[], ReadonlySet<number>>();

function columnShares(
  block: StoredBlock,
  columns: readonly Column[],
  { keptColumns }: TableState,
): ColumnShares {
  const stored = idsOfColumns.get(columns) ?? new Set(columns.map(({ colId }) => colId));
  idsOfColumns.set(columns, stored);
  const shares = { columns, purged: 0, kept: 0 };
  for (const [column, colId] of block.layout.colIds.entries()) {
    if (!stored.has(colId)) shares.purged += block.shareOf(column);
    else if (keptColumns.some((kept) => kept.colId === colId)) shares.kept += block.shareOf(column);
  }
  return shares;
}
