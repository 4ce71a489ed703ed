import type { DbOptions } from '@tdnode/common';
import type { MnodeService, TableMeta } from '@tdnode/contracts';
import { storedName, type CatalogCache } from './catalog-cache.ts';

/** What it takes to convert values for a table or supertable. */
export interface WriteTarget extends Pick<TableMeta, 'db' | 'name' | 'schema' | 'schemaUid'> {
  readonly isSupertable: boolean;
  /** Those of its database. */
  readonly options: DbOptions;
}

/** A table as the cache of writes has it, which may be outdated. */
export function cachedTarget(
  cache: CatalogCache,
  db: string,
  name: string,
): WriteTarget | undefined {
  const database = cache.databaseOrdinal(db);
  const table = cache.findTable(database, storedName(name));
  if (table < 0) return undefined;
  const { schema, schemaUid } = cache.schema(table);
  const isSupertable = cache.isSupertable(table);
  return { db, name, schema, schemaUid, isSupertable, options: cache.databaseOptions(database) };
}

/** Asks the mnode, and caches the tables that exist. Undefined if the database does not. */
export async function loadTargets(
  mnode: MnodeService,
  cache: CatalogCache,
  db: string,
  names: readonly string[],
): Promise<WriteTarget[] | undefined> {
  const { database, tables } = await cache.invalidator.fill(
    db,
    async () => {
      const meta = await mnode.database(db);
      const found = meta === undefined ? [] : await mnode.tables(db, names);
      return { database: meta, tables: found.filter((table) => table !== undefined) };
    },
    (found) => {
      if (found.database === undefined) cache.missingDatabase = db;
      else cache.addDatabase(found.database);
      for (const table of found.tables) cache.addTable(table);
    },
  );
  return database && tables.map((table) => targetOf(table, database.options));
}

/** A table of the mnode as a target. */
export function targetOf(table: TableMeta, options: DbOptions): WriteTarget {
  const { db, name, schema, schemaUid } = table;
  return { db, name, schema, schemaUid, isSupertable: table.kind === 'stable', options };
}
