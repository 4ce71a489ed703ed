/** Lists a cluster's stored statements. */
import { ErrorCode, TaosError, type SqlDialect } from '@tdnode/common';
import { parsePrintedTableName, printName } from '@tdnode/sql';
import type { StatementDef, StreamDef } from '../format/manifest.ts';
import type { CatalogReader, CatalogRow } from './catalog-reader.ts';

/** The stored statements that the user may list. */
export interface StatementListing {
  readonly statements: readonly StatementDef[];
  /** The server lacks `show statements` and `restore statement`, like release 0.2.0. */
  readonly isOldServer: boolean;
}

/** An old server gives only its continuous queries, and not the context of their text. */
export async function listStatements(catalog: CatalogReader): Promise<StatementListing> {
  const rows = await rowsUnless(catalog, 'show statements', ErrorCode.TSC_SQL_SYNTAX_ERROR);
  if (rows === undefined) return { statements: await listStreams(catalog), isOldServer: true };
  const sources = rows.some(({ kind }) => kind === 'source')
    ? await catalog.rows('show sources')
    : [];
  const rules = rows.some(({ kind }) => kind === 'alert') ? await catalog.rows('show alerts') : [];
  const paused = new Set(
    rules.filter(({ status }) => status === 'paused').map((rule) => rule['alert_name']),
  );
  const statements = rows.map((row) => ({
    kind: row['kind'] as StatementDef['kind'],
    name: String(row['name']),
    db: String(row['db_name']),
    sql: String(row['sql']),
    user: String(row['owner']),
    ownerMayRun: Number(row['owner_may_run']) === 1,
    sessionDb: String(row['default_db']),
    timezone: String(row['timezone']),
    dialect: Number(row['dialect']) as SqlDialect,
    created: Number(row['create_time']),
    ...(row['kind'] === 'source' && clientOf(sources.find(({ name }) => name === row['name']))),
    ...(row['kind'] === 'alert' && paused.has(row['name']) && { isPaused: true }),
  }));
  return { statements, isOldServer: false };
}

/** Release 0.3.0 does not list client ids. */
function clientOf(source: CatalogRow | undefined): Pick<StatementDef, 'client'> {
  const client = source?.['client_id'];
  return typeof client === 'string' ? { client } : {};
}

async function listStreams(catalog: CatalogReader): Promise<StatementDef[]> {
  const streams = (await rowsUnless(catalog, 'show streams', ErrorCode.MND_NO_RIGHTS)) ?? [];
  const details = streams.length === 0 ? [] : await catalog.rows('show cluster streams');
  return streams.map((row) => {
    const table = String(row['dest table']);
    const own = details.find((one) => one['table_name'] === table) ?? {};
    return statementOfStream({
      db: parsePrintedTableName(table).db ?? '',
      table,
      sql: String(row['sql']),
      dialect: Number(own['dialect'] ?? 2) as SqlDialect,
      name: String(own['stream_name'] ?? ''),
      options: String(own['options'] ?? ''),
    });
  });
}

/** Converts a continuous query as release 0.2.0 listed and dumped it. */
export function statementOfStream(stream: StreamDef): StatementDef {
  const { db, table, sql, name = '', options = '', dialect = 2 } = stream;
  const head = name === '' ? 'create table' : `create stream ${printName(name)} ${options} into`;
  const whole = `${head} ${table} as ${sql}`;
  return { kind: 'stream', name: name || table, db, sessionDb: db, dialect, sql: whole };
}

/** The rows of a statement, or undefined if it fails with `code`. */
async function rowsUnless(
  catalog: CatalogReader,
  sql: string,
  code: number,
): Promise<readonly CatalogRow[] | undefined> {
  try {
    return await catalog.rows(sql);
  } catch (error) {
    if (error instanceof TaosError && error.code === code) return undefined;
    throw error;
  }
}
