import { ErrorCode, TaosError } from '@tdnode/common';
import type { NameCatalog } from '@tdnode/sql';

/**
 * Refuses a statement that could be meant for several databases. `chosen` are those that `use` has
 * selected at the client's address, the latest first, and `tables` are the statement's unqualified
 * names. A table that only an earlier choice has is no danger: the statement runs in the latest,
 * and reports it as missing.
 */
export async function refuseAmbiguousTables(
  tables: readonly string[],
  chosen: readonly string[],
  catalog: NameCatalog,
): Promise<void> {
  const [latest, ...earlier] = chosen;
  if (latest === undefined || tables.length === 0) return;
  const existing = [...(await catalog.tablesAmong(latest, tables))];
  if (existing.length === 0) return;
  const found = await Promise.all(earlier.map((db) => catalog.tablesAmong(db, existing)));
  for (const [i, [table]] of found.entries()) {
    if (table === undefined) continue;
    const cause = `this address has chosen both ${earlier[i]} and ${latest} with use, and each has a table ${table}`;
    const remedy = `name the database in the URL (/rest/sql/${latest}) or the statement (${latest}.${table})`;
    // In the message, because TDengine's clients show nothing else.
    throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED, `${cause}: ${remedy}`);
  }
}
