/** Where a dump reads from: a TDnode cluster over RPC, or a server's REST API. */
import type { SqlClient } from '@tdnode/client';
import { isStateTableName } from '@tdnode/common';
import { clusterCatalog, type CatalogReader } from '../catalog/catalog-reader.ts';
import { hasUnstoredRows, stateTables } from '../catalog/rollups.ts';
import { findUnreachable, type UnreachableTables } from '../catalog/unreachable-tables.ts';
import { listStatements } from '../catalog/statements.ts';
import { dumpUsers } from '../catalog/users.ts';
import type {
  DatabaseDef,
  DumpFolder,
  DumpScope,
  StatementDef,
  TableSchemaDef,
} from '../format/manifest.ts';
import { childTables, type Children } from '../out/table-rows.ts';
import { unitRows, type TableRows, type UnitQuery, type UnitReading } from '../out/unit-rows.ts';

/** The schemas of a source, and what a dump of it will not have. */
export interface Survey {
  readonly databases: readonly DatabaseDef[];
  readonly notes: readonly string[];
  /** The tables and values that are left out, which make the dump incomplete. */
  readonly omissions: readonly string[];
}

/** Everything that a dump reads. */
export interface DumpSource {
  readonly catalog: CatalogReader;
  /** Caveats of this source, printed at the start of a dump. */
  readonly notes: readonly string[];
  /** Replaces reading the schemas from `catalog`, for a source that has other lists. */
  survey?(scope: DumpScope, withSystem: boolean): Promise<Survey>;
  findUnreachable(databases: readonly DatabaseDef[]): Promise<UnreachableTables>;
  childTables(db: string, schema: TableSchemaDef, lost: UnreachableTables): AsyncIterable<Children>;
  /** The rows of a file's tables, table after table and in time order. */
  unitRows(query: UnitQuery, reading: UnitReading): AsyncIterable<TableRows>;
  listStatements(): Promise<readonly StatementDef[]>;
  /** Omitted by a source without rollups. */
  hasUnstoredRows?(rollup: StatementDef): Promise<boolean>;
  /** Returns a message if users are left out. */
  dumpUsers(folder: DumpFolder, scope: DumpScope): Promise<string | undefined>;
  close(): Promise<void>;
}

/** A cluster, which gives every value exactly. */
export function clusterSource(client: SqlClient): DumpSource {
  return {
    catalog: clusterCatalog(client),
    notes: [],
    findUnreachable: (databases) => findUnreachable(client, databases),
    childTables: (db, schema, lost) =>
      isStateTableName(schema.name)
        ? stateTables(client, db, schema.name, lost)
        : childTables(client, db, schema, lost),
    unitRows: (query, reading) => unitRows(client, query, reading),
    listStatements: () => listStatements(clusterCatalog(client)),
    hasUnstoredRows: (rollup) => hasUnstoredRows(client, rollup),
    dumpUsers: (folder, scope) => dumpUsers(client, folder, scope),
    close: () => client.close(),
  };
}
