/** Dumps and restores continuous queries. */
import { collectRows, type ClusterClient } from '@tdnode/client';
import { ErrorCode, TaosError } from '@tdnode/common';
import {
  parseStatement,
  printName,
  printStatement,
  printTableName,
  type SelectStatement,
} from '@tdnode/sql';
import type { Rename } from '../arguments.ts';
import type { DatabaseDef, StreamDef } from '../format/manifest.ts';
import { renamed } from '../selection.ts';

/**
 * Returns the continuous queries that write into these databases; none if the user may not list
 * them.
 */
export async function readStreams(
  client: ClusterClient,
  databases: readonly DatabaseDef[],
): Promise<readonly StreamDef[]> {
  const dumped = new Set(databases.map(({ name }) => name));
  const selects = await shownPairs(client, 'show streams', ['dest table', 'sql']);
  const dialects = await shownPairs(client, 'show cluster streams', ['table_name', 'dialect']);
  const names = await shownPairs(client, 'show cluster streams', ['table_name', 'stream_name']);
  const options = await shownPairs(client, 'show cluster streams', ['table_name', 'options']);
  return [...selects]
    .map(([table, sql]): StreamDef => ({
      db: databaseOf(table),
      table,
      sql,
      ...(dialects.get(table) === '3' ? { dialect: 3 } : {}),
      ...(names.get(table) ? { name: names.get(table)!, options: options.get(table)! } : {}),
    }))
    .filter(({ db }) => dumped.has(db));
}

/** Two columns of a listing, as keys and values. Empty for a user who may not see it, and on a server that lacks the second. */
async function shownPairs(
  client: ClusterClient,
  sql: string,
  names: readonly [string, string],
): Promise<ReadonlyMap<string, string>> {
  try {
    const { columns, rows } = await collectRows(await client.execute(sql));
    const [key, value] = names.map((wanted) =>
      columns.findIndex(({ name }) => name.toLowerCase() === wanted),
    );
    if (value === -1) return new Map();
    return new Map(rows.map((row) => [String(row[key!]), String(row[value!])]));
  } catch (error) {
    if (error instanceof TaosError && error.code === ErrorCode.MND_NO_RIGHTS) return new Map();
    throw error;
  }
}

/** Returns the database of a qualified SQL name, `db.table`. */
function databaseOf(table: string): string {
  const statement = parseStatement(`describe ${table}`);
  return (statement.kind === 'describe' && statement.table.db) || '';
}

/**
 * Recreates the continuous queries over their restored tables; each resumes after its table's last
 * row. Queries that are already running are kept. Returns a warning for each that could not be
 * created, for example because its source is missing.
 */
export async function restoreStreams(
  client: ClusterClient,
  streams: readonly StreamDef[],
  renames: readonly Rename[],
): Promise<readonly string[]> {
  const warnings: string[] = [];
  const running = await shownPairs(client, 'show streams', ['dest table', 'sql']);
  for (const stream of streams) {
    const { db, table, sql } = renames.length === 0 ? stream : renameStream(stream, renames);
    if (running.has(table)) continue;
    try {
      await client.execute(`${createClauseOf(stream, table)} as ${sql}`, {
        db,
        dialect: stream.dialect ?? 2,
      });
    } catch (error) {
      if (!(error instanceof TaosError)) throw error;
      if (error.code === ErrorCode.MND_TABLE_ALREADY_EXIST) continue;
      const why = error.detail ?? error.message;
      warnings.push(`the continuous query of ${table} was not restored, ${why}: ${sql}`);
    }
  }
  return warnings;
}

/**
 * Returns the statement up to `as`. Stream names are unique in a cluster, so a query into a renamed
 * table is prefixed with that table's name.
 */
function createClauseOf({ name, options = '', table: before }: StreamDef, table: string): string {
  if (name === undefined) return `create table ${table}`;
  const own = table === before ? name : `${table.replaceAll(/\W+/g, '_')}_${name}`;
  return `create stream ${printName(own)} ${options} into ${table}`;
}

/** Applies the renames to a query's source and destination tables. */
function renameStream(stream: StreamDef, renames: readonly Rename[]): StreamDef {
  const statement = parseStatement(`create table ${stream.table} as ${stream.sql}`, {
    dialect: stream.dialect ?? 2,
  });
  if (statement.kind !== 'createStream') return stream;
  const nameOf = ({ db = stream.db, name }: { db: string | undefined; name: string }) => ({
    db: renamed(renames, db),
    name: renamed(renames, db, name),
  });
  const renameSelect = (select: SelectStatement): SelectStatement => ({
    ...select,
    branches: select.branches.map((branch) => ({
      ...branch,
      from: branch.from.map((item) =>
        item.kind === 'subquery'
          ? { ...item, select: renameSelect(item.select) }
          : { ...item, ...nameOf(item) },
      ),
    })),
  });
  const table = nameOf(statement.table);
  const sql = printStatement(renameSelect(statement.select));
  return { db: table.db, table: printTableName(table), sql };
}
