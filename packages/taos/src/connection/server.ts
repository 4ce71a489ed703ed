/**
 * Whom a shell talks to: `SqlClient` of `@tdnode/rpc` is one, tests have their own. It follows the cluster by itself:
 * where a dnode went away, the next statement goes to another.
 */
import type { SqlDialect } from '@tdnode/common';
import type { SqlAnswer } from '@tdnode/contracts';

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
  /** Runs a statement; throws TaosError. The signal ends it here and there. */
  execute(sql: string, settings: StatementSettings): Promise<SqlAnswer>;
  close(): Promise<void>;
}
