import { SqlState } from '../wire/errors.ts';
import type { StatementHost } from './statement.ts';

/** Tells the client if a write has repeated a timestamp of a table. PostgreSQL would keep both rows. */
export function warnOfRepeat(table: string | undefined, host: StatementHost): void {
  if (table === undefined) return;
  host.warn(
    SqlState.warning,
    `several rows for "${table}" have the same timestamp, and became one: to keep them apart, declare the columns that name their source as tags, as in create table … (ts timestamptz, v float8) tags (device text)`,
  );
}
