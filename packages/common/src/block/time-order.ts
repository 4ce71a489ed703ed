/**
 * Orders the rows of a submit payload: ascending by time within a table, with one row per
 * timestamp. The database's `update` option resolves duplicate timestamps within a write, as it
 * does between writes.
 */
import type { Precision } from '../types/schema.ts';
import { FIRST_VALUES } from './duplicate-rule.ts';

/** For each row, the row of the same table and timestamp that fills in its NULLs, or -1. */
export type EarlierRows = Int32Array;

/**
 * Sorts the row indexes of each table i, `order[rowFrom[i], rowFrom[i + 1])`, by time and keeps one
 * row per timestamp: the first if `update` is 0, otherwise the last. `order` and `rowFrom` are
 * compacted in place. If `update` is 2 (merge duplicates column by column) and there were
 * duplicates, returns the links to the dropped rows for `mergedOrder`; otherwise returns undefined.
 * `FIRST_VALUES` merges too, but keeps the first row and links it to the later ones.
 */
export function orderByTime(
  order: Uint32Array,
  rowFrom: Uint32Array,
  tables: number,
  times: Float64Array,
  update: number,
): EarlierRows | undefined {
  if (!sortTables(order, rowFrom, tables, times)) return undefined;
  let earlier: EarlierRows | undefined;
  let kept = 0;
  let previous = -1;
  for (let table = 0; table < tables; table++) {
    const from = rowFrom[table]!;
    const first = kept;
    rowFrom[table] = first;
    for (let at = from; at < rowFrom[table + 1]!; at++) {
      const row = order[at]!;
      if (kept === first || times[order[kept - 1]!] !== times[row]) order[kept++] = row;
      else if (update === FIRST_VALUES) {
        earlier ??= new Int32Array(times.length).fill(-1);
        earlier[previous] = row;
      } else if (update !== 0) {
        if (update === 2)
          (earlier ??= new Int32Array(times.length).fill(-1))[row] = order[kept - 1]!;
        order[kept - 1] = row;
      }
      previous = row;
    }
  }
  rowFrom[tables] = kept;
  return earlier;
}

/**
 * Sorts each table whose times do not strictly ascend, keeping equal times in row order. Returns
 * whether there was such a table.
 */
function sortTables(
  order: Uint32Array,
  rowFrom: Uint32Array,
  tables: number,
  times: Float64Array,
): boolean {
  let hasSorted = false;
  for (let table = 0; table < tables; table++) {
    const to = rowFrom[table + 1]!;
    let at = rowFrom[table]! + 1;
    while (at < to && times[order[at]!]! > times[order[at - 1]!]!) at++;
    if (at >= to) continue;
    order.subarray(rowFrom[table], to).sort((a, b) => times[a]! - times[b]! || a - b);
    hasSorted = true;
  }
  return hasSorted;
}

/**
 * Returns a variant of `order` for one column, filled at the positions `[from, to)`. Among rows
 * with the same table and timestamp, it follows the links to one whose value in that column is not NULL.
 */
export function mergedOrder(
  order: Uint32Array,
  from: number,
  to: number,
  earlier: EarlierRows,
  column: { isNull(row: number): boolean },
): Uint32Array {
  const merged = new Uint32Array(to);
  for (let at = from; at < to; at++) {
    let row = order[at]!;
    while (earlier[row]! >= 0 && column.isNull(row)) row = earlier[row]!;
    merged[at] = row;
  }
  return merged;
}

/** Why a row is refused that meets another of its request only because their times were cut. */
export function cutTimeReason(precision: Precision): string {
  return `cut to the database's precision '${precision}', its time is that of another row of its table: write to a database with precision 'ns', or add a tag that tells the rows apart`;
}
