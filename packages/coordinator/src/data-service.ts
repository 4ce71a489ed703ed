/** The coordinator as protocol adapters see it: their only route to data and metadata. */
import type { Account, SqlDialect, StopSignal } from '@tdnode/common';
import type {
  LoginClient,
  RowWrite,
  RowsWritten,
  ScramChallenge,
  ScramLogin,
  ScramProof,
  SqlCaller,
  SqlWelcome,
  UserMeta,
} from '@tdnode/contracts';
import type { QueryMemory } from '@tdnode/query';
import type { NameCatalog, ParameterTypes, Statement } from '@tdnode/sql';
import type { Catalog } from './catalog/catalog.ts';
import type {
  Consumer,
  ConsumerOptions,
  Subscription,
  SubscriptionSource,
} from './feed/feed-types.ts';
import type { SubscriptionStart } from './feed/subscription.ts';
import type { Describable } from './select/described-select.ts';
import type { SupertableRead } from './select/read-supertables.ts';
import type {
  DialectRequest,
  GeneratedSqlContext,
  RequestContext,
  SqlResult,
  SqlService,
} from './sql-service.ts';
import type { TableAccess, TableCaller } from './tables/table-access.ts';
import type { PointOptions } from './write/points/point-catalog.ts';
import type { PointsWritten, ReadPoints } from './write/points/point-source.ts';
import type { TagInput } from './write/tables/bind-columns.ts';

/** The result of a query, as typed batches. */
export type QueryResult = Extract<SqlResult, { kind: 'rows' }>;

/** The columns of a result. */
export type ResultShape = Pick<QueryResult, 'columns' | 'precision'>;

/**
 * The user of a write. Without a signal, a received write completes even if its client has
 * disconnected.
 */
export type WriteContext = Pick<RequestContext, 'user' | 'missingHistory'> &
  Partial<Pick<RequestContext, 'signal'>>;

/** Each call checks the user's rights and throws TaosError. */
export interface DataService extends SqlService {
  /** Starts a SCRAM login. */
  scramChallenge(user: string, client: LoginClient): Promise<ScramChallenge>;
  /** Like `authenticate`, for the proof that ends a SCRAM login. */
  authenticateScram(proof: ScramProof, client: LoginClient): Promise<ScramLogin>;
  /** Whether the user's credentials are known to be unchanged. If false, authenticate again. */
  isCurrent(user: UserMeta): boolean;
  /**
   * Writes schemaless points, creating and extending tables for them. Valid points are stored even
   * if others are refused.
   */
  writePoints(
    db: string,
    read: ReadPoints,
    context: WriteContext & PointOptions,
  ): Promise<PointsWritten>;
  /** Writes typed rows to named tables. */
  writeRows(write: RowWrite<TagInput>, context: WriteContext): Promise<RowsWritten>;
  /** For finding the table that a bound name means. It has only what the user may know of. */
  namesFor(user: string): Promise<NameCatalog>;
  /** Opens a database for changes other than new rows: schemas, child tables, tags, deletes and drops. */
  openTables(db: string, caller: TableCaller): Promise<TableAccess>;
  /** Runs a statement that returns rows. */
  query(sql: string, context: GeneratedSqlContext): Promise<QueryResult>;
  /**
   * Like `execute`, for a syntax tree. For a select, `explain`, `delete` or `insert … select`, `text`
   * is only listed and logged; for any other statement it must parse to the tree.
   */
  executeParsed(statement: Statement, text: string, context: RequestContext): Promise<SqlResult>;
  /**
   * Runs the deletes or `drop tables` to which a client's statement has been translated. They become
   * one change for `undo`, which is listed with `text`.
   */
  executeAsOneChange(
    statements: readonly string[],
    text: string,
    context: GeneratedSqlContext,
  ): Promise<void>;
  /** Binds a statement without running it, and infers the open `types` of its parameters. */
  describe(
    statement: Describable,
    types: ParameterTypes,
    text: string,
    context: RequestContext,
  ): Promise<ResultShape>;
  /** Reads the rows of many supertables as one query. Resolves with its warning, if any. */
  readSupertables(read: SupertableRead, context: RequestContext): Promise<string | undefined>;
  /** Reads a topic or a select from the change feed, outside any consumer group. The caller closes it. */
  subscribe(
    source: SubscriptionSource,
    start: SubscriptionStart,
    context: RequestContext,
  ): Promise<Subscription>;
  /** Joins a consumer group. The caller closes the consumer. */
  consume(
    options: ConsumerOptions,
    client: Pick<RequestContext, 'user' | 'clientAddress'>,
  ): Promise<Consumer>;
  /** The dialect that a client's statement runs in: the request's, or else the user's, or else the server's. */
  dialectOf(context: DialectRequest): Promise<SqlDialect>;
  /** Lists a new connection, and returns the server's version and time zone. */
  greet(caller: SqlCaller): SqlWelcome;
  /** The databases and tables that a user may see. */
  catalog(user: string): Catalog;
  /** Opens an account for what a session or request holds outside its queries. The caller closes it. */
  openAccount(user: string, signal?: StopSignal): Account;
  /** Returns a budget within `queryBufferSize`, for results that the caller buffers itself. */
  resultMemory(account: Account): QueryMemory;
}
