/** Continuous queries: read from the cluster for a dump, and taken up again by a restore. */
import { answerRows, type ClusterClient } from '@tdnode/client';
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

/** Those that write into these databases. Who may not see them dumps none. */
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
    const { columns, rows } = await answerRows(await client.execute(sql));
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

/** The database of a table that is written as SQL has it, `db.table`. */
function databaseOf(table: string): string {
  const statement = parseStatement(`describe ${table}`);
  return (statement.kind === 'describe' && statement.table.db) || '';
}

/**
 * Creates them anew over their restored tables, behind whose last rows they go on. One that runs already stays. Returns a
 * sentence for each that could not be created, for example since what it reads is not there.
 */
export async function restoreStreams(
  client: ClusterClient,
  streams: readonly StreamDef[],
  renames: readonly Rename[],
): Promise<readonly string[]> {
  const sentences: string[] = [];
  const running = await shownPairs(client, 'show streams', ['dest table', 'sql']);
  for (const stream of streams) {
    const { db, table, sql } = renames.length === 0 ? stream : renameStream(stream, renames);
    if (running.has(table)) continue;
    try {
      await client.execute(`${headOf(stream, table)} as ${sql}`, {
        db,
        dialect: stream.dialect ?? 2,
      });
    } catch (error) {
      if (!(error instanceof TaosError)) throw error;
      if (error.code === ErrorCode.MND_TABLE_ALREADY_EXIST) continue;
      const why = error.detail ?? error.message;
      sentences.push(`the continuous query of ${table} was not restored, ${why}: ${sql}`);
    }
  }
  return sentences;
}

/** Stream names are unique in a cluster, so a query into a renamed table gets that table's name in front of its own. */
function headOf({ name, options = '', table: before }: StreamDef, table: string): string {
  if (name === undefined) return `create table ${table}`;
  const own = table === before ? name : `${table.replaceAll(/\W+/g, '_')}_${name}`;
  return `create stream ${printName(own)} ${options} into ${table}`;
}

/** The same query between the renamed tables. */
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
