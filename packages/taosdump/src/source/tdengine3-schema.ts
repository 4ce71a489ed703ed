/** Translates TDengine 3's descriptions of databases and tables. Pure. */
import { COLUMNS_MAX, SqlType, typeName } from '@tdnode/common';
import type { ColumnDef } from '@tdnode/parquet';
import type { CatalogRow } from '../catalog/catalog-reader.ts';
import type { DatabaseDef, TableSchemaDef } from '../format/manifest.ts';

const MINUTES_PER_UNIT: Readonly<Record<string, number>> = { m: 1, h: 60, d: 1440 };
const MINUTES_PER_DAY = 1440;
/** The limits of TDnode's options. */
const DAYS_MAX = 3650;
const KEEP_MAX = 365_000;
const FUTURE_MAX = 36_500;
const VGROUPS_MAX = 1024;

const typesByName = new Map<string, SqlType>([
  ...Object.values(SqlType).map((type) => [typeName(type), type] as const),
  ['VARCHAR', SqlType.BINARY],
]);

/**
 * The options for a row of `ins_databases`. Like TDengine 3, the database then merges duplicate
 * rows, takes times far ahead, and acknowledges a write when a majority has it.
 */
export function databaseOptionsOf(row: CatalogRow): DatabaseDef['options'] {
  const keep = Math.min(daysOf(row['keep']), KEEP_MAX);
  const replica = Number(row['replica'] ?? NaN);
  const options: [string, string | number][] = [
    ['replica', replica],
    ['quorum', replica === 3 ? 2 : 1],
    ['days', Math.min(daysOf(row['duration']), keep, DAYS_MAX)],
    ['keep', keep],
    ['wal', Number(row['wal_level'] ?? NaN)],
    ['fsync', Number(row['wal_fsync_period'] ?? NaN)],
    ['comp', Number(row['comp'] ?? NaN)],
    ['precision', String(row['precision'])],
    ['update', 2],
    ['future', FUTURE_MAX],
    ['vgroups', Math.min(Number(row['vgroups'] ?? NaN), VGROUPS_MAX)],
  ];
  // A user without `sysinfo` sees only some columns.
  return options.filter(([, value]) => !Number.isNaN(value));
}

/** The longest of durations such as `30d,1440h,5256000m`, rounded up. NaN for anything else. */
function daysOf(durations: CatalogRow[string] | undefined): number {
  const minutes = String(durations)
    .split(',')
    .map((one) => Number.parseInt(one) * (MINUTES_PER_UNIT[one.slice(-1)] ?? NaN));
  return Math.ceil(Math.max(...minutes) / MINUTES_PER_DAY);
}

/** The fields in the rows of `describe`, or why TDnode cannot have such a table. */
export function fieldsOf(
  described: readonly CatalogRow[],
): Pick<TableSchemaDef, 'columns' | 'tags'> | string {
  if (described.length > COLUMNS_MAX) return `it has more than ${COLUMNS_MAX} columns and tags`;
  const columns: ColumnDef[] = [];
  const tags: ColumnDef[] = [];
  for (const { field, type: declared, length, note } of described) {
    const name = String(field);
    if (String(note).endsWith(' KEY')) return `it has a composite key, with ${name}`;
    const type = typesByName.get(String(declared));
    if (type === undefined) return `${name} has the type ${String(declared)}`;
    (note === 'TAG' ? tags : columns).push({ name, type, bytes: Number(length) });
  }
  return { columns, tags };
}
