/** The tables of `information_schema` that standard SQL defines, and that BI programs read. */
import { hasLength, SqlType, typeName } from '@tdnode/common';
import type { PlanColumn } from '@tdnode/query';
import { namedPages, wantedTables } from './catalog-tables.ts';
import {
  DB_NAME_BYTES,
  TABLE_NAME_BYTES,
  databasesOf,
  extended,
  int,
  shown,
  text,
  type ListedView,
  type Row,
  type Scan,
  type SystemTable,
} from './system-table.ts';

const schemaName = text('table_schema', DB_NAME_BYTES, 'db_name');
const tableName = text('table_name', TABLE_NAME_BYTES);

/** By name. A schema is a database. */
export const standardTables: Readonly<Record<string, SystemTable>> = {
  schemata: {
    columns: [text('schema_name', DB_NAME_BYTES, 'name')],
    pages: (scan) => shown(scan, 'show databases'),
  },
  tables: {
    columns: [schemaName, tableName, text('table_type', 10)],
    pages: (scan) => tablePages({ ...scan, narrowing: scan.narrowing.bySchema() }),
  },
  columns: {
    columns: [
      schemaName,
      tableName,
      text('column_name', 65),
      int('ordinal_position'),
      text('is_nullable', 3),
      text('data_type', 20),
      int('character_maximum_length'),
    ],
    pages: (scan) => columnPages({ ...scan, narrowing: scan.narrowing.bySchema() }),
  },
};

async function* tablePages(scan: Scan): AsyncGenerator<Iterable<Row>> {
  for (const what of ['stables', 'tables'] as const)
    yield* extended(namedPages(scan, what), (row) => ({
      table_name: row['table_name'] ?? row['name'],
      table_type: 'BASE TABLE',
    }));
  for await (const { db, name } of wantedViews(scan))
    yield [{ db_name: db, table_name: name, table_type: 'VIEW' }];
}

/** The columns of `select *`, which include a supertable's tags. */
async function* columnPages(scan: Scan): AsyncGenerator<Iterable<Row>> {
  for (const what of ['stables', 'tables'] as const)
    for await (const tables of wantedTables(scan, what))
      for (const { db, name, kind, schema } of tables)
        yield columnRows(
          { db, name },
          [...schema.columns, ...(kind === 'stable' ? schema.tags : [])],
          true,
        );
  for await (const view of wantedViews(scan)) yield columnRows(view, await view.columns(), false);
}

function columnRows(
  { db, name }: { readonly db: string; readonly name: string },
  columns: readonly PlanColumn[],
  hasKey: boolean,
): Row[] {
  return columns.map((column, i) => ({
    db_name: db,
    table_name: name,
    column_name: column.name,
    ordinal_position: i + 1,
    is_nullable: hasKey && i === 0 ? 'NO' : 'YES',
    data_type: column.type === SqlType.BINARY ? 'VARCHAR' : typeName(column.type),
    character_maximum_length: hasLength(column.type) ? column.bytes : null,
  }));
}

async function* wantedViews(scan: Scan): AsyncGenerator<ListedView & { readonly db: string }> {
  for (const db of await databasesOf(scan))
    for (const view of await scan.views(db))
      if (scan.narrowing.allowsTable(view.name)) yield { ...view, db };
}
