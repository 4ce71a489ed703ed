/** Finds the rows of a table that the other side of an asof or window join can match. */
import type { NearRows, ScanPart } from '@tdnode/contracts';
import { lowerBound, upperBound } from '../../functions/ranges.ts';
import { BlockRowsFinder, type SelectedRows } from '../../operators/block-rows.ts';
import { Gatherer } from '../../operators/gather.ts';
import { KeyTable } from '../../operators/key-table.ts';
import type { Scan, ScanBlock, ScanSpec, ScanTable } from '../../scan.ts';
import { BLOCK_UNITS, type Slice } from '../host/slice.ts';
import type { FilteredTable } from './table-list.ts';
import { FEW_RANGES } from '../../tuning/thresholds.ts';

/** The cost of narrowing one range, in slice units. */
const RANGE_UNITS = 16;

const encoder = new TextEncoder();

/** The ranges of time in which one table's rows are needed. Their starts and ends both ascend. */
export class NearRanges {
  readonly from: Float64Array;
  readonly to: Float64Array;

  constructor(from: readonly number[], to: readonly number[]) {
    this.from = new Float64Array(from);
    this.to = new Float64Array(to);
  }

  /** Whether a block may have rows in the ranges, judged by its first and last time alone. */
  overlaps({ tsFirst, tsLast }: ScanBlock): boolean {
    return this.from[lowerBound(this.to, tsFirst, 0, this.to.length)]! <= tsLast;
  }

  /** Those of a block's selected rows that lie in the ranges. */
  select(block: ScanBlock, rows: SelectedRows): SelectedRows {
    const times = timesOf(block, rows);
    if (selection.length < rows.count) selection = new Uint32Array(block.rows);
    let count = 0;
    let at = 0;
    for (
      let i = lowerBound(this.to, times[0]!, 0, this.to.length);
      i < this.to.length && at < rows.count;
      i++
    ) {
      at = lowerBound(times, this.from[i]!, at, rows.count);
      for (; at < rows.count && times[at]! <= this.to[i]!; at++)
        selection[count++] = rows.selection?.[at] ?? rows.from + at;
    }
    return {
      from: rows.from,
      to: rows.to,
      selection: selection.slice(0, count),
      count,
      isWhole: false,
      units: rows.units,
    };
  }
}

/** Scratch space for `NearRanges.select`. */
let selection = new Uint32Array(0);
const gatherer = new Gatherer();

/** The times of the selected rows, valid until the next call. */
function timesOf(block: ScanBlock, rows: SelectedRows): Float64Array {
  if (rows.selection === undefined) return block.ts().subarray(rows.from, rows.to);
  return gatherer.numbers(block.ts(), rows.selection, rows.count);
}

/** The ranges of a fragment's `near`, table by table. */
export class NearSearch {
  readonly #near: NearRows;
  readonly #part: ScanPart;
  readonly #keys: KeyTable;
  /** By the number of their key. */
  readonly #groups: NearRows['groups'][number][] = [];
  readonly #finder: BlockRowsFinder;

  constructor(near: NearRows, part: ScanPart) {
    this.#near = near;
    this.#part = part;
    this.#keys = new KeyTable(near.keys.length);
    this.#finder = new BlockRowsFinder(part);
    for (const group of near.groups) this.#groups[this.#keys.group(group.key)] = group;
  }

  /**
   * The ranges in which a table's rows are needed. Returns 'none' if no left row has the table's
   * key, and 'all' if the table has too few rows for ranges to be of use.
   */
  rangesOf(table: ScanTable, scan: Scan): NearRanges | 'none' | 'all' {
    const key = this.#near.keys.map((one) =>
      one.kind === 'tag' ? table.tag(one.colId) : encoder.encode(table.name),
    );
    const group = this.#groups[this.#keys.group(key)];
    if (group === undefined) return 'none';
    const { from, to } = group;
    const rows =
      from.length > FEW_RANGES.value ? scan.countRows(table, -Infinity, Infinity) : undefined;
    return rows !== undefined && rows < from.length ? 'all' : new NearRanges(from, to);
  }

  /**
   * Shrinks each range to the rows that are nearest to its left time. It counts them by reading the
   * table in the direction of the search: backwards if the last rows are wanted. The generator's
   * first step opens its cursor, so a cursor that the caller has just opened sees the same rows.
   */
  *narrow(
    ranges: NearRanges,
    { table, condition }: FilteredTable,
    scan: Scan,
    spec: ScanSpec,
    slice: Slice,
  ): Generator<undefined, void> {
    const { nearest } = this.#near;
    if (nearest === undefined) return;
    const narrowing = new Narrowing(ranges, nearest);
    this.#finder.switchTable(this.#part, condition);
    const cursor = scan.open(table, { ...spec, descending: nearest.isLast });
    try {
      for (
        let block = cursor.next();
        block !== undefined && !narrowing.isDone;
        block = cursor.next()
      ) {
        const rows = narrowing.reaches(block) ? this.#finder.find(block) : undefined;
        const visited = rows === undefined || rows.count === 0 ? 0 : narrowing.add(block, rows);
        if (
          slice.spend(
            BLOCK_UNITS +
              (rows === undefined ? 0 : rows.units + block.rows) +
              visited * RANGE_UNITS,
          )
        )
          yield undefined;
      }
    } finally {
      cursor.close();
    }
  }
}

/**
 * Shrinks each range to its first or last `count` rows. It takes a table's blocks in the direction
 * of the search, and finishes the ranges in that order too.
 */
class Narrowing {
  readonly #ranges: NearRanges;
  readonly #isBackwards: boolean;
  readonly #step: number;
  /** By range: the rows that it still lacks. */
  readonly #missing: Float64Array;
  /** The first range that is not finished, in the direction of the search. */
  #next: number;

  constructor(ranges: NearRanges, { count, isLast }: NonNullable<NearRows['nearest']>) {
    this.#ranges = ranges;
    this.#isBackwards = isLast;
    this.#step = isLast ? -1 : 1;
    this.#missing = new Float64Array(ranges.to.length).fill(count);
    this.#next = isLast ? ranges.to.length - 1 : 0;
  }

  get isDone(): boolean {
    return this.#next < 0 || this.#next >= this.#missing.length;
  }

  /** Finishes the ranges that the search has passed, and returns whether another overlaps the block. */
  reaches({ tsFirst, tsLast }: ScanBlock): boolean {
    const { from, to } = this.#ranges;
    while (
      !this.isDone &&
      (this.#isBackwards ? from[this.#next]! > tsLast : to[this.#next]! < tsFirst)
    )
      this.#next += this.#step;
    return !this.isDone && from[this.#next]! <= tsLast && to[this.#next]! >= tsFirst;
  }

  /** Counts a block's rows towards the ranges. Returns how many ranges it has visited. */
  add(block: ScanBlock, rows: SelectedRows): number {
    const { from, to } = this.#ranges;
    const missing = this.#missing;
    const times = timesOf(block, rows);
    let visited = 0;
    for (let i = this.#next; i >= 0 && i < missing.length; i += this.#step, visited++) {
      const begin = this.#isBackwards ? 0 : lowerBound(times, from[i]!, 0, rows.count);
      const end = this.#isBackwards ? upperBound(times, to[i]!, 0, rows.count) : rows.count;
      // The block has no row for this range, and so none for the later ranges of the search.
      if (begin === end) break;
      if (end - begin < missing[i]!) {
        missing[i]! -= end - begin;
        continue;
      }
      if (this.#isBackwards) from[i] = Math.max(from[i]!, times[end - missing[i]!]!);
      else to[i] = Math.min(to[i]!, times[begin + missing[i]! - 1]!);
      this.#next = i + this.#step;
    }
    return visited;
  }
}
