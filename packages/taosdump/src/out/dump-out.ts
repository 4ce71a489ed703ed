import * as fs from 'node:fs';
import type { OutCommand } from '../arguments.ts';
import type { LostTables } from '../catalog/left-out.ts';
import { readCatalog, untoldOptions } from '../catalog/read-catalog.ts';
import { schemaSql } from '../catalog/schema-sql.ts';
import { DumpError } from '../dump-error.ts';
import {
  DUMP_VERSION,
  DumpFolder,
  type DatabaseDef,
  type DumpScope,
  type FileRecord,
  type Manifest,
} from '../format/manifest.ts';
import type { Outcome } from '../report/output.ts';
import { Progress } from '../report/progress.ts';
import type { Totals } from '../report/result-file.ts';
import type { DumpSource } from '../source/dump-source.ts';
import { runWorkers } from '../workers.ts';
import { dumpTags, knownChildren } from './dump-tags.ts';
import { dumpUnit } from './dump-unit.ts';
import type { OutRun } from './out-run.ts';
import { planUnits, type Unit } from './plan-units.ts';

/**
 * Dumps schemas, tags and rows, resuming an interrupted dump if there is one. Each data file is
 * written atomically by one worker.
 */
export async function dumpOut(
  source: DumpSource,
  command: OutCommand,
  say: (line: string) => void,
): Promise<Outcome> {
  const folder = new DumpFolder(command.folder);
  const manifest = await beginOrGoOn(source, command, { folder, say });
  for (const note of source.notes) say(note);
  const done = new Set(folder.readProgress().map(({ file }) => file));
  const units: Unit[] = [];
  const lost = await source.findLost(manifest.databases);
  const tagsRun = { source, folder, manifest, lost };
  for (const database of manifest.databases) {
    for (const schema of database.tables) {
      const children =
        schema.kind === 'normal'
          ? []
          : ((await knownChildren(tagsRun, database, schema)) ??
            (await dumpTags(tagsRun, database, schema)));
      units.push(...planUnits(database, schema, { children, scope: manifest.scope }));
    }
  }
  const left = command.schemaOnly
    ? []
    : reachable(units, lost).filter(({ file }) => !done.has(file));
  const progress = new Progress('dump out', left.length);
  const run: OutRun = { source, command, folder, manifest, progress, say };
  await runWorkers(command.threads, left, (unit, worker) => dumpUnit(unit, run, worker));
  progress.stop();
  const streams = await source.readStreams(manifest.databases);
  const records = folder.readProgress();
  const ended = new Date().toISOString();
  folder.writeManifest({ ...manifest, ended, streams, files: records.length });
  const users = await source.dumpUsers(folder, manifest.scope);
  if (users !== undefined) say(users);
  return {
    totals: totalsOf(manifest.databases, records),
    problems: lost.sentences,
  };
}

/** Removes unreachable tables from the units, and drops units that become empty. */
function reachable(units: readonly Unit[], lost: LostTables): Unit[] {
  return units.flatMap((unit) => {
    const { name } = unit.database;
    if (!lost.isAny(name)) return [unit];
    const tables = unit.tables.filter((table) => !lost.has(name, table));
    return tables.length === 0 ? [] : [{ ...unit, tables }];
  });
}

async function beginOrGoOn(
  source: DumpSource,
  command: OutCommand,
  { folder, say }: { readonly folder: DumpFolder; readonly say: (line: string) => void },
): Promise<Manifest> {
  const scope = scopeOf(command);
  const old = folder.readManifest();
  if (old?.ended !== undefined) {
    throw new DumpError(`${folder.path} already holds a complete dump; choose another folder`);
  }
  if (old !== undefined) {
    if (JSON.stringify(old.scope) !== JSON.stringify(scope)) {
      throw new DumpError(
        `${folder.path} holds a dump that was started with other options; repeat them to resume, or choose another folder`,
      );
    }
    folder.repairProgress();
    say(`resuming the dump of ${old.begun}`);
    return old;
  }
  const databases = await readCatalog(source.catalog, scope, command.withSystem);
  const untold = untoldOptions(databases);
  if (untold.length > 0)
    say(`only root can read these database options, so dbs.sql omits them: ${untold.join(', ')}`);
  const manifest: Manifest = {
    version: DUMP_VERSION,
    server: await serverVersion(source),
    begun: new Date().toISOString(),
    ended: undefined,
    scope,
    databases,
  };
  fs.writeFileSync(folder.place('dbs.sql'), schemaSql(databases, command.withoutProperties));
  folder.writeManifest(manifest);
  return manifest;
}

async function serverVersion({ catalog }: DumpSource): Promise<string> {
  const [row = {}] = await catalog.rows('select server_version()');
  return String(Object.values(row)[0] ?? '');
}

function scopeOf(command: OutCommand): DumpScope {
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

/** Counts the contents of the written files. */
function totalsOf(databases: readonly DatabaseDef[], records: readonly FileRecord[]): Totals {
  const schemas = databases.flatMap(({ tables }) => tables);
  const count = (kind: 'rows' | 'tags', of: (record: FileRecord) => number): number =>
    records.filter((record) => record.kind === kind).reduce((sum, record) => sum + of(record), 0);
  return {
    databases: databases.length,
    stables: schemas.filter(({ kind }) => kind === 'stable').length,
    tables:
      schemas.filter(({ kind }) => kind === 'normal').length +
      count('tags', ({ tables }) => tables.length),
    rows: count('rows', ({ tables }) => tables.reduce((sum, { rows }) => sum + rows, 0)),
  };
}
