/**
 * What a door (REST, the shell's port) asks of the coordinator: run one statement for one
 * client. Doors know nothing of catalogs, vnodes or plans; the coordinator knows nothing of HTTP.
 */
import type { Batch, Precision, SqlDialect } from '@tdnode/common';
import type { LoginClient, ResultColumn, SqlConnection, UserMeta } from '@tdnode/contracts';
import type { StopSignal } from './stop-signal.ts';

/** Who asks, and how. One object a request; the service may keep nothing of it after its answer ended. */
export interface RequestContext {
  readonly user: string;
  /** With `user` the key of the memory that `use` has. Checked before the service is called. */
  readonly password: string;
  /** The database of `/rest/sql/{db}`: holds for this request only and never changes what `use` set. */
  readonly pathDb: string | undefined;
  /** The client's own zone; left out: the server's. */
  readonly timezone?: string | undefined;
  /** undefined: the user's dialect, or else the server's. That is for SQL that a client wrote; generated SQL names its dialect. */
  readonly dialect: SqlDialect | undefined;
  /** Aborted when the client went away: a running query may stop. */
  readonly signal: StopSignal | undefined;
  /** For `show connections` and the log. */
  readonly clientAddress: string;
  /** A connection keeps what `use` said by itself; without one it is kept here, by user and password. */
  readonly connection?: SqlConnection;
  /** What stands for the socket that the request came by: `use` holds there first. */
  readonly wire?: object;
}

/** The context of SQL that the product generates, whose results must not depend on anybody's choice of dialect. */
export type GeneratedSqlContext = RequestContext & { readonly dialect: SqlDialect };

/** A column of an answer. */
export interface AnswerColumn extends ResultColumn {
  /** DOUBLE only: reckoned from values, not one of them, so that its last digits say nothing. */
  readonly isReckoned?: boolean;
}

/**
 * A statement's answer. Rows come as batches of columns in the order of `columns`; a batch is the
 * caller's until it asks for the next one. Throwing while batches are drawn is an error in mid-stream.
 */
export type SqlResult =
  | {
      readonly kind: 'affected';
      readonly rows: number;
      /** Head the count instead of `affected_rows` (`alter … column` answers with the column's name). */
      readonly columns?: readonly ResultColumn[];
      /** What `use` chose, where the client keeps it. */
      readonly db?: string;
    }
  | {
      readonly kind: 'rows';
      readonly columns: readonly AnswerColumn[];
      /** The names of the first columns in TDengine 3, where they are others. */
      readonly version3Names?: readonly string[];
      /** Of TIMESTAMP columns that do not carry their own. */
      readonly precision: Precision;
      /** The dialect that the statement ran in, which decides how times are printed; left out: 2. */
      readonly dialect?: SqlDialect;
      readonly batches: AsyncIterable<Batch> | Iterable<Batch>;
    };

/** The coordinator as doors see it. */
export interface SqlService {
  /** Runs the statement in `sql` (the request's bytes, valid until the promise settles); throws TaosError. */
  execute(sql: Uint8Array, context: RequestContext): Promise<SqlResult>;
  /** Checks a password for a client; throws TaosError 3, or 9 where too many wait. */
  authenticate(user: string, password: string, client: LoginClient): Promise<UserMeta>;
  /** Whether this is known to be the user's password; false: `authenticate` can tell. */
  readonly isKnown?: (user: string, password: string) => boolean;
}
