/**
 * A delete changes the active memtable at once. Files and the frozen memtable are immutable, so
 * tombstones hide their deleted rows until a compaction omits them.
 *
 * Tombstones age like rows: they are active, then frozen, and then flushed to the manifest. They
 * hide rows only in older sources, since a deleted timestamp may be written again. Compactions apply
 * only flushed ones, because the others may be rolled back.
 */
import type { SegmentEntry, TimeRange, Tombstone } from './manifest.ts';
import { intersects, subtractRanges, unite } from '../time-ranges.ts';

const NONE: readonly never[] = [];

/** The times that are hidden in a table's files with a `seq` below `beforeSeq`. */
interface Layer {
  readonly beforeSeq: number;
  readonly ranges: readonly TimeRange[];
}

/** The tombstones of one manifest, by table. Immutable. */
export class FlushedTombstones {
  readonly count: number;
  readonly #layers = new Map<number, readonly Layer[]>();

  constructor(tombstones: readonly Tombstone[]) {
    this.count = tombstones.length;
    for (const [tid, own] of Map.groupBy(tombstones, (one) => one.tid)) {
      const bySeq = Map.groupBy(own, (one) => one.beforeSeq);
      const layers = Array.from(bySeq, ([beforeSeq, ranges]) => ({
        beforeSeq,
        ranges: unite(ranges),
      }));
      this.#layers.set(tid, layers);
    }
  }

  has(tid: number): boolean {
    return this.#layers.has(tid);
  }

  /** The parts of `ranges` in which the table's rows in a file are not hidden. */
  visible(file: SegmentEntry, tid: number, ranges: readonly TimeRange[]): readonly TimeRange[] {
    let left = ranges;
    for (const layer of this.#layers.get(tid) ?? NONE)
      if (reaches(layer, file)) left = subtractRanges(left, layer.ranges);
    return left;
  }

  /** Whether rows of the file may be hidden. */
  affects(file: SegmentEntry): boolean {
    for (const [tid, layers] of this.#layers) {
      const hasTable = tid >= file.info.tidFirst && tid <= file.info.tidLast;
      if (hasTable && layers.some((layer) => reaches(layer, file))) return true;
    }
    return false;
  }
}

/** The tombstones that were added while one memtable was active. */
export class PendingTombstones {
  #count = 0;
  #ranges = new Map<number, readonly TimeRange[]>();

  get count(): number {
    return this.#count;
  }

  add(tid: number, ranges: readonly TimeRange[]): void {
    if (ranges.length === 0) return;
    const before = this.of(tid);
    const after = unite(before.concat(ranges));
    this.#ranges.set(tid, after);
    this.#count += after.length - before.length;
  }

  has(tid: number): boolean {
    return this.#ranges.has(tid);
  }

  /** A table's deleted times. Later deletes do not change the returned list. */
  of(tid: number): readonly TimeRange[] {
    return this.#ranges.get(tid) ?? NONE;
  }

  /**
   * Adopts a table's deleted ranges from `from`, without copying. The table must have none here
   * yet.
   */
  share(tid: number, from: PendingTombstones): void {
    const ranges = from.of(tid);
    if (ranges.length === 0) return;
    this.#ranges.set(tid, ranges);
    this.#count += ranges.length;
  }

  /** A copy that later deletes do not change. */
  copy(): PendingTombstones {
    const copy = new PendingTombstones();
    copy.#ranges = new Map(this.#ranges);
    copy.#count = this.#count;
    return copy;
  }

  /** The manifest's entries, if the memtable's files are numbered from `beforeSeq` on. */
  entries(beforeSeq: number): Tombstone[] {
    return [...this.#ranges].flatMap(([tid, ranges]) =>
      ranges.map(({ from, to }) => ({ tid, from, to, beforeSeq })),
    );
  }
}

/** Returns the tombstones that may hide rows in one of the files. */
export function neededTombstones(
  tombstones: readonly Tombstone[],
  files: readonly SegmentEntry[],
): Tombstone[] {
  // Neighbours in the list usually concern the same file.
  let last: SegmentEntry | undefined;
  return tombstones.filter((tombstone) => {
    if (last === undefined || !mayHideRows(tombstone, last))
      last = files.find((file) => mayHideRows(tombstone, file));
    return last !== undefined;
  });
}

function mayHideRows(tombstone: Tombstone, file: SegmentEntry): boolean {
  return file.seq < tombstone.beforeSeq && overlapsFile(tombstone, file);
}

/** Whether the tombstone overlaps the file's tid and time range, regardless of the file's age. */
export function overlapsFile({ tid, from, to }: Tombstone, { info }: SegmentEntry): boolean {
  const hasTable = tid >= info.tidFirst && tid <= info.tidLast;
  return hasTable && info.tsFirst <= to && info.tsLast >= from;
}

function reaches({ beforeSeq, ranges }: Layer, { seq, info }: SegmentEntry): boolean {
  return seq < beforeSeq && intersects(ranges, info.tsFirst, info.tsLast);
}
