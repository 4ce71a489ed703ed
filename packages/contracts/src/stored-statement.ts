import { ErrorCode, TaosError, invalidOperation, type SqlDialect } from '@tdnode/common';
import type { Session } from './services/catalog.ts';

/**
 * SQL that the cluster keeps and runs later, with everything that decides its meaning. Continuous
 * queries, topics, alert rules, sources, pipes and views have this form, also in backups and dumps.
 */
export interface StoredStatement {
  readonly sql: string;
  /** The owner. */
  readonly user: string;
  /** The database of unqualified names; empty or undefined if there is none. */
  readonly sessionDb: string | undefined;
  readonly timezone: string;
  readonly dialect: SqlDialect;
  /** Ms since 1970. It is the value of `now`, except in an alert rule or a view. */
  readonly created: number;
}

/** The most bytes of a stored text. */
export const STORED_SQL_BYTES = 16_384;

/** Throws if the text is too long to store. */
export function checkStoredLength(sql: string): void {
  if (Buffer.byteLength(sql) > STORED_SQL_BYTES)
    throw invalidOperation('sql too long', `the limit is ${STORED_SQL_BYTES} bytes`);
}

/** The session in which a stored statement runs. */
export function sessionOfStored({ user, sessionDb, timezone, dialect }: StoredStatement): Session {
  return { user, db: sessionDb === '' ? undefined : sessionDb, timezone, dialect, isStored: true };
}

/** The error for a view in a place that needs a table. */
export function notATableError(db: string, name: string): TaosError {
  return new TaosError(ErrorCode.MND_INVALID_TABLE_TYPE, undefined, {
    detail: `${db}.${name} is a view, and this statement needs a table`,
  });
}
