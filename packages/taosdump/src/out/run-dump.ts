import * as fs from 'node:fs';
import { isStateTableName } from '@tdnode/common';
import { describeStored } from '@tdnode/sql';
import type { DumpCommand } from '../arguments.ts';
import { stateSupertableOf, withStates } from '../catalog/rollups.ts';
import type { UnreachableTables } from '../catalog/unreachable-tables.ts';
import { readCatalog, hiddenOptions } from '../catalog/read-catalog.ts';
import { schemaSql } from '../catalog/schema-sql.ts';
import { DumpError } from '../dump-error.ts';
import {
  DUMP_VERSION,
  DumpFolder,
  type DatabaseDef,
  type DumpScope,
  type FileRecord,
  type Manifest,
  type StatementDef,
} from '../format/manifest.ts';
import type { Outcome } from '../report/output.ts';
import { Progress } from '../report/progress.ts';
import type { Totals } from '../report/result-file.ts';
import type { DumpSource, Survey } from '../source/dump-source.ts';
import { runWorkers } from '../workers.ts';
import { dumpTags, dumpedChildren, type TagsRun } from './dump-tags.ts';
import { dumpUnit } from './dump-unit.ts';
import type { DumpRun } from './dump-run.ts';
import { planUnits, type Unit } from './plan-units.ts';
import { roundedCounts, roundingProblems } from './rounded-values.ts';

type Fit = (database: DatabaseDef) => DatabaseDef;

/**
 * Dumps schemas, tags and rows, resuming an interrupted dump if there is one. Each data file is
 * written atomically by one worker. `fit` may change each database's options before they are saved.
 */
export async function runDump(
  source: DumpSource,
  command: DumpCommand,
  print: (line: string) => void,
  fit: Fit = (database) => database,
): Promise<Outcome> {
  const folder = new DumpFolder(command.folder);
  const manifest = await beginOrResume(source, command, { folder, print, fit });
  const { omissions = [] } = manifest;
  for (const note of [...source.notes, ...omissions]) print(note);
  const done = new Set(folder.readProgress().map(({ file }) => file));
  const units: Unit[] = [];
  const lost = await source.findUnreachable(manifest.databases);
  const tagsRun = { source, folder, manifest, lost };
  for (const database of manifest.databases) {
    for (const schema of database.tables) {
      const children =
        schema.kind === 'normal'
          ? []
          : ((await dumpedChildren(tagsRun, database, schema)) ??
            (await dumpTags(tagsRun, database, schema)));
      units.push(...planUnits(database, schema, { children, scope: manifest.scope }));
    }
  }
  const remaining = command.schemaOnly
    ? []
    : reachable(units, lost).filter(({ file }) => !done.has(file));
  const progress = new Progress('dump out', remaining.length);
  const run: DumpRun = { source, command, folder, manifest, progress, print };
  await runWorkers(command.threads, remaining, (unit, worker) => dumpUnit(unit, run, worker));
  progress.stop();
  const statements = (await source.listStatements()).filter(({ db }) =>
    manifest.databases.some(({ name }) => name === db),
  );
  const lostRows = await checkStates({ source, manifest, lost }, statements, print);
  const records = folder.readProgress();
  const ended = new Date().toISOString();
  folder.writeManifest({ ...manifest, ended, statements, files: records.length });
  const users = await source.dumpUsers(folder, manifest.scope);
  if (users !== undefined) print(users);
  const rounded = roundedCounts(records)
    .values()
    .reduce((sum, count) => sum + count, 0);
  return {
    totals: { ...totalsOf(manifest.databases, records), rounded },
    problems: [...omissions, ...lost.warnings, ...lostRows, ...roundingProblems(records)],
  };
}

/** Removes unreachable tables from the units, and drops units that become empty. */
function reachable(units: readonly Unit[], lost: UnreachableTables): Unit[] {
  return units.flatMap((unit) => {
    const { name } = unit.database;
    if (!lost.hasAny(name)) return [unit];
    const tables = unit.tables.filter((table) => !lost.has(name, table));
    return tables.length === 0 ? [] : [{ ...unit, tables }];
  });
}

async function beginOrResume(
  source: DumpSource,
  command: DumpCommand,
  { folder, print, fit }: Pick<DumpRun, 'folder' | 'print'> & { readonly fit: Fit },
): Promise<Manifest> {
  const scope = scopeOf(command);
  const old = folder.readManifest();
  if (old?.ended !== undefined) {
    throw new DumpError(`${folder.path} already holds a complete dump; choose another folder`);
  }
  if (old !== undefined) {
    requireSameScope(old, command);
    folder.repairProgress();
    print(`resuming the dump of ${old.begun}`);
    return old;
  }
  const { notes, omissions, ...survey } = await (source.survey?.(scope, command.withSystem) ??
    surveyCatalog(source, scope, command.withSystem));
  for (const note of notes) print(note);
  const databases = survey.databases.map(fit);
  const manifest: Manifest = {
    version: DUMP_VERSION,
    server: await serverVersion(source),
    begun: new Date().toISOString(),
    ended: undefined,
    scope,
    databases,
    ...(omissions.length > 0 && { omissions }),
  };
  fs.writeFileSync(folder.filePath('dbs.sql'), schemaSql(databases, command.withoutProperties));
  folder.writeManifest(manifest);
  return manifest;
}

/** Throws DumpError unless the command is the one that began this dump. */
export function requireSameScope({ scope }: Manifest, command: DumpCommand): void {
  if (JSON.stringify(scope) === JSON.stringify(scopeOf(command))) return;
  throw new DumpError(
    `${command.folder} holds a dump that was started with other options; repeat them to resume, or choose another folder`,
  );
}

async function surveyCatalog(
  source: DumpSource,
  scope: DumpScope,
  withSystem: boolean,
): Promise<Survey> {
  const databases = await readSchemas(source, scope, withSystem);
  const hidden = hiddenOptions(databases).join(', ');
  const note = `only root can read these database options, so dbs.sql omits them: ${hidden}`;
  return { databases, notes: hidden === '' ? [] : [note], omissions: [] };
}

/** Rollups are restored only with their whole database, so only that has their states. */
async function readSchemas(
  source: DumpSource,
  scope: DumpScope,
  withSystem: boolean,
): Promise<readonly DatabaseDef[]> {
  const databases = await readCatalog(source.catalog, scope, withSystem);
  if (scope.tables !== undefined) return databases;
  const statements = await source.listStatements();
  return Promise.all(databases.map((database) => withStates(source.catalog, database, statements)));
}

/** Prints the rollups whose states are left out. Returns a problem for each that should have saved rows which the dump lacks. */
async function checkStates(
  { source, manifest: { databases }, lost }: Pick<TagsRun, 'source' | 'manifest' | 'lost'>,
  statements: readonly StatementDef[],
  print: DumpRun['print'],
): Promise<string[]> {
  const problems: string[] = [];
  for (const statement of statements) {
    const table = stateSupertableOf(statement);
    if (table === undefined) continue;
    const { tables } = databases.find(({ name }) => name === statement.db)!;
    if (lost.hasAny(statement.db) || !tables.some(({ name }) => name === table))
      print(
        `the states of ${describeStored(statement)} are left out, because this dump lacks a part of its database`,
      );
    else if ((await source.hasUnstoredRows?.(statement)) === true)
      problems.push(
        `this dump lacks expired rows whose window ${describeStored(statement)} has not stored yet; raise keep and dump again, or use backup database`,
      );
  }
  return problems;
}

async function serverVersion({ catalog }: DumpSource): Promise<string> {
  const [row = {}] = await catalog.rows('select server_version()');
  return String(Object.values(row)[0] ?? '');
}

function scopeOf(command: DumpCommand): DumpScope {
  const { databases, tables, from, to, schemaOnly, withoutProperties } = command;
  const { tablesPerFile, format, rest } = command;
  return {
    databases,
    tables,
    from,
    to,
    schemaOnly,
    withoutProperties,
    tablesPerFile,
    format,
    ...(rest !== undefined && { rest }),
  };
}

/** Counts the contents of the written files, without the states of rollups. */
function totalsOf(databases: readonly DatabaseDef[], records: readonly FileRecord[]): Totals {
  const schemas = databases
    .flatMap(({ tables }) => tables)
    .filter(({ name }) => !isStateTableName(name));
  const count = (kind: 'rows' | 'tags', of: (record: FileRecord) => number): number =>
    records
      .filter((record) => record.kind === kind && !isStateTableName(record.schema))
      .reduce((sum, record) => sum + of(record), 0);
  return {
    databases: databases.length,
    supertables: schemas.filter(({ kind }) => kind === 'stable').length,
    tables:
      schemas.filter(({ kind }) => kind === 'normal').length +
      count('tags', ({ tables }) => tables.length),
    rows: count('rows', ({ tables }) => tables.reduce((sum, { rows }) => sum + rows, 0)),
  };
}
