/** Which databases and tables of a dump are restored or compared, and under which names. */
import * as fs from 'node:fs';
import { isStateTableName } from '@tdnode/common';
import { printName, printTableName } from '@tdnode/sql';
import type { Choice, Rename } from './arguments.ts';
import { DumpError } from './dump-error.ts';
import type { Dump } from './format/dump.ts';
import type { DatabaseDef, FileRecord, TableSchemaDef } from './format/manifest.ts';
import { planUnits } from './out/plan-units.ts';
import type { Totals } from './report/result-file.ts';

/** A supertable with its chosen child tables, or a normal table. */
export interface SelectedSchema {
  readonly database: DatabaseDef;
  readonly def: TableSchemaDef;
  /** Its database and its name in the cluster. */
  readonly db: string;
  readonly name: string;
  /** The chosen child tables, or the normal table: from the name in the dump to the name in the cluster. */
  readonly tables: ReadonlyMap<string, string>;
  readonly tagsFile: FileRecord | undefined;
  /** The files with rows of `tables`. */
  readonly rowFiles: readonly FileRecord[];
}

/** A chosen database. */
export interface SelectedDatabase {
  readonly def: DatabaseDef;
  /** Its name in the cluster. */
  readonly db: string;
  readonly schemas: readonly SelectedSchema[];
  /** The state supertables of its rollups. They are not among `schemas`. */
  readonly states: readonly SelectedSchema[];
}

/** What a command line chooses from a dump. */
export interface Selection {
  readonly dump: Dump;
  readonly databases: readonly SelectedDatabase[];
  readonly schemas: readonly SelectedSchema[];
  /** Whether only some tables are chosen. */
  readonly hasTableList: boolean;
  readonly renames: readonly Rename[];
}

/** Throws DumpError for a name that the dump lacks, and for two things that would get one name. */
export function select(dump: Dump, choice: Choice): Selection {
  const { renames } = choice;
  const { defs, tables } = chosenNames(dump, choice);
  const databases = defs.map((def) => selectDatabase(dump, def, tables, renames));
  for (const { db } of renames)
    if (!defs.some(({ name }) => name === db))
      throw new DumpError(`--rename: ${printName(db)} is not among the chosen databases`);
  requireDistinct(
    databases.map(({ db }) => db),
    (db) => `two databases would be named ${printName(db)}`,
  );
  const schemas = databases.flatMap((database) => database.schemas);
  return { dump, databases, schemas, hasTableList: tables !== undefined, renames };
}

/** Everything that has files: the schemas and the state supertables. */
export function schemasAndStates({ databases }: Selection): SelectedSchema[] {
  return databases.flatMap(({ schemas, states }) => [...schemas, ...states]);
}

/** The name in the cluster of a database, or of one of its tables. */
export function renamed(renames: readonly Rename[], db: string, table?: string): string {
  return renames.find((one) => one.db === db && one.table === table)?.name ?? table ?? db;
}

/** The rows of the chosen tables in a file. */
export function selectedRows({ tables }: SelectedSchema, record: FileRecord): number {
  return record.tables.reduce((sum, { name, rows }) => sum + (tables.has(name) ? rows : 0), 0);
}

/** Counts the selected databases, supertables, tables and rows. */
export function selectedTotals({ databases, schemas }: Selection): Totals {
  const totals = { databases: databases.length, supertables: 0, tables: 0, rows: 0 };
  for (const schema of schemas) {
    if (schema.def.kind === 'stable') totals.supertables++;
    totals.tables += schema.tables.size;
    for (const record of schema.rowFiles) totals.rows += selectedRows(schema, record);
  }
  return totals;
}

/** Operands are databases if the dump has them all, and otherwise a database and its tables. */
function chosenNames(
  { manifest, folder }: Dump,
  { databases: names, tables: listed, mayNameTables }: Choice,
): { readonly defs: readonly DatabaseDef[]; readonly tables: ReadonlySet<string> | undefined } {
  const isKnown = (name: string): boolean => manifest.databases.some((one) => one.name === name);
  const namesTables = mayNameTables && listed === undefined && names?.every(isKnown) === false;
  const wanted = namesTables ? names.slice(0, 1) : names;
  const tables = namesTables ? names.slice(1) : listed;
  for (const name of wanted ?? [])
    if (!isKnown(name)) throw new DumpError(`${folder.path} holds no database ${name}`);
  const defs = manifest.databases.filter(({ name }) => wanted?.includes(name) ?? true);
  if (tables !== undefined && defs.length !== 1)
    throw new DumpError('--tables needs exactly one database; name it with -D');
  return { defs, tables: tables === undefined ? undefined : new Set(tables) };
}

function selectDatabase(
  dump: Dump,
  database: DatabaseDef,
  wanted: ReadonlySet<string> | undefined,
  renames: readonly Rename[],
): SelectedDatabase {
  const db = renamed(renames, database.name);
  const files = new Map<string, FileRecord[]>(database.tables.map(({ name }) => [name, []]));
  for (const record of dump.records.filter((one) => one.db === database.name)) {
    if (files.get(record.schema)?.push(record) !== undefined) continue;
    throw new DumpError(
      `the manifest does not list ${record.db}.${record.schema}, to which ${record.file} belongs`,
    );
  }
  const nameOf = (table: string): string => renamed(renames, database.name, table);
  const chosen = database.tables.flatMap((def): SelectedSchema[] => {
    const records = files.get(def.name)!;
    const tagsFile = records.find(({ kind }) => kind === 'tags');
    const all = def.kind === 'normal' ? [def.name] : tagsFile?.tables.map(({ name }) => name);
    requireListed(dump, { database, def, children: all }, records);
    const isWhole = wanted?.has(def.name) ?? true;
    const names = all!.filter((name) => isWhole || wanted!.has(name));
    if (!isWhole && names.length === 0) return [];
    const tables = new Map(names.map((name) => [name, nameOf(name)]));
    const rowFiles = records.filter(
      (record) => record.kind === 'rows' && record.tables.some(({ name }) => tables.has(name)),
    );
    return [{ database, def, db, name: nameOf(def.name), tables, tagsFile, rowFiles }];
  });
  const schemas = chosen.filter(({ def }) => !isStateTableName(def.name));
  const states = chosen.filter(({ def }) => isStateTableName(def.name));
  const selected = { def: database, db, schemas, states };
  checkNames(selected, wanted, renames);
  return selected;
}

/** A progress.jsonl that lost lines would hide files of a dump that does not record their number. */
function requireListed(
  dump: Dump,
  schema: { database: DatabaseDef; def: TableSchemaDef; children: readonly string[] | undefined },
  records: readonly FileRecord[],
): void {
  const { database, def, children } = schema;
  const damaged = (what: string): DumpError =>
    new DumpError(`progress.jsonl of ${dump.folder.path} is damaged: it does not list ${what}`);
  if (children === undefined) throw damaged(`the child tables of ${database.name}.${def.name}`);
  const listed = new Set(records.map(({ file }) => file));
  for (const unit of planUnits(database, def, { children, scope: dump.manifest.scope }))
    if (!listed.has(unit.file) && fs.existsSync(dump.pathOf(unit))) throw damaged(unit.file);
}

function checkNames(
  { def, db, schemas }: SelectedDatabase,
  wanted: ReadonlySet<string> | undefined,
  renames: readonly Rename[],
): void {
  const has = (name: string): boolean =>
    schemas.some((schema) => schema.def.name === name || schema.tables.has(name));
  for (const name of wanted ?? [])
    if (!has(name))
      throw new DumpError(`the dump holds no table ${printTableName({ db: def.name, name })}`);
  const own = renames.filter((one) => one.db === def.name && one.table !== undefined);
  for (const { table } of own)
    if (!has(table!))
      throw new DumpError(
        `--rename: ${printTableName({ db: def.name, name: table! })} is not among the chosen tables`,
      );
  if (own.length === 0) return;
  requireDistinct(
    schemas.flatMap((schema) => [
      ...(schema.def.kind === 'stable' ? [schema.name] : []),
      ...schema.tables.values(),
    ]),
    (name) => `two tables would be named ${printTableName({ db, name })}`,
  );
}

function requireDistinct(names: readonly string[], message: (name: string) => string): void {
  const seen = new Set<string>();
  for (const name of names) {
    if (seen.has(name)) throw new DumpError(`--rename: ${message(name)}`);
    seen.add(name);
  }
}
