import { differingRowsMessage, type Repeat } from '@tdnode/coordinator';
import { PostgresError, SqlState } from '../wire/errors.ts';

/** Throws PostgresError if rows would become one, of which PostgreSQL would keep both. */
export function refuseDifferingRows(repeat: Repeat | undefined): void {
  if (repeat?.differs !== true) return;
  const message = differingRowsMessage(repeat.table, 'insert … on conflict');
  throw new PostgresError(SqlState.uniqueViolation, message);
}
