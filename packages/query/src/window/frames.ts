/** The rows that window functions work on, and the frame of each row. */
import type { Batch, Vector } from '@tdnode/common';
import { isNull, valueOf } from '../functions/cells.ts';
import { isSameRow } from '../operators/vectors.ts';
import type { SortColumn } from '../physical/nodes.ts';
import type { Frame } from '../types/metadata.ts';

/**
 * The frame of row `i` is the rows `[from[i], to[i])`, with `from[i] <= to[i]`. Neither ever
 * decreases from one row to the next.
 */
export interface Frames {
  readonly from: Int32Array;
  readonly to: Int32Array;
}

/** Sorted partitions. */
export class WindowRows {
  readonly count: number;
  readonly bounds: Uint32Array;
  readonly #keys: readonly Vector[];
  readonly #isDescending: boolean;
  #last: { readonly frame: Frame; readonly frames: Frames } | undefined;

  constructor({ rows, columns }: Batch, bounds: Uint32Array, order: readonly SortColumn[]) {
    this.count = rows;
    this.bounds = bounds;
    this.#keys = order.map(({ column }) => columns[column]!);
    this.#isDescending = order.at(-1)?.descending ?? false;
  }

  frames(frame: Frame): Frames {
    const last = this.#last;
    if (
      last?.frame.unit === frame.unit &&
      last.frame.from === frame.from &&
      last.frame.to === frame.to
    )
      return last.frames;
    const [from, to] = [new Int32Array(this.count), new Int32Array(this.count)];
    for (let p = 1; p < this.bounds.length; p++) {
      const [first, end] = [this.bounds[p - 1]!, this.bounds[p]!];
      this.#edges(frame.unit, frame.from, false, [first, end], from);
      this.#edges(frame.unit, frame.to, true, [first, end], to);
    }
    for (let row = 0; row < this.count; row++) if (to[row]! < from[row]!) to[row] = from[row]!;
    this.#last = { frame, frames: { from, to } };
    return this.#last.frames;
  }

  /** For each row of a partition, the first row at its offset or later; with `isEnd`, the first one beyond it. */
  #edges(
    unit: Frame['unit'],
    offset: number,
    isEnd: boolean,
    [first, end]: readonly [number, number],
    edges: Int32Array,
  ): void {
    if (unit === 'rows' || !Number.isFinite(offset)) {
      // Clamp the offset to the partition's length, so that it is an integer even if it is
      // infinite.
      const shift = Math.min(end - first, Math.max(first - end, offset + Number(isEnd))) | 0;
      for (let row = first; row < end; row++)
        edges[row] = Math.min(end, Math.max(first, row + shift));
      return;
    }
    const key = this.#keys.at(-1);
    for (let start = first, edge = first; start < end;) {
      let peersEnd = start + 1;
      while (peersEnd < end && isSameRow(this.#keys, start, peersEnd)) peersEnd++;
      // A row without a value has only its peers at any finite distance.
      if (offset === 0 || key === undefined || isNull(key, start)) edge = isEnd ? peersEnd : start;
      else while (edge < end && this.#isBefore(key, edge, start, offset, isEnd)) edge++;
      while (start < peersEnd) edges[start++] = edge;
    }
  }

  /** Whether `row` comes before the edge at an offset from `current`. */
  #isBefore(key: Vector, row: number, current: number, offset: number, isEnd: boolean): boolean {
    if (key.kind === 'str' || isNull(key, row)) return row < current;
    const difference = keyDifference(key, row, key, current);
    const distance = this.#isDescending ? -difference : difference;
    return isEnd ? distance <= offset : distance < offset;
  }
}

/** Row `i` of `a` minus row `j` of `b`, which are numbers of one sort key. */
export function keyDifference(a: Vector, i: number, b: Vector, j: number): number {
  // Equal infinities are peers, although their difference is NaN.
  if (a.kind === 'f64' && b.kind === 'f64')
    return a.data[i] === b.data[j] ? 0 : a.data[i]! - b.data[j]!;
  return Number(
    BigInt(valueOf(a, i) as number | bigint) - BigInt(valueOf(b, j) as number | bigint),
  );
}
