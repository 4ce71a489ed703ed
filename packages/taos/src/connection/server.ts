/**
 * The shell's view of the server. `SqlClient` of `@tdnode/rpc` implements it, with failover to
 * another dnode; tests use stubs.
 */
import type { SqlDialect } from '@tdnode/common';
import type { RowImport, RowsImported, SqlCallResult } from '@tdnode/contracts';

/** How one statement runs. */
export interface StatementSettings {
  /** undefined: the user's dialect, or else the server's. The shell's own statements always name one. */
  readonly dialect: SqlDialect | undefined;
  readonly signal?: AbortSignal;
}

/** A connection to the cluster. */
export interface Server {
  /** The database in use. */
  readonly db: string | undefined;
  /** Runs a statement; throws TaosError. Aborting the signal also cancels it on the server. */
  execute(sql: string, settings: StatementSettings): Promise<SqlCallResult>;
  /** Stores the valid rows of a file. */
  importRows(rows: RowImport, settings: Pick<StatementSettings, 'signal'>): Promise<RowsImported>;
  /** The name of the user's dialect, or else of the server's. */
  defaultDialectName(): Promise<string>;
  close(): Promise<void>;
}
