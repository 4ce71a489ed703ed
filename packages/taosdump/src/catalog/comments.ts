/** Table comments. They are in the manifest, because `dbs.sql` has neither child tables nor line breaks. */
import type { ClusterClient } from '@tdnode/client';
import { ErrorCode, TaosError } from '@tdnode/common';
import { printLiteral, printName, printTableName } from '@tdnode/sql';
import type { SelectedDatabase } from '../selection.ts';
import { clusterCatalog, type CatalogReader } from './catalog-reader.ts';

/** The comments of a database's tables and supertables, by name. */
export async function readComments(
  catalog: CatalogReader,
  db: string,
): Promise<Map<string, string>> {
  try {
    const rows = catalog.isTdnode ? await catalog.rows(`show ${printName(db)}.comments`) : [];
    return new Map(rows.map((row) => [String(row['table_name']), String(row['comment'])]));
  } catch (error) {
    // Release 0.2.0 has neither the statement nor comments.
    if (error instanceof TaosError && error.code === ErrorCode.TSC_SQL_SYNTAX_ERROR)
      return new Map();
    throw error;
  }
}

/** Sets the dumped comments of the chosen tables, except where a table has one already. Returns what failed. */
export async function restoreComments(
  client: ClusterClient,
  { def, db, schemas }: SelectedDatabase,
): Promise<readonly string[]> {
  if (def.comments === undefined) return [];
  const present = await readComments(clusterCatalog(client), db);
  const names = new Map(
    schemas.flatMap((one) => [[one.def.name, one.name] as const, ...one.tables]),
  );
  for (const [dumped, text] of def.comments) {
    const name = names.get(dumped);
    if (name === undefined || present.has(name)) continue;
    const table = printTableName({ db, name });
    try {
      await client.execute(
        `alter table ${table} comment ${printLiteral({ form: 'string', text })}`,
      );
    } catch (error) {
      if (!(error instanceof TaosError)) throw error;
      return [`the comments from ${table} on were not restored: ${error.detail ?? error.message}`];
    }
  }
  return [];
}
