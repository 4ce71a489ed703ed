/** The rows of `show dropped`. Pure. */
import type { DataObject } from './removal.ts';
import type { Row } from './table.ts';

/** A drop that can still be undone. */
export interface Dropped extends DataObject {
  readonly tables: number;
  /** ms since 1970. */
  readonly droppedAt: number;
  readonly purgeAt: number;
}

/** In the server's order, newest first. */
export function droppedOf(rows: readonly Row[]): Dropped[] {
  return rows.map((row) => ({
    kind: row['kind'] as DataObject['kind'],
    db: row['kind'] === 'database' ? undefined : String(row['db_name']),
    name: String(row['name']),
    tables: Number(row['tables']),
    droppedAt: Number(row['dropped_time']),
    purgeAt: Number(row['purge_time']),
  }));
}

/** The drop that `undrop` would undo. */
export function latestDrop(all: readonly Dropped[], object: DataObject): Dropped | undefined {
  return dropsOf(all, object)[0];
}

/** All drops of that name. As in `drop`, `table` may name a supertable. */
export function dropsOf(all: readonly Dropped[], object: DataObject): Dropped[] {
  return all.filter(
    ({ kind, db, name }) =>
      db === object.db &&
      name === object.name &&
      (kind === object.kind || (object.kind === 'table' && kind === 'stable')),
  );
}

/** `dropGrace` in ms, from any listed drop or else from the parameter's value in seconds; undefined if neither is known. */
export function graceOf(all: readonly Dropped[], seconds: string | undefined): number | undefined {
  const [first] = all;
  if (first !== undefined) return first.purgeAt - first.droppedAt;
  return seconds === undefined ? undefined : Number(seconds) * 1000;
}
