import { ErrorCode, TaosError } from '@tdnode/common';
import { findCatalogTable } from '@tdnode/coordinator';
import type { StatementHost } from './statement.ts';

/**
 * The tables of the current database that a statement names, and that hide the catalog's. Agents
 * that monitor a PostgreSQL write to tables such as `pg_locks` and `pg_stat_database`.
 */
export async function ownTablesIn(text: string, host: StatementHost): Promise<readonly string[]> {
  const canBeHidden = (name: string): boolean => {
    const table = findCatalogTable(undefined, name);
    return table !== undefined && (table.isAlwaysEmpty || name.startsWith('pg_stat'));
  };
  const names = [...new Set(text.toLowerCase().match(/(?<![\w.])pg_\w+/g))].filter(canBeHidden);
  if (names.length === 0 || host.database === undefined) return [];
  try {
    const catalog = host.service.catalog(host.user);
    if ((await catalog.database(host.database)) === undefined) return [];
    return (await catalog.tables(host.database, names)).map(({ name }) => name);
  } catch (error) {
    if (error instanceof TaosError && error.code === ErrorCode.MND_NO_RIGHTS) return [];
    throw error;
  }
}
