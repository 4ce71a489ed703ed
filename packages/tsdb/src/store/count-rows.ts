/**
 * Counts a table's rows from the index and the memtables' counters, without opening a cursor. This
 * keeps counting a million small tables fast.
 */
import type { FileSet } from '../manifest/file-set.ts';
import type { TimeRange } from '../manifest/manifest.ts';
import type { MemTable } from '../memtable/memtable.ts';
import { TableRuns } from '../segment/table-runs.ts';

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
  for (const lane of files.lanes) {
    for (const file of lane) {
      if (!file.mayHold(tid, range.from, range.to)) continue;
      const runs = new TableRuns(file.reader(), tid, range);
      for (let run = runs.next(); run !== undefined; run = runs.next()) {
        const { tsFirst, tsLast } = run;
        if (tsFirst <= last || tsFirst < range.from || tsLast > range.to) return undefined;
        rows += run.rows;
        last = tsLast;
      }
    }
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
