/** Continuous queries: read from the cluster for a dump, and taken up again by a restore. */
import { ErrorCode, TaosError } from '@tdnode/common';
import { answerRows, type ClusterClient } from '@tdnode/rpc';
import { parseStatement } from '@tdnode/sql';
import type { DatabaseDef, StreamDef } from '../format/manifest.ts';

/** Those that write into these databases. Who may not see them dumps none. */
export async function readStreams(
  client: ClusterClient,
  databases: readonly DatabaseDef[],
): Promise<readonly StreamDef[]> {
  const dumped = new Set(databases.map(({ name }) => name));
  const { columns, rows } = await shownStreams(client);
  const [table, sql] = ['dest table', 'sql'].map((head) =>
    columns.findIndex(({ name }) => name.toLowerCase() === head),
  );
  return rows
    .map((row) => ({ table: String(row[table!]), sql: String(row[sql!]) }))
    .map((stream) => ({ db: databaseOf(stream.table), ...stream }))
    .filter(({ db }) => dumped.has(db));
}

async function shownStreams(client: ClusterClient): ReturnType<typeof answerRows> {
  try {
    return await answerRows(await client.execute('show streams'));
  } catch (error) {
    if (error instanceof TaosError && error.code === ErrorCode.MND_NO_RIGHTS)
      return { columns: [], rows: [] };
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
): Promise<readonly string[]> {
  const sentences: string[] = [];
  for (const { db, table, sql } of streams) {
    try {
      await client.execute(`create table ${table} as ${sql}`, { db });
    } catch (error) {
      if (!(error instanceof TaosError)) throw error;
      if (error.code === ErrorCode.MND_TABLE_ALREADY_EXIST) continue;
      const why = error.detail ?? error.message;
      sentences.push(`the continuous query of ${table} was not restored, ${why}: ${sql}`);
    }
  }
  return sentences;
}
