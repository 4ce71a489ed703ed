/** How a server's `show` and `describe` results are read. */
import { collectRows, type CellValue, type SqlClient } from '@tdnode/client';
import { printName } from '@tdnode/sql';

/** A row by its column names in lower case. */
export type CatalogRow = Readonly<Record<string, CellValue>>;

/** The rows of `show stables` and `show tables`. */
export interface TableListing {
  readonly supertables: readonly CatalogRow[];
  readonly tables: readonly CatalogRow[];
}

/** A server's catalog. */
export interface CatalogReader {
  /** Whether `show create` may have options that TDengine lacks. Valid after the first statement. */
  readonly isTdnode: boolean;
  /** The complete result of a statement. */
  rows(sql: string): Promise<readonly CatalogRow[]>;
  /**
   * Lists the tables of a database, given its row in `show databases`. Child tables that are not
   * `named` may be omitted.
   */
  listTables(database: CatalogRow, named: readonly string[] | undefined): Promise<TableListing>;
}

/** The catalog of a cluster, over RPC. */
export function clusterCatalog(client: SqlClient): CatalogReader {
  const rows = async (sql: string): Promise<readonly CatalogRow[]> => {
    const result = await collectRows(await client.execute(sql));
    return catalogRows(
      result.columns.map(({ name }) => name),
      result.rows,
    );
  };
  return {
    isTdnode: true,
    rows,
    async listTables(database) {
      const db = printName(String(database['name']));
      return {
        supertables: await rows(`show ${db}.stables`),
        tables: await rows(`show ${db}.tables`),
      };
    },
  };
}

/** Keys rows by their column names. */
export function catalogRows(
  names: readonly string[],
  rows: readonly (readonly CellValue[])[],
): CatalogRow[] {
  const keys = names.map((name) => name.toLowerCase());
  return rows.map((values) => {
    const row: Record<string, CellValue> = {};
    keys.forEach((key, i) => (row[key] = values[i] ?? null));
    return row;
  });
}
