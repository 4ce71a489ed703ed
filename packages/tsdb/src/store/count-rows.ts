/**
 * Counts a table's rows from the index and the memtables' counters, without opening a cursor. This
 * keeps counting a million small tables fast.
 */
import type { FileSet } from '../manifest/file-set.ts';
import type { TimeRange } from '../manifest/manifest.ts';
import type { MemTable } from '../memtable/memtable.ts';
import type { RunTotal } from '../segment/table-totals.ts';

/** Used within one call only. */
const total: RunTotal = { rows: 0, tsFirst: Infinity, tsLast: -Infinity };

/**
 * Counts a table's rows in a time range. Returns undefined if a scan is needed: the table's rows in
 * a block or memtable cross a bound of the range, or there may be duplicates. `memtables` is
 * ordered oldest first.
 */
export function countRows(
  files: FileSet,
  memtables: readonly MemTable[],
  tid: number,
  range: TimeRange,
): number | undefined {
  let rows = 0;
  /** The latest timestamp counted so far. */
  let last = -Infinity;
  for (const file of files.files) {
    if (!file.mayHold(tid, range.from, range.to)) continue;
    file.totals().read(tid, range, total);
    if (total.rows === 0) continue;
    const { tsFirst, tsLast } = total;
    if (tsFirst <= last || tsFirst < range.from || tsLast > range.to) return undefined;
    rows += total.rows;
    last = tsLast;
  }
  for (const memtable of memtables) {
    if (!memtable.mayHave(tid, range)) continue;
    const span = memtable.orderedSpan(tid);
    if (span === undefined || span.from < range.from || span.to > range.to) return undefined;
    if (span.from <= last) return undefined;
    rows += memtable.rowsOf(tid);
    last = span.to;
  }
  return rows;
}
