/** Dumps the child tables of a supertable and their tags to a tags file. */
import type { UnreachableTables } from '../catalog/unreachable-tables.ts';
import { DataFile } from '../format/parquet-writer.ts';
import { readDataFile } from '../format/parquet-reader.ts';
import type {
  DatabaseDef,
  DumpFolder,
  DumpScope,
  Manifest,
  TableRecord,
  TableSchemaDef,
} from '../format/manifest.ts';
import { TableDigest } from '../format/table-digest.ts';
import type { DumpSource } from '../source/dump-source.ts';
import { tagsFile } from './plan-units.ts';
import { roundedField } from './rounded-values.ts';

/** The inputs of `dumpTags` and `dumpedChildren`. */
export interface TagsRun {
  readonly source: DumpSource;
  readonly folder: DumpFolder;
  readonly manifest: Manifest;
  readonly lost: UnreachableTables;
}

/** Returns the child tables in a completed tags file, or undefined if it has not been written. */
export async function dumpedChildren(
  { folder }: TagsRun,
  { name: db }: DatabaseDef,
  { name, tags }: TableSchemaDef,
): Promise<readonly string[] | undefined> {
  const file = tagsFile(db, name);
  if (!folder.readProgress().some((record) => record.file === file)) return undefined;
  const names: string[] = [];
  for await (const group of readDataFile(folder.filePath(file), tags))
    for (const run of group.runs) names.push(run.name);
  return names;
}

/** Writes the tags file and returns the names of the child tables. */
export async function dumpTags(
  { source, folder, manifest, lost }: TagsRun,
  database: DatabaseDef,
  schema: TableSchemaDef,
): Promise<readonly string[]> {
  const file = tagsFile(database.name, schema.name);
  const out = new DataFile({
    path: folder.filePath(file),
    columns: schema.tags,
    precision: database.precision,
    requiredAt: -1,
    notes: { 'tdnode.db': database.name, 'tdnode.stable': schema.name },
  });
  const tables: TableRecord[] = [];
  const roundedCounts = schema.tags.map(() => 0);
  try {
    for await (const { names, tags, rounded } of source.childTables(database.name, schema, lost)) {
      names.forEach((name, i) => {
        if (!isSelected(name, schema.name, manifest.scope)) return;
        const row = tags.map((cells) => [cells[i]!]);
        out.add(name, row, 1);
        rounded?.forEach((rows, tag) => (roundedCounts[tag]! += Number(rows.has(i))));
        const digest = new TableDigest(schema.tags.length);
        digest.add(row, 0, 1);
        tables.push({ name, rows: 1, crc: digest.hex() });
      });
    }
  } catch (error) {
    out.abandon();
    throw error;
  }
  const bytes = out.finish();
  folder.addProgress({
    file,
    db: database.name,
    schema: schema.name,
    kind: 'tags',
    bytes,
    tables,
    ...roundedField(schema.tags, roundedCounts),
  });
  return tables.map(({ name }) => name);
}

/** Naming a supertable selects all its child tables. */
function isSelected(table: string, supertable: string, { tables }: DumpScope): boolean {
  return tables === undefined || tables.includes(supertable) || tables.includes(table);
}
