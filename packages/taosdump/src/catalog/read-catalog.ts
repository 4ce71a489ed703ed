/** Reads a cluster's databases, supertables and normal tables through `show` and `describe`. */
import { DB_OPTIONS, SqlType, typeName, type Precision } from '@tdnode/common';
import type { ColumnDef } from '@tdnode/parquet';
import { printName, printTableName } from '@tdnode/sql';
import { DumpError } from '../dump-error.ts';
import type { DatabaseDef, DumpScope, TableSchemaDef } from '../format/manifest.ts';
import type { CatalogReader, CatalogRow as Row } from './catalog-reader.ts';
import { readTableOption } from './table-options.ts';

/** The options that `show databases` lists. Only root sees them all. */
const LISTED_OPTIONS = DB_OPTIONS.filter(({ column }) => column !== undefined);

const typesByName = new Map(Object.values(SqlType).map((type) => [typeName(type), type]));

/** Reads the schemas within `scope`. `withSystem` includes the database `log`. */
export async function readCatalog(
  catalog: CatalogReader,
  scope: DumpScope,
  withSystem: boolean,
): Promise<readonly DatabaseDef[]> {
  const all = await catalog.rows('show databases');
  const names = all.map((row) => String(row['name']));
  for (const wanted of scope.databases ?? []) {
    if (!names.includes(wanted)) throw new DumpError(`there is no database ${wanted}`);
  }
  const databases: DatabaseDef[] = [];
  for (const row of all) {
    const name = String(row['name']);
    const isWanted = scope.databases?.includes(name) ?? (withSystem || name !== 'log');
    if (isWanted) databases.push(await readDatabase(catalog, row, scope));
  }
  return databases;
}

async function readDatabase(
  catalog: CatalogReader,
  row: Row,
  scope: DumpScope,
): Promise<DatabaseDef> {
  const name = String(row['name']);
  const { supertables: listed, tables } = await catalog.listTables(row, scope.tables);
  const supertables = listed.map((one) => String(one['name']));
  const tagCounts = new Map(listed.map((one) => [String(one['name']), Number(one['tags'])]));
  const wanted = wantedTables(name, scope, { supertables, tables });
  const schemas: TableSchemaDef[] = [];
  for (const supertable of wanted.supertables) {
    const columns = await describe(catalog, name, supertable);
    if (columns.tags.length < tagCounts.get(supertable)!)
      throw new DumpError(
        `the server describes ${columns.tags.length} of the ${tagCounts.get(supertable)} tags of ${name}.${supertable}; over REST, raise its restfulRowLimit`,
      );
    schemas.push({
      name: supertable,
      kind: 'stable',
      ...columns,
      ...(await keepOf(catalog, name, supertable)),
    });
  }
  for (const table of wanted.normal) {
    schemas.push({ name: table, kind: 'normal', ...(await describe(catalog, name, table)) });
  }
  const precision = String(row['precision']) as Precision;
  const options = [...optionsOf(row), ...(await furtherOptions(catalog, name))];
  const names = new Set(schemas.map((schema) => schema.name));
  const comments = await readTableOption(catalog, name, 'comment');
  const ttls = await readTableOption(catalog, name, 'ttl');
  const locks = await readTableOption(catalog, name, 'schema_lock');
  if (scope.tables !== undefined) {
    const requested = new Set(scope.tables);
    for (const { table_name: table, stable_name: supertable } of tables)
      if (requested.has(String(table)) || requested.has(String(supertable)))
        names.add(String(table));
    for (const values of [comments, ttls, locks])
      for (const table of values.keys()) if (!names.has(table)) values.delete(table);
  }
  return {
    name,
    precision,
    options,
    tables: schemas,
    ...(comments.size > 0 && { comments: [...comments] }),
    ...(ttls.size > 0 && { ttls: [...ttls] }),
    ...(locks.size > 0 && { schema_locks: [...locks] }),
  };
}

/** Returns the supertables and normal tables to dump, in the order of `show`. */
export function wantedTables(
  db: string,
  { tables: requested }: DumpScope,
  {
    supertables,
    tables,
  }: { readonly supertables: readonly string[]; readonly tables: readonly Row[] },
): { readonly supertables: readonly string[]; readonly normal: readonly string[] } {
  const supertableOf = new Map(
    tables.map((row) => [String(row['table_name']), String(row['stable_name'] ?? '')]),
  );
  const normal = [...supertableOf]
    .filter(([, supertable]) => supertable === '')
    .map(([name]) => name);
  if (requested === undefined) return { supertables, normal };
  for (const name of requested) {
    if (supertables.includes(name) || supertableOf.has(name)) continue;
    throw new DumpError(`there is no table ${name} in database ${db}`);
  }
  const isRequested = (supertable: string): boolean =>
    requested.includes(supertable) ||
    requested.some((name) => supertableOf.get(name) === supertable);
  return {
    supertables: supertables.filter(isRequested),
    normal: normal.filter((name) => requested.includes(name)),
  };
}

function optionsOf(row: Row): readonly (readonly [string, string | number])[] {
  return LISTED_OPTIONS.flatMap(({ name, syntax, column }) => {
    const value = syntax === 'keep' ? keepDays(row) : row[column!.name.toLowerCase()];
    if (value === undefined || value === null) return [];
    return [[name, typeof value === 'string' ? value : Number(value)] as const];
  });
}

/** The longest `keep` in a row of `show databases`. That column's name differs between versions of TDengine. */
export function keepDays(row: Row): number | undefined {
  const days = Object.entries(row).find(([name]) => name.startsWith('keep'))?.[1] ?? null;
  return days === null ? undefined : Math.max(...String(days).split(',').map(Number));
}

/**
 * Returns the `create database` options that the dumping user could not see. A restore uses the
 * server's defaults for them.
 */
export function hiddenOptions([database]: readonly DatabaseDef[]): readonly string[] {
  const visible = new Set(database?.options.map(([word]) => word));
  return database === undefined
    ? []
    : LISTED_OPTIONS.map(({ name }) => name).filter((name) => !visible.has(name));
}

/** The columns and tags of a table. */
export async function describe(
  catalog: CatalogReader,
  db: string,
  table: string,
): Promise<Pick<TableSchemaDef, 'columns' | 'tags'>> {
  const columns: ColumnDef[] = [];
  const tags: ColumnDef[] = [];
  for (const row of await catalog.rows(`describe ${printTableName({ db, name: table })}`)) {
    const type = typesByName.get(String(row['type']));
    if (type === undefined) throw new DumpError(`${db}.${table}: unknown type ${row['type']}`);
    const column = { name: String(row['field']), type, bytes: Number(row['length']) };
    (row['note'] === 'TAG' ? tags : columns).push(column);
  }
  return { columns, tags };
}

/** A supertable's own retention, which only `show create` reports. */
export async function keepOf(
  catalog: CatalogReader,
  db: string,
  supertable: string,
): Promise<Pick<TableSchemaDef, 'keep'>> {
  const sql = await definitionOf(catalog, `stable ${printTableName({ db, name: supertable })}`);
  const keep = / KEEP (\d+)$/.exec(sql)?.[1];
  return keep === undefined ? {} : { keep: Number(keep) };
}

/** The options that only `show create database` reports, such as `future`. They follow `blocks`. */
export async function furtherOptions(
  catalog: CatalogReader,
  db: string,
): Promise<DatabaseDef['options']> {
  const words = (await definitionOf(catalog, `database ${printName(db)}`)).toLowerCase().split(' ');
  const further = words.slice(words.lastIndexOf('blocks'));
  return DB_OPTIONS.filter(
    ({ name, printed }) => printed === 'if set' && further.includes(name),
  ).map(({ name, syntax }) => {
    const value = further[further.indexOf(name) + 1]!;
    return [name, syntax === 'size' ? value : Math.ceil(Number(value))];
  });
}

/** The result of `show create`; empty for TDengine, where it adds nothing. */
async function definitionOf(catalog: CatalogReader, subject: string): Promise<string> {
  if (!catalog.isTdnode) return '';
  const [row = {}] = await catalog.rows(`show create ${subject}`);
  return String(Object.values(row)[1]);
}
