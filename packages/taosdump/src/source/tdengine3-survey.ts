/** Reads the schemas of a TDengine 3, and finds what TDnode cannot take over. */
import { TaosError, type Precision } from '@tdnode/common';
import { quoteName } from '@tdnode/sql';
import type { CatalogRow } from '../catalog/catalog-reader.ts';
import { wantedTables } from '../catalog/read-catalog.ts';
import { DumpError } from '../dump-error.ts';
import type { DatabaseDef, DumpScope, TableSchemaDef } from '../format/manifest.ts';
import type { Survey } from './dump-source.ts';
import { rowsOf } from './rest-catalog.ts';
import type { RestClient } from './rest-client.ts';
import { lostExtremes } from './tdengine3-extremes.ts';
import { systemRows } from './tdengine3-lists.ts';
import { databaseOptionsOf, fieldsOf } from './tdengine3-schema.ts';

const VIRTUAL_DATABASES: ReadonlySet<string> = new Set([
  'information_schema',
  'performance_schema',
]);
/** taosKeeper writes these. */
const SYSTEM_DATABASES: ReadonlySet<string> = new Set(['log', 'audit']);
/** The end of the name of a supertable that holds a TSMA's results. */
const TSMA_SUFFIX = '_tsma_res_stb_';
/** Each has a system table, whose first column is the name. */
const DEFINITIONS = ['streams', 'topics', 'views', 'tsmas', 'functions', 'users'] as const;

interface Findings {
  readonly notes: string[];
  readonly omissions: string[];
}

/** `withSystem` includes the databases `log` and `audit`. */
export async function surveyTdengine3(
  client: RestClient,
  scope: DumpScope,
  withSystem: boolean,
): Promise<Survey> {
  const all = (await systemRows(client, 'ins_databases')).filter(
    ({ name }) => !VIRTUAL_DATABASES.has(String(name)),
  );
  const missing = scope.databases?.find((wanted) => !all.some(({ name }) => name === wanted));
  if (missing !== undefined) throw new DumpError(`there is no database ${missing}`);
  const findings: Findings = { notes: [], omissions: [] };
  const databases: DatabaseDef[] = [];
  for (const row of all) {
    const name = String(row['name']);
    if (scope.databases?.includes(name) ?? (withSystem || !SYSTEM_DATABASES.has(name)))
      databases.push(await readDatabase(client, row, scope, findings));
  }
  for (const kind of DEFINITIONS)
    findings.notes.push(...(await definitionsNote(client, kind, databases)));
  return { databases, ...findings };
}

async function readDatabase(
  client: RestClient,
  row: CatalogRow,
  scope: DumpScope,
  findings: Findings,
): Promise<DatabaseDef> {
  const db = String(row['name']);
  const supertables = keyedBy('stable_name', await systemRows(client, 'ins_stables', db));
  const tables = keyedBy('table_name', await systemRows(client, 'ins_tables', db));
  const wanted = wantedTables(db, scope, {
    supertables: [...supertables.keys()],
    tables: [...tables.values()],
  });
  const schemas: TableSchemaDef[] = [];
  for (const name of [...wanted.supertables, ...wanted.normal]) {
    if (name.endsWith(TSMA_SUFFIX)) continue;
    const read = await readSchema(client, { db, name }, supertables.get(name) ?? tables.get(name)!);
    if (typeof read === 'string') {
      findings.omissions.push(`${db}.${name} is left out, because ${read}`);
      continue;
    }
    schemas.push(read);
    findings.omissions.push(...(await lostExtremes(client, db, read, scope)));
  }
  const names = new Set(schemas.map(({ name }) => name));
  const isDumped = ([name, { stable_name: supertable }]: [string, CatalogRow]): boolean =>
    names.has(name) ||
    (names.has(String(supertable)) &&
      (scope.tables?.some((one) => one === name || one === supertable) ?? true));
  const dumped = [...supertables, ...tables].filter(isDumped);
  const valuesOf = (column: string): [string, string][] =>
    dumped
      .filter(([, one]) => Boolean(one[column]))
      .map(([name, one]) => [name, String(one[column])]);
  const [comments, ttls] = [valuesOf('table_comment'), valuesOf('ttl')];
  return {
    name: db,
    precision: String(row['precision']) as Precision,
    options: databaseOptionsOf(row),
    tables: schemas,
    ...(comments.length > 0 && { comments }),
    ...(ttls.length > 0 && { ttls }),
  };
}

/** Returns the schema, or why TDnode cannot have it. `listed` is its row in `ins_stables` or `ins_tables`. */
async function readSchema(
  client: RestClient,
  { db, name }: { readonly db: string; readonly name: string },
  listed: CatalogRow,
): Promise<TableSchemaDef | string> {
  if (Boolean(listed['isvirtual']) || String(listed['type']).startsWith('VIRTUAL'))
    return 'it is virtual';
  const described = rowsOf(await client.query(`describe ${quoteName(db)}.${quoteName(name)}`));
  const expected = Number(listed['columns']) + Number(listed['tags'] ?? 0);
  if (described.length < expected)
    throw new DumpError(
      `the server describes ${described.length} of the ${expected} columns and tags of ${db}.${name}; raise taosAdapter's restfulRowLimit`,
    );
  const fields = fieldsOf(described);
  if (typeof fields === 'string') return fields;
  return { name, kind: fields.tags.length > 0 ? 'stable' : 'normal', ...fields };
}

/** Names the definitions of a kind that belong to these databases, or to none. */
async function definitionsNote(
  client: RestClient,
  kind: (typeof DEFINITIONS)[number],
  databases: readonly DatabaseDef[],
): Promise<string[]> {
  try {
    const names = rowsOf(await client.query(`select * from information_schema.ins_${kind}`))
      .filter(({ db_name, source_db }) => {
        const db = db_name ?? source_db ?? null;
        return db === null || databases.some(({ name }) => name === db);
      })
      .map((row) => String(Object.values(row)[0]))
      .filter((name) => kind !== 'users' || name !== 'root');
    return names.length === 0 ? [] : [`${kind} are not copied: ${names.join(', ')}`];
  } catch (error) {
    // The user may lack the right, and early releases lack some of these tables.
    if (!(error instanceof TaosError)) throw error;
    return [`${kind} are not copied, and could not be listed: ${error.message}`];
  }
}

function keyedBy(column: string, rows: readonly CatalogRow[]): Map<string, CatalogRow> {
  return new Map(rows.map((row) => [String(row[column]), row]));
}
