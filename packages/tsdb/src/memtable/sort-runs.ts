/**
 * Sorts the rows of a table whose segments are out of order, and resolves duplicate timestamps. Here
 * a segment is the table's rows in one submit group, not a file.
 *
 * Each segment is sorted and often continues the previous one, so this is a natural merge sort. It
 * is stable, so duplicates stay in write order.
 */
import type { DuplicatePolicy } from '../cursor/duplicates.ts';
import type { GroupPool } from './group-pool.ts';
import { RunList } from './run-list.ts';

/** Segments of one table in the order they were written, as parallel arrays. */
export interface SegmentRows {
  readonly group: Int32Array;
  readonly from: Int32Array;
  readonly to: Int32Array;
  readonly count: number;
}

/** With fewer rows per segment, a failed attempt to sort whole segments would cost too much. */
const MIN_SEGMENT_ROWS = 4;

/**
 * Returns the rows in time order. Among duplicates it keeps the first or the last write, or for
 * 'merged' all of them, oldest first.
 */
export function sortRuns(
  pool: GroupPool,
  segments: SegmentRows,
  duplicates: DuplicatePolicy,
): RunList {
  const areLong = countRows(segments) >= MIN_SEGMENT_ROWS * segments.count;
  const sorted = areLong ? sortWholeSegments(pool, segments) : undefined;
  return sorted ?? sortRows(pool, segments, duplicates);
}

function countRows({ from, to, count }: SegmentRows): number {
  let rows = 0;
  for (let s = 0; s < count; s++) rows += to[s]! - from[s]!;
  return rows;
}

/**
 * Concurrent writers mostly swap whole segments, which need no look at their rows. Returns undefined
 * if two segments overlap.
 */
function sortWholeSegments(pool: GroupPool, segments: SegmentRows): RunList | undefined {
  const { group, from, to, count } = segments;
  const first = new Float64Array(count);
  const last = new Float64Array(count);
  const bounds: number[] = [0];
  for (let s = 0; s < count; s++) {
    first[s] = pool.ts(group[s]!, from[s]!);
    last[s] = pool.ts(group[s]!, to[s]! - 1);
    if (s > 0 && first[s]! < first[s - 1]!) bounds.push(s);
  }
  bounds.push(count);
  const list = new RunList(count);
  let newest = -Infinity;
  for (const s of mergeSort(first, bounds)) {
    if (first[s]! <= newest) return undefined;
    newest = last[s]!;
    list.push(group[s]!, from[s]!, to[s]!);
  }
  return list;
}

function sortRows(pool: GroupPool, segments: SegmentRows, duplicates: DuplicatePolicy): RunList {
  const rows = countRows(segments);
  const ts = new Float64Array(rows);
  const segmentOf = new Int32Array(rows);
  const rowOf = new Int32Array(rows);
  const bounds: number[] = [0];
  let at = 0;
  for (let s = 0; s < segments.count; s++) {
    const group = segments.group[s]!;
    const to = segments.to[s]!;
    const from = segments.from[s]!;
    if (at > 0 && pool.ts(group, from) < ts[at - 1]!) bounds.push(at);
    for (let row = from; row < to; row++) {
      ts[at] = pool.ts(group, row);
      segmentOf[at] = s;
      rowOf[at++] = row;
    }
  }
  bounds.push(rows);
  const order = mergeSort(ts, bounds);
  return resolve(order, { ts, segmentOf, rowOf, segments, duplicates });
}

interface Resolving {
  readonly ts: Float64Array;
  readonly segmentOf: Int32Array;
  readonly rowOf: Int32Array;
  readonly segments: SegmentRows;
  readonly duplicates: DuplicatePolicy;
}

function resolve(order: Int32Array, rows: Resolving): RunList {
  const { ts, segmentOf, rowOf, segments, duplicates } = rows;
  const list = new RunList(Math.min(order.length, segments.count * 2));
  const keep = (at: number): void => {
    const segment = segmentOf[at]!;
    list.pushRow(segments.group[segment]!, rowOf[at]!, segments.from[segment]!);
  };
  for (let i = 0; i < order.length;) {
    const time = ts[order[i]!]!;
    let kept = order[i]!;
    for (i++; i < order.length; i++) {
      const next = order[i]!;
      if (time !== ts[next]) break;
      if (duplicates === 'merged') {
        keep(kept);
        list.hasDuplicates = true;
      }
      if (duplicates !== 'first') kept = next;
    }
    keep(kept);
  }
  return list;
}

/**
 * Returns the indexes of `ts` in time order. `bounds` holds the start of each sorted range, then the
 * end.
 */
function mergeSort(ts: Float64Array, bounds: readonly number[]): Int32Array {
  let source = new Int32Array(ts.length);
  for (let i = 0; i < source.length; i++) source[i] = i;
  let target = new Int32Array(ts.length);
  let edges = bounds;
  while (edges.length > 2) {
    const next: number[] = [0];
    for (let i = 0; i + 1 < edges.length; i += 2) {
      const begin = edges[i]!;
      const middle = edges[i + 1]!;
      const end = edges[i + 2] ?? middle;
      merge(ts, source, target, { begin, middle, end });
      next.push(end);
    }
    const swap = source;
    source = target;
    target = swap;
    edges = next;
  }
  return source;
}

interface MergeBounds {
  readonly begin: number;
  readonly middle: number;
  readonly end: number;
}

function merge(ts: Float64Array, source: Int32Array, target: Int32Array, span: MergeBounds): void {
  const { begin, middle, end } = span;
  let left = begin;
  let right = middle;
  for (let to = begin; to < end; to++) {
    const isLeft = left < middle && (right >= end || ts[source[left]!]! <= ts[source[right]!]!);
    target[to] = isLeft ? source[left++]! : source[right++]!;
  }
}
