/**
 * A table's columns according to its blocks. Healing must not rely on the schema in memory, which a
 * rollback may undo.
 */
import { mayWiden } from '@tdnode/common';
import { columnKinds, type ColumnKind } from '../segment/layouts.ts';
import type { StoredRun } from '../segment/table-runs.ts';

/** Every column that one of the runs has, by ascending id, and with its widest type. */
export function storedColumns(runs: readonly StoredRun[]): readonly ColumnKind[] {
  const layouts = [...new Set(runs.map(({ block }) => block.layout))];
  if (layouts.length === 1) return columnKinds(layouts[0]!);
  const columns = new Map<number, ColumnKind>();
  for (const column of layouts.flatMap(columnKinds)) {
    const known = columns.get(column.colId);
    if (known === undefined || mayWiden(known.type, column.type)) columns.set(column.colId, column);
  }
  return [...columns.values()].toSorted((a, b) => a.colId - b.colId);
}
