/** Counting a table's rows by what is known of its blocks: nothing is opened for it, and a million small tables are counted in a moment. */
import type { FileSet } from '../manifest/file-set.ts';
import type { TimeRange } from '../manifest/manifest.ts';
import type { MemTable } from '../memtable/memtable.ts';
import { TableRuns } from '../segment/table-runs.ts';

/**
 * Rows of a table in a stretch of time; undefined where only reading tells: a block lies across an end of it, or several
 * sources may have rows under one time. `tables`: oldest first.
 */
export function countRows(
  files: FileSet,
  tables: readonly MemTable[],
  tid: number,
  range: TimeRange,
): number | undefined {
  let rows = 0;
  /** Up to here all sources so far have rows. */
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
  for (const table of tables) {
    if (!table.mayHave(tid, range)) continue;
    const span = table.orderedSpan(tid);
    if (span === undefined || span.from < range.from || span.to > range.to) return undefined;
    if (span.from <= last) return undefined;
    rows += table.rowsOf(tid);
    last = span.to;
  }
  return rows;
}
