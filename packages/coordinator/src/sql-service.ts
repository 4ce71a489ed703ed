/**
 * The interface through which an endpoint (REST, the shell's port) runs one statement for one
 * client. Endpoints know nothing of catalogs, vnodes or plans, and the coordinator knows nothing of
 * HTTP.
 */
import type {
  Account,
  Batch,
  Intake,
  MissingHistory,
  Precision,
  SqlDialect,
  StopSignal,
} from '@tdnode/common';
import type { LoginClient, ResultColumn, SqlConnection, UserMeta } from '@tdnode/contracts';
import type { LoginSource } from '@tdnode/rpc';
import type { BoundValue } from '@tdnode/sql';
import type { SharedChange } from './correct/shared-change.ts';

/**
 * The client and settings of one request. The service must not retain it after the result has
 * ended.
 */
export interface RequestContext {
  /**
   * Set by the coordinator: the account that is charged for a long statement's syntax tree, until
   * the query's own account takes over.
   */
  readonly parsing?: Account;
  readonly user: string;
  /** Already verified by the caller. With `user` and `clientAddress`, it keys the database selected by `use`. */
  readonly password: string;
  /**
   * The database of `/rest/sql/{db}`. It applies only to this request and does not change what
   * `use` selected.
   */
  readonly pathDb: string | undefined;
  /** The client's time zone. Default: the server's. */
  readonly timezone?: string | undefined;
  /** If undefined, the user's dialect applies, or else the server's. Generated SQL must set it. */
  readonly dialect: SqlDialect | undefined;
  /** The client cannot be an application for TDengine 2.1, so the server's dialect for drivers applies. */
  readonly isDriver?: boolean;
  /** The client wrote another language, so an error does not suggest a dialect. */
  readonly isTranslated?: boolean;
  /**
   * The change is not listed for `undo`. Set when the server deletes from its own tables, which no
   * user should undo.
   */
  readonly isUnlisted?: boolean;
  /** Set by the coordinator, for the statements of `executeAsOneChange`. */
  readonly sharedChange?: SharedChange;
  /** If undefined, the user's. */
  readonly missingHistory?: MissingHistory | undefined;
  /** Aborted when the client disconnects, which cancels a running query. */
  readonly signal: StopSignal | undefined;
  /** The seconds that a query may take. It cannot extend `queryTimeout`. */
  readonly timeoutSeconds?: number | undefined;
  /** For `show connections` and the log. */
  readonly clientAddress: string;
  /**
   * Set for a client of a connection-based protocol, which tracks its own current database. For
   * other clients, the coordinator tracks it by login and address.
   */
  readonly connection?: SqlConnection;
  /**
   * Any object that identifies the request's socket. A `use` on the same socket takes precedence
   * over those that the same login and address ran on others.
   */
  readonly socket?: object | undefined;
  /** No earlier `use` applies, and none is remembered: a proxy shares the socket among its clients. */
  readonly isStateless?: boolean;
  /** The TDengine release whose response format the client reads, if any; see `result-layouts.ts`. */
  readonly responseFormat?: 2 | 3 | undefined;
}

/** What decides the dialect of a request. */
export type DialectRequest = Pick<RequestContext, 'user' | 'dialect' | 'isDriver'>;

/**
 * The context of generated SQL, whose results must not depend on the user's or the server's
 * dialect.
 */
export type GeneratedSqlContext = RequestContext & { readonly dialect: SqlDialect };

/** A column of a result. */
export interface SqlResultColumn extends ResultColumn {
  /**
   * DOUBLE only: the values are computed instead of stored, so their last digits are not
   * significant.
   */
  readonly isComputed?: boolean;
}

/**
 * Reads a streamed result. `next` may be given the most rows that are wanted. A select then keeps the
 * rest of a batch, on disk if its client pauses; other statements ignore the number.
 */
export type ResultReader = AsyncIterator<Batch, unknown, number | undefined>;

/** Rejects with TaosError unless the user may still read all that a result comes from. */
export type RightsCheck = () => Promise<void>;

/**
 * The result of a statement. Rows come in batches whose vectors follow `columns`, and a batch is
 * valid until the next is read. Reading may throw in mid-stream.
 */
export type SqlResult =
  | {
      readonly kind: 'affected';
      readonly rows: number;
      /** See `Inserted`. */
      readonly discarded?: number;
      /** The id under which a `delete` or `update` can be undone. */
      readonly changeId?: number;
      /** A risk that the statement leaves, and its remedy. */
      readonly warning?: string;
      /**
       * Replaces `affected_rows` as the count's column name. `alter … column` returns the altered
       * column's name.
       */
      readonly columns?: readonly ResultColumn[];
      /** The database that `use` selected, for a client that tracks it itself. */
      readonly db?: string;
    }
  | {
      readonly kind: 'rows';
      readonly columns: readonly SqlResultColumn[];
      /** The precision of TIMESTAMP columns that have none of their own. */
      readonly precision: Precision;
      /**
       * The dialect that the statement ran in, which decides how timestamps are printed. Default:
       * 2.
       */
      readonly dialect?: SqlDialect;
      /** Why the result may be incomplete. */
      readonly warning?: string;
      /** A protocol whose clients fetch a result in parts must call it for each fetch. */
      readonly checkRights?: RightsCheck | undefined;
      readonly batches: AsyncIterable<Batch> | readonly Batch[];
    };

/** The coordinator's interface for endpoints. */
export interface SqlService extends Intake {
  /**
   * Runs the statement in `sql`, which must stay valid until the promise settles. Throws TaosError.
   * `values` are those of its `?` placeholders.
   */
  execute(
    sql: Uint8Array,
    context: RequestContext,
    values?: readonly BoundValue[],
  ): Promise<SqlResult>;
  /**
   * Verifies a client's password. Throws RPC_AUTH_FAILURE if it is wrong, or RPC_TOO_SLOW if too
   * many checks are pending.
   */
  authenticate(user: string, password: string, client: LoginClient): Promise<UserMeta>;
  /**
   * Every port calls it after it has verified root's default password. Returns undefined if the
   * client may use that; otherwise the promise may reject with DefaultPasswordError.
   */
  admitDefaultPassword(source: LoginSource): Promise<void> | undefined;
  /** Whether the password is already known to be valid. If false, call `authenticate`. */
  readonly isKnown?: (user: string, password: string) => boolean;
}
