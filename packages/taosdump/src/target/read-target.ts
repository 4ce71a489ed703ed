/** Reads the cluster's databases and tables that have the names in a dump. */
import type { SqlClient } from '@tdnode/client';
import type { Precision } from '@tdnode/common';
import { printName } from '@tdnode/sql';
import { clusterCatalog } from '../catalog/catalog-reader.ts';
import { describe, keepDays } from '../catalog/read-catalog.ts';
import type { TableSchemaDef } from '../format/manifest.ts';

/** A child table or a normal table. */
export interface TargetTable {
  /** undefined for a normal table. */
  readonly supertable: string | undefined;
  /** Differs from that of every other table that ever had the name. */
  readonly identity: string;
}

/** A database of the cluster. */
export interface TargetDatabase {
  readonly name: string;
  readonly precision: Precision;
  readonly keepDays: number;
  readonly supertables: ReadonlySet<string>;
  readonly tables: ReadonlyMap<string, TargetTable>;
}

/** undefined if there is no such database. */
export async function readTarget(
  client: SqlClient,
  name: string,
): Promise<TargetDatabase | undefined> {
  const catalog = clusterCatalog(client);
  const row = (await catalog.rows('show databases')).find((one) => one['name'] === name);
  if (row === undefined) return undefined;
  const supertables = await catalog.rows(`show ${printName(name)}.stables`);
  const tables = new Map<string, TargetTable>();
  for (const table of await catalog.rows(`show ${printName(name)}.tables`))
    tables.set(String(table['table_name']), {
      supertable: String(table['stable_name'] ?? '') || undefined,
      identity: `${row['created_time']} ${table['created_time']} ${table['uid']}`,
    });
  return {
    name,
    precision: String(row['precision']) as Precision,
    keepDays: keepDays(row) ?? Infinity,
    supertables: new Set(supertables.map((one) => String(one['name']))),
    tables,
  };
}

/** The schema under that name; undefined if there is none. A child table counts as a normal one. */
export async function readTargetSchema(
  client: SqlClient,
  database: TargetDatabase | undefined,
  name: string,
): Promise<TableSchemaDef | undefined> {
  if (database === undefined) return undefined;
  const isSupertable = database.supertables.has(name);
  if (!isSupertable && !database.tables.has(name)) return undefined;
  const described = await describe(clusterCatalog(client), database.name, name);
  return { name, kind: isSupertable ? 'stable' : 'normal', ...described };
}
