/** The `comment`, `ttl` and `schema_lock` of tables. They are in the manifest, because `dbs.sql` has neither child tables nor line breaks. */
import type { SqlClient } from '@tdnode/client';
import { ErrorCode, TaosError } from '@tdnode/common';
import { OLDEST_RELEASE } from '@tdnode/contracts';
import { printLiteral, printName, printTableName } from '@tdnode/sql';
import { DumpError } from '../dump-error.ts';
import type { SelectedDatabase } from '../selection.ts';
import { clusterCatalog, type CatalogReader } from './catalog-reader.ts';

/** The plural of each names its `show` statement and its list in the manifest. */
type TableOption = 'comment' | 'ttl' | 'schema_lock';

/** The values of an option in a database, by the name of the table or supertable. */
export async function readTableOption(
  catalog: CatalogReader,
  db: string,
  option: TableOption,
): Promise<Map<string, string>> {
  try {
    const rows = catalog.isTdnode ? await catalog.rows(`show ${printName(db)}.${option}s`) : [];
    return new Map(rows.map((row) => [String(row['table_name']), String(row[option])]));
  } catch (error) {
    // Over REST, nothing else reveals a server that is too old.
    if (error instanceof TaosError && error.code === ErrorCode.TSC_SQL_SYNTAX_ERROR)
      throw new DumpError(
        `the server cannot show ${option}s: upgrade it to TDnode ${OLDEST_RELEASE} or later`,
      );
    throw error;
  }
}

/** Sets a dumped option of the chosen tables, except where a table has one already. Returns what failed. */
export async function restoreTableOption(
  client: SqlClient,
  { def, db, schemas }: SelectedDatabase,
  option: TableOption,
): Promise<readonly string[]> {
  const values = def[`${option}s`];
  if (values === undefined) return [];
  const present = await readTableOption(clusterCatalog(client), db, option);
  const names = new Map(
    schemas.flatMap((one) => [[one.def.name, one.name] as const, ...one.tables]),
  );
  for (const [dumped, text] of values) {
    const name = names.get(dumped);
    if (name === undefined || present.has(name)) continue;
    const table = printTableName({ db, name });
    const value = option === 'comment' ? printLiteral({ form: 'string', text }) : Number(text);
    try {
      await client.execute(`alter table ${table} ${option} ${value}`);
    } catch (error) {
      if (!(error instanceof TaosError)) throw error;
      return [
        `the ${option}s from ${table} on were not restored: ${error.detail ?? error.message}`,
      ];
    }
  }
  return [];
}
