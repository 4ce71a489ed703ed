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

/** A delete, an update or the drop of a column that can still be undone. */
export interface ListedChange {
  readonly id: number;
  readonly kind: 'delete' | 'update' | 'column' | 'tag' | 'tables';
  readonly table: DataObject;
  readonly user: string;
  /** Empty for a user who may not read the database. */
  readonly sql: string;
  /** Only one of `rows` and `tables` is set. */
  readonly rows: number | undefined;
  readonly tables: number | undefined;
  /** ms since 1970. */
  readonly madeAt: number;
  readonly purgeAt: number;
}

/** Only changes have an id. */
function isChange({ id }: Row): boolean {
  return typeof id === 'number' || (typeof id === 'string' && id !== '');
}

/** The changes among the rows, newest first. */
export function changesOf(rows: readonly Row[]): ListedChange[] {
  const countOf = (cell: Row[string] | undefined): number | undefined =>
    (cell ?? '') === '' ? undefined : Number(cell);
  return rows.filter(isChange).map((row) => ({
    id: Number(row['id']),
    kind: row['kind'] as ListedChange['kind'],
    table: { kind: 'table', db: String(row['db_name']), name: String(row['name']) },
    user: String(row['user']),
    sql: String(row['sql'] ?? ''),
    rows: countOf(row['rows']),
    tables: countOf(row['tables']),
    madeAt: Number(row['dropped_time']),
    purgeAt: Number(row['purge_time']),
  }));
}

/** The dropped objects among the rows, newest first. */
export function droppedOf(rows: readonly Row[]): Dropped[] {
  return rows
    .filter((row) => !isChange(row))
    .map((row) => ({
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
