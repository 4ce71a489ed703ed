import {
  Account,
  assert,
  newOwner,
  silentLogger,
  type ScratchDisk,
  type SqlDialect,
  type StopSignal,
} from '@tdnode/common';
import type {
  LoginClient,
  RowWrite,
  RowsWritten,
  ScramChallenge,
  ScramLogin,
  ScramProof,
  Session,
  SqlCaller,
  SqlWelcome,
  UserMeta,
} from '@tdnode/contracts';
import type { LoginSource } from '@tdnode/rpc';
import { PlanCache, QueryMemory } from '@tdnode/query';
import type { BoundValue, NameCatalog, ParameterTypes, Statement } from '@tdnode/sql';
import type { AlertRows } from './alerts/plan-alert.ts';
import { Catalog } from './catalog/catalog.ts';
import type { DataService, QueryResult, ResultShape, WriteContext } from './data-service.ts';
import { joinGroup } from './feed/consumer.ts';
import type {
  Consumer,
  ConsumerOptions,
  Subscription,
  SubscriptionSource,
} from './feed/feed-types.ts';
import type { SubscriptionStart } from './feed/subscription.ts';
import type { Describable } from './select/described-select.ts';
import type { SupertableRead } from './select/read-supertables.ts';
import { RunningWork } from './sessions/running-work.ts';
import type { SelectEnvironment } from './select/select.ts';
import type {
  DialectRequest,
  GeneratedSqlContext,
  RequestContext,
  SqlResult,
} from './sql-service.ts';
import { listViews } from './views/list-views.ts';
import { TableAccess, type TableCaller } from './tables/table-access.ts';
import { noteUnlisted } from './undo/unlisted.ts';
import type { PointOptions } from './write/points/point-catalog.ts';
import type { PointsWritten, ReadPoints } from './write/points/point-source.ts';
import type { PointCounts } from './write/points/point-writer.ts';
import type { TagInput } from './write/tables/bind-columns.ts';
import { SharedChange } from './correct/shared-change.ts';
import type { CoordinatorOptions } from './coordinator-options.ts';
import { Logins } from './access/logins.ts';
import { queryAlert, type AlertQuery } from './alerts/query-alert.ts';
import { Queries } from './select/queries.ts';
import { Sessions, clientOf, contextWith } from './sessions/sessions.ts';
import type { StatementParts } from './statements/dispatcher.ts';
import { StatementBinder } from './statements/statement-binder.ts';
import { StatementRunner } from './statements/statement-runner.ts';
import { Writes } from './write/writes.ts';
import { SelectCatalog } from './catalog/select-catalog.ts';
import { PartHints } from './select/part-hints.ts';
import { SingleSeries } from './select/single-series.ts';

/**
 * The only route from clients to data. It joins the parts that log in, write, query and run
 * statements, and hands each call to one of them. One instance serves all clients of a thread. It
 * has no persistent state, only caches such as the catalog, the series of schemaless writes and the
 * databases selected with `use`.
 */
export class Coordinator implements DataService {
  readonly #options: CoordinatorOptions;
  readonly #parts: StatementParts;
  readonly #logins: Logins;
  readonly #statements: StatementRunner;
  readonly #binder: StatementBinder;

  constructor(options: CoordinatorOptions) {
    const work = options.work ?? new RunningWork(options.clock, undefined, options.pool);
    const writes = new Writes(options, work.writes);
    const { freshness } = options.mnode;
    const environment: SelectEnvironment = {
      mnode: options.mnode,
      catalog: freshness && new SelectCatalog(writes.cache, freshness, options),
      vnodes: options.vnodes,
      featureLevel: options.featureLevel,
      version: options.version,
      keepColumnName: options.keepColumnName,
      memoryBudgetBytes: options.queryMemoryBytes,
      clock: options.clock,
      pool: options.pool,
      plans: new PlanCache(),
      partHints: new PartHints(),
      singleSeries: new SingleSeries(options.featureLevel),
      listViews,
      ...(options.merges === undefined ? {} : { merges: options.merges }),
    };
    this.#options = options;
    this.#parts = {
      environment,
      work,
      sessions: new Sessions(options),
      queries: new Queries(options, environment, work),
      writes,
    };
    this.#logins = new Logins(options);
    this.#binder = new StatementBinder(options, this.#parts.sessions, this.#parts.writes);
    this.#statements = new StatementRunner(options, this.#parts, this.#binder);
  }

  isKnown(user: string, password: string): boolean {
    return this.#options.mnode.peekUser?.(user, password) !== undefined;
  }

  isCurrent({ name, passwordId }: UserMeta): boolean {
    return this.#options.mnode.peekUser?.(name)?.passwordId === passwordId;
  }

  authenticate(user: string, password: string, client: LoginClient): Promise<UserMeta> {
    return this.#logins.authenticate(user, password, client);
  }

  admitDefaultPassword(source: LoginSource): Promise<void> | undefined {
    return this.#logins.admitDefaultPassword(source);
  }

  scramChallenge(user: string, client: LoginClient): Promise<ScramChallenge> {
    return this.#logins.scramChallenge(user, client);
  }

  authenticateScram(proof: ScramProof, client: LoginClient): Promise<ScramLogin> {
    return this.#logins.authenticateScram(proof, client);
  }

  greet(caller: SqlCaller): SqlWelcome {
    const { version, zone, endPoints = () => [] } = this.#options;
    this.#parts.work.recordActivity(clientOf(caller));
    return { version, timezone: zone().name, endPoints: endPoints() };
  }

  leave(caller: SqlCaller): void {
    this.#parts.work.removeConnection(clientOf(caller));
  }

  /** The points written and refused since startup. */
  get pointCounts(): PointCounts {
    return this.#parts.writes.pointCounts;
  }

  writePoints(
    db: string,
    read: ReadPoints,
    context: WriteContext & PointOptions,
  ): Promise<PointsWritten> {
    return this.#parts.writes.writePoints(db, read, context);
  }

  writeRows(write: RowWrite<TagInput>, context: WriteContext): Promise<RowsWritten> {
    return this.#parts.writes.writeRows(write, context);
  }

  openTables(db: string, caller: TableCaller): Promise<TableAccess> {
    return TableAccess.open(db, caller, this.#parts.environment, this.#options.audit);
  }

  execute(
    sql: Uint8Array,
    context: RequestContext,
    values?: readonly BoundValue[],
  ): Promise<SqlResult> {
    if (values === undefined) return this.#statements.execute(sql, context);
    return this.#binder
      .bind(sql, values, context)
      .then((bound) => this.#statements.execute(bound.sql, context, bound.bindings));
  }

  namesFor(user: string): Promise<NameCatalog> {
    return this.#binder.catalogFor(user);
  }

  executeParsed(statement: Statement, text: string, context: RequestContext): Promise<SqlResult> {
    return this.#statements.executeParsed(statement, text, context);
  }

  async executeAsOneChange(
    statements: readonly string[],
    text: string,
    context: GeneratedSqlContext,
  ): Promise<void> {
    const sharedChange = new SharedChange(text);
    for (const sql of statements)
      await this.execute(Buffer.from(sql), contextWith(context, { sharedChange }));
    if (!sharedChange.isListed)
      await noteUnlisted(this.#parts.environment, { user: context.user, sql: text });
  }

  async query(sql: string, context: GeneratedSqlContext): Promise<QueryResult> {
    const result = await this.execute(Buffer.from(sql), context);
    assert(result.kind === 'rows', 'a query returns rows');
    return result;
  }

  async describe(
    statement: Describable,
    types: ParameterTypes,
    text: string,
    context: RequestContext,
  ): Promise<ResultShape> {
    const { sessions, queries } = this.#parts;
    const session = sessions.open(context, await sessions.dialectOf(context));
    return queries.describe(statement, types, text, session, context);
  }

  readSupertables(read: SupertableRead, context: RequestContext): Promise<string | undefined> {
    return this.#parts.queries.readSupertables(read, context);
  }

  dialectOf(context: DialectRequest): Promise<SqlDialect> {
    return this.#parts.sessions.dialectOf(context);
  }

  subscribe(
    source: SubscriptionSource,
    start: SubscriptionStart,
    context: RequestContext,
  ): Promise<Subscription> {
    return this.#statements.subscribe(source, start, context);
  }

  consume(
    options: ConsumerOptions,
    client: Pick<RequestContext, 'user' | 'clientAddress'>,
  ): Promise<Consumer> {
    return joinGroup(
      options,
      client,
      this.#parts.environment,
      this.#options.logger ?? silentLogger,
    );
  }

  queryAlert(query: AlertQuery, creator: Session, signal: StopSignal): Promise<AlertRows> {
    return queryAlert(query, creator, signal, this.#parts);
  }

  catalog(user: string): Catalog {
    return new Catalog(this.#parts.environment, this.#parts.writes, user);
  }

  openAccount(user: string, signal?: StopSignal): Account {
    return new Account(this.#options.pool, newOwner(user), signal);
  }

  get scratch(): ScratchDisk | undefined {
    return this.#options.merges?.disk;
  }

  resultMemory(account: Account): QueryMemory {
    return new QueryMemory(this.#options.queryMemoryBytes, account);
  }
}
