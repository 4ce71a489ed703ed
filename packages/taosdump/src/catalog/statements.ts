/** Lists a cluster's stored statements. */
import type { SqlDialect } from '@tdnode/common';
import { printName } from '@tdnode/sql';
import type { StatementDef, StreamDef } from '../format/manifest.ts';
import type { CatalogReader } from './catalog-reader.ts';

/** The stored statements that the user may list. */
export async function listStatements(catalog: CatalogReader): Promise<StatementDef[]> {
  const rows = await catalog.rows('show statements');
  const sources = rows.some(({ kind }) => kind === 'source')
    ? await catalog.rows('show sources')
    : [];
  const rules = rows.some(({ kind }) => kind === 'alert') ? await catalog.rows('show alerts') : [];
  const paused = new Set(
    rules.filter(({ status }) => status === 'paused').map((rule) => rule['alert_name']),
  );
  const clients = new Map(sources.map((source) => [source['name'], String(source['client_id'])]));
  return rows.map((row) => ({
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
    ...(row['kind'] === 'source' &&
      clients.has(row['name']) && { client: clients.get(row['name'])! }),
    ...(row['kind'] === 'alert' && paused.has(row['name']) && { isPaused: true }),
  }));
}

/** Converts a continuous query from a dump of release 0.2.0 or earlier. */
export function statementOfStream(stream: StreamDef): StatementDef {
  const { db, table, sql, name = '', options = '', dialect = 2 } = stream;
  const head = name === '' ? 'create table' : `create stream ${printName(name)} ${options} into`;
  const whole = `${head} ${table} as ${sql}`;
  return { kind: 'stream', name: name || table, db, sessionDb: db, dialect, sql: whole };
}
