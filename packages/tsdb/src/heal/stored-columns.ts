/** A table's columns according to its blocks. Healing must not rely on the schema in memory, which a rollback may undo. */
import type { StoredColumn } from '../compact/run.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';

/** Every column that some block of the table has in these files, by ascending id. */
export function storedColumns(files: readonly SegmentFile[], tid: number): StoredColumn[] {
  const columns = new Map<number, StoredColumn>();
  for (const file of files) {
    const reader = file.reader();
    const begin = reader.blockBegin(tid);
    for (let block = reader.blockEnd(tid) - 1; block >= begin; block--) {
      for (let i = 0; i < reader.columnCount(block); i++) {
        const colId = reader.colId(block, i);
        if (!columns.has(colId)) columns.set(colId, { colId, type: reader.type(block, i) });
      }
    }
  }
  return [...columns.values()].toSorted((a, b) => a.colId - b.colId);
}
