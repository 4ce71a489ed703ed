import { nextTime } from '@tdnode/common';
import type { SegmentEntry, TimeRange, Tombstone } from '../manifest/manifest.ts';

/** A tombstone with the version of its delete. */
interface VersionedTombstone extends Tombstone {
  /** 0 for tombstones loaded from the manifest. */
  readonly version: number;
}

/**
 * Tracks deleted time ranges. A delete applies to memtables at once, but files are immutable, so a
 * tombstone hides their rows until a compaction omits them.
 *
 * A tombstone hides rows in the files whose sequence number (`seq`) is below `beforeSeq`: all that
 * existed or were being written when the delete arrived. Later files may hold new rows with the
 * same timestamps. A tombstone enters the manifest with the flush that covers its version. Until
 * then the delete is only in the WAL and may be rolled back, so a compaction keeps the deleted rows
 * and extends the tombstone to its output file (`extendTo`).
 */
export class Tombstones {
  readonly #byTid = new Map<number, VersionedTombstone[]>();

  constructor(known: readonly Tombstone[]) {
    for (const tombstone of known) this.add(tombstone, 0);
  }

  add(tombstone: Tombstone, version: number): void {
    const list = this.#byTid.get(tombstone.tid);
    if (list === undefined) this.#byTid.set(tombstone.tid, [{ ...tombstone, version }]);
    else list.push({ ...tombstone, version });
  }

  /** A copy for readers, unaffected by later deletes and compactions. */
  copy(): Tombstones {
    return new Tombstones(this.#all());
  }

  /** Whether rows of the table may be hidden. */
  has(tid: number): boolean {
    return this.#byTid.has(tid);
  }

  /** The tombstones newer than a version. */
  after(version: number): readonly Tombstone[] {
    return this.#all().filter((one) => one.version > version);
  }

  /**
   * Makes tombstones also hide rows in a compaction's output file `seq`. They are those that
   * predate the compaction but were not applied by it. Files with rows written after these deletes
   * must have numbers above `seq`.
   */
  extendTo(tombstones: readonly Tombstone[], seq: number): void {
    for (const { tid, from, to, beforeSeq } of tombstones) {
      const known = this.#byTid.get(tid);
      const at = (known ?? []).findIndex(
        (one) => one.from === from && one.to === to && one.beforeSeq === beforeSeq,
      );
      if (at >= 0) known![at] = { ...known![at]!, beforeSeq: Math.max(beforeSeq, seq + 1) };
    }
  }

  /** The files whose rows may be hidden by tombstones up to a version. */
  affectedFiles(files: readonly SegmentEntry[], upTo: number): SegmentEntry[] {
    const all = this.#all().filter((one) => one.version <= upTo);
    const first = all.reduce((time, { from }) => Math.min(time, from), Infinity);
    const last = all.reduce((time, { to }) => Math.max(time, to), -Infinity);
    const below = all.reduce((seq, { beforeSeq }) => Math.max(seq, beforeSeq), 0);
    return files
      .filter(({ seq, info }) => seq < below && info.tsFirst <= last && info.tsLast >= first)
      .filter((file) => all.some((one) => mayHideRows(one, file)));
  }

  /**
   * The parts of `[from, to]`, ascending, that tombstones up to a version do not hide in a file.
   */
  visible(file: SegmentEntry, tid: number, { from, to }: TimeRange, upTo = Infinity): TimeRange[] {
    const hidden = (this.#byTid.get(tid) ?? [])
      .filter((one) => one.version <= upTo && mayHideRows(one, file))
      .sort((a, b) => a.from - b.from);
    const ranges: TimeRange[] = [];
    let next = from;
    for (const one of hidden) {
      if (one.from > next) ranges.push({ from: next, to: Math.min(to, nextTime(one.from, -1)) });
      next = Math.max(next, nextTime(one.to, 1));
      if (next > to) break;
    }
    if (next <= to) ranges.push({ from: next, to });
    return ranges.filter((range) => range.from <= range.to);
  }

  /** The tombstones up to a version that may hide rows in one of the files, for the manifest. */
  upTo(version: number, files: readonly SegmentEntry[]): Tombstone[] {
    return this.#all()
      .filter((one) => one.version <= version && files.some((file) => mayHideRows(one, file)))
      .map(({ tid, from, to, beforeSeq }) => ({ tid, from, to, beforeSeq }));
  }

  /**
   * Called after a manifest is installed. Replaces the tombstones up to its `flushedVersion` with
   * those that it lists.
   */
  retainListed(listed: readonly Tombstone[], flushedVersion: number): void {
    const pending = this.#all().filter((one) => one.version > flushedVersion);
    this.#byTid.clear();
    for (const tombstone of listed) this.add(tombstone, 0);
    for (const { version, ...tombstone } of pending) this.add(tombstone, version);
  }

  #all(): VersionedTombstone[] {
    return [...this.#byTid.values()].flat();
  }
}

/** Whether rows of the file may be hidden by the tombstone. */
export function mayHideRows(tombstone: Tombstone, file: SegmentEntry): boolean {
  return file.seq < tombstone.beforeSeq && overlapsFile(tombstone, file);
}

/** Whether the tombstone overlaps the file's tid and time range, regardless of the file's age. */
export function overlapsFile({ tid, from, to }: Tombstone, { info }: SegmentEntry): boolean {
  const hasTable = tid >= info.tidFirst && tid <= info.tidLast;
  return hasTable && info.tsFirst <= to && info.tsLast >= from;
}
