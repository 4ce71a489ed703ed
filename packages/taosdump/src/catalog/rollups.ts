/**
 * The states of rollups in a dump. A state supertable is dumped like any other, except that its tag
 * holds the name of the source table, because a uid means nothing in another cluster.
 */
import { collectRows, type SqlClient } from '@tdnode/client';
import { SqlType, stateSupertableName } from '@tdnode/common';
import type { ColumnDef } from '@tdnode/parquet';
import { parseStored, printName, printTableName } from '@tdnode/sql';
import type { DatabaseDef, StatementDef } from '../format/manifest.ts';
import { childTables, type Children } from '../out/table-rows.ts';
import { clusterCatalog, type CatalogReader } from './catalog-reader.ts';
import { describe } from './read-catalog.ts';
import type { UnreachableTables } from './unreachable-tables.ts';

const SOURCE_UID: ColumnDef = { name: 'source', type: SqlType.BIGINT, bytes: 8 };
const SOURCE_NAME: ColumnDef = { name: 'source', type: SqlType.NCHAR, bytes: 192 };

/** The name of the state supertable, if the statement creates a rollup. */
export function stateSupertableOf(stored: StatementDef): string | undefined {
  const statement = stored.kind === 'tsma' ? parseStored(stored) : undefined;
  return statement?.kind === 'createRollup' ? stateSupertableName(statement.name) : undefined;
}

/** Adds the state supertables of its rollups to a database. */
export async function withStates(
  catalog: CatalogReader,
  database: DatabaseDef,
  statements: readonly StatementDef[],
): Promise<DatabaseDef> {
  const tables = [...database.tables];
  for (const statement of statements) {
    const name = stateSupertableOf(statement);
    if (name === undefined || statement.db !== database.name) continue;
    const { columns } = await describe(catalog, database.name, name);
    tables.push({ name, kind: 'stable', columns, tags: [SOURCE_NAME] });
  }
  return { ...database, tables };
}

/** Yields a state supertable's child tables, except those whose source table is dropped. */
export async function* stateTables(
  client: SqlClient,
  db: string,
  name: string,
  lost: UnreachableTables,
): AsyncGenerator<Children> {
  const listed = await clusterCatalog(client).rows(`show ${printName(db)}.tables`);
  const nameByUid = new Map(listed.map((row) => [Number(row['uid']), String(row['table_name'])]));
  for await (const children of childTables(client, db, { name, tags: [SOURCE_UID] }, lost)) {
    const names: string[] = [];
    const sources: Uint8Array[] = [];
    for (const [i, child] of children.names.entries()) {
      const source = nameByUid.get(Number(children.tags[0]![i]));
      if (source === undefined) continue;
      names.push(child);
      sources.push(Buffer.from(source));
    }
    yield { names, tags: [sources] };
  }
}

/** Whether a rollup answers for expired rows that it has no state of yet. A dump has neither. */
export async function hasUnstoredRows(client: SqlClient, stored: StatementDef): Promise<boolean> {
  const rollup = stored.kind === 'tsma' ? parseStored(stored) : undefined;
  if (rollup?.kind !== 'createRollup' || rollup.functions === undefined) return false;
  const { db, timezone = 'UTC' } = stored;
  const timeOf = async (sql: string): Promise<bigint | undefined> => {
    const { rows } = await collectRows(await client.execute(sql, { dialect: 3, timezone }));
    const time = rows[0]?.[0];
    return typeof time === 'number' || typeof time === 'bigint' ? BigInt(time) : undefined;
  };
  const source = printTableName({ db, name: rollup.on.name });
  const states = printTableName({ db, name: stateSupertableName(rollup.name) });
  const firstRow = await timeOf(`select /*+ skip_tsma() */ first(_c0) from ${source}`);
  const lastState = await timeOf(`select last(_c0) from ${states}`);
  const range = `_c0 >= ${lastState ?? 0} and _c0 < ${firstRow ?? 'now'}`;
  const { amount, unit } = rollup.interval;
  const windows = `select _wstart as w, count(*) as n from ${source} where ${range} interval(${amount}${unit})`;
  const lastWindow = await timeOf(`select max(w) from (${windows})`);
  return lastWindow !== undefined && lastWindow > (lastState ?? -Infinity);
}
