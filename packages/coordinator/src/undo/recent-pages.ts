import type { F64Vector } from '@tdnode/common';
import type { TimeRange, UndoRows } from '@tdnode/contracts';

/** Where the rows of a page lie. */
interface Extent {
  readonly schemaUid: number;
  /** By table uid, the range that encloses its times. */
  readonly ranges: ReadonlyMap<number, TimeRange>;
}

/** Tells whether an undo page may be written while the last few before it are still in flight. Pure. */
export class RecentPages {
  readonly #limit: number;
  /** The oldest comes first. */
  readonly #extents: Extent[] = [];

  /** `limit` is the number of pages in flight, with the one that is added. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  /** A `dependent` page must wait for the earlier ones. */
  add(page: UndoRows): 'dependent' | 'independent' {
    if (this.#extents.length === this.#limit) this.#extents.shift();
    const extent = extentOf(page);
    const isDependent = this.#extents.some((earlier) => dependsOn(extent, earlier));
    this.#extents.push(extent);
    return isDependent ? 'dependent' : 'independent';
  }
}

function extentOf({ schemaUid, tables, batch }: UndoRows): Extent {
  const times = (batch.columns[0] as F64Vector).data;
  const ranges = new Map<number, TimeRange>();
  let row = 0;
  for (const { uid, rows } of tables) {
    let from = ranges.get(uid)?.from ?? Infinity;
    let to = ranges.get(uid)?.to ?? -Infinity;
    for (const end = row + rows; row < end; row++) {
      from = Math.min(from, times[row]!);
      to = Math.max(to, times[row]!);
    }
    ranges.set(uid, { from, to });
  }
  return { schemaUid, ranges };
}

function dependsOn(page: Extent, earlier: Extent): boolean {
  // One of them may have the states of a rollup, which computes others from the rows that return.
  if (page.schemaUid !== earlier.schemaUid) return true;
  // A shared change can have deleted two rows of the same table and time. The first must return.
  for (const [uid, { from, to }] of page.ranges) {
    const other = earlier.ranges.get(uid);
    if (other !== undefined && from <= other.to && other.from <= to) return true;
  }
  return false;
}
