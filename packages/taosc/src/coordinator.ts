import {
  Account,
  StopController,
  newOwner,
  type ResourcePool,
  type StopSignal,
  ErrorCode,
  LONG_STATEMENT_BYTES,
  SHORT_STATEMENT_ITERATIONS,
  TaosError,
  assert,
  invalidOperation,
  yieldToEventLoop,
  requireAccess,
  silentLogger,
  syntaxError,
  threadWatch,
  timeZone,
  type Clock,
  type Logger,
  type SqlDialect,
  type TimeZone,
} from '@tdnode/common';
import type {
  LoginClient,
  MnodeService,
  RowWrite,
  RowsWritten,
  ScramChallenge,
  ScramLogin,
  ScramProof,
  Session,
  SqlCaller,
  SqlWelcome,
  UserMeta,
  VnodeService,
} from '@tdnode/contracts';
import { Level } from '@tdnode/contracts';
import { PlanCache, QueryMemory } from '@tdnode/query';
import {
  ParseCache,
  isInsertSelect,
  parseStatement,
  type AlertSource,
  type Explain,
  type SelectStatement,
  type Statement,
  type Subscribe,
} from '@tdnode/sql';
import { planAlert, type AlertRows } from './alerts/plan-alert.ts';
import type { Audit } from './access/audit.ts';
import { awaitJob } from './statements/await-job.ts';
import { CatalogCache } from './catalog/catalog-cache.ts';
import { Catalog } from './catalog/catalog.ts';
import { createStream } from './statements/create-stream.ts';
import type { DataService, QueryResult, ResultShape, WriteContext } from './data-service.ts';
import { StatementQuarantine } from './sessions/statement-quarantine.ts';
import { joinGroup } from './feed/consumer.ts';
import { planSource } from './feed/feed-source.ts';
import type {
  Consumer,
  ConsumerOptions,
  Subscription,
  SubscriptionSource,
} from './feed/feed-types.ts';
import { executeSubscribe } from './feed/live-result.ts';
import { openSubscription, type SubscriptionStart } from './feed/subscription.ts';
import { Inserter } from './write/insert.ts';
import { killable } from './sessions/killable.ts';
import { requireLoginLength } from './access/login-length.ts';
import {
  executeLongStatement,
  type LongStatement,
  type PipeCheck,
} from './statements/long-statements.ts';
import type { MergeThreads } from './merge/merge-threads.ts';
import { FairSemaphore } from './merge/fair-semaphore.ts';
import { withTdengine3Names } from './statements/tdengine3-names.ts';
import { ObservedStatement, codeOf, type StatementObserver } from './sessions/observe.ts';
import { readSupertables, type SupertableRead } from './select/read-supertables.ts';
import {
  mayRead,
  requirePassword,
  requireRights,
  requireWriteTo,
  writeCheckOf,
} from './access/rights.ts';
import { RunningWork, type Client, type RunningQuery } from './sessions/running-work.ts';
import {
  executeExplain,
  executeSelect,
  planOnly,
  type SelectEnvironment,
} from './select/select.ts';
import type { GeneratedSqlContext, RequestContext, SqlResult } from './sql-service.ts';
import { statementKind } from './statements/statement-kind.ts';
import { tagsSelect } from './system/show-tags.ts';
import { isSystemDatabase } from './system/system-databases.ts';
import { checkNewView, describeView } from './views/view-statements.ts';
import { CurrentDatabases } from './sessions/current-databases.ts';
import { listViews } from './views/list-views.ts';
import type { PointOptions } from './write/points/point-catalog.ts';
import type { PointsWritten, ReadPoints } from './write/points/point-source.ts';
import { PointWriter, type PointCounts, type PointSettings } from './write/points/point-writer.ts';
import { Payloads } from './write/rows/payloads.ts';
import type { TagInput } from './write/tables/bind-columns.ts';
import { RowWriter } from './write/tables/row-writer.ts';

/** The dependencies and settings of a coordinator. */
export interface CoordinatorOptions {
  readonly mnode: MnodeService;
  readonly vnodes: VnodeService;
  /** The cluster's feature level, which limits what is pushed down to vnodes. */
  readonly featureLevel: () => number;
  readonly clock: Clock;
  /** The server's time zone. A request may override it. */
  readonly zone: () => TimeZone;
  /** sqlDialect: the default when neither the request nor its user sets a dialect. */
  readonly dialect: SqlDialect;
  /** The result of `server_version()`. */
  readonly version: string;
  readonly maxSqlLength: number;
  readonly keepColumnName: boolean;
  readonly queryMemoryBytes: number;
  /** queryTimeout, in seconds. Default: 0, no limit. */
  readonly queryTimeout?: number;
  /** What accounts draw on. Default: no limit. */
  readonly pool?: ResourcePool;
  /** The memory limit of the catalog cache. */
  readonly catalogBytes?: number;
  /** The threads that merge large results. Default: merge on this thread. */
  readonly merges?: MergeThreads;
  /** The registry of connections and running queries. */
  readonly work?: RunningWork;
  /** The databases selected with `use`. Default: a private instance. */
  readonly use?: CurrentDatabases;
  /** Applies `alter local`, which changes a setting of this process. */
  readonly setVariable?: (name: string, value: string | undefined) => void;
  /** The endpoints (host and serverPort) of the cluster's dnodes. */
  readonly endPoints?: () => readonly string[];
  /** Called when a statement ends. */
  readonly observer?: StatementObserver;
  /** Records administrative statements and refused logins. */
  readonly audit?: Audit;
  /** Default: `check pipe` is refused. */
  readonly checkPipe?: PipeCheck;
  /** Default: nothing is logged. */
  readonly logger?: Logger;
  /** Default: schemaless writes create no databases and have no series limit. */
  readonly points?: PointSettings;
}

/**
 * The maximum number of statements of at least `LONG_STATEMENT_BYTES` that run at once, not
 * counting `insert … values`.
 */
const MAX_LARGE_STATEMENTS = 4;
/** The memory that a parsed statement takes per character. */
const SYNTAX_BYTES = 20;

const decoder = new TextDecoder();

/** What the slow query log shows for a write without SQL. */
const TYPED_WRITE = Buffer.from('insert (typed rows)');

const DEFAULT_POINTS: PointSettings = {
  createsDatabases: false,
  maxSeries: Infinity,
  logger: silentLogger,
};

/**
 * The only route from clients to data. It checks rights, runs writes and queries against the
 * vnodes, and forwards other statements to the mnode. One instance serves all clients of a thread.
 * It has no persistent state, only caches such as the catalog, the series of schemaless writes and
 * the databases selected with `use`.
 */
export class Coordinator implements DataService {
  readonly #options: CoordinatorOptions;
  readonly #inserter: Inserter;
  readonly #points: PointWriter;
  readonly #rows: RowWriter;
  readonly #currentDatabases: CurrentDatabases;
  readonly #selectEnvironment: SelectEnvironment;
  readonly #work: RunningWork;
  readonly #quarantine: StatementQuarantine;
  readonly #parseCache = new ParseCache();
  /** Limits concurrent statements whose text is large. */
  readonly #largeStatements = new FairSemaphore(MAX_LARGE_STATEMENTS);

  constructor(options: CoordinatorOptions) {
    this.#options = options;
    const { mnode, vnodes, clock } = options;
    const writing = {
      mnode,
      vnodes,
      clock,
      cache: new CatalogCache(mnode, options.catalogBytes),
      payloads: new Payloads(),
      pool: options.pool,
    };
    this.#inserter = new Inserter(writing);
    this.#rows = new RowWriter(writing);
    this.#points = new PointWriter({ ...writing, ...(options.points ?? DEFAULT_POINTS) });
    this.#currentDatabases = options.use ?? new CurrentDatabases(options.clock);
    this.#work = options.work ?? new RunningWork(clock, undefined, options.pool);
    this.#quarantine = new StatementQuarantine(clock);
    this.#selectEnvironment = {
      mnode: options.mnode,
      vnodes: options.vnodes,
      featureLevel: options.featureLevel,
      version: options.version,
      keepColumnName: options.keepColumnName,
      memoryBudgetBytes: options.queryMemoryBytes,
      clock: options.clock,
      pool: options.pool,
      plans: new PlanCache(),
      listViews,
      ...(options.merges === undefined ? {} : { merges: options.merges }),
    };
  }

  /** For pipes, which read like a coordinator. It checks no rights. */
  get environment(): SelectEnvironment {
    return this.#selectEnvironment;
  }

  isKnown(user: string, password: string): boolean {
    return this.#options.mnode.peekUser?.(user, password) !== undefined;
  }

  isCurrent({ name, passwordId }: UserMeta): boolean {
    return this.#options.mnode.peekUser?.(name)?.passwordId === passwordId;
  }

  authenticate(user: string, password: string, client: LoginClient): Promise<UserMeta> {
    const { mnode } = this.#options;
    return this.#logIn(user, password, client, () => mnode.authenticate(user, password, client));
  }

  async scramChallenge(user: string, client: LoginClient): Promise<ScramChallenge | undefined> {
    const { mnode, featureLevel } = this.#options;
    if (featureLevel() < Level.scram) return undefined;
    return this.#logIn(user, '', client, () => mnode.scramChallenge(user));
  }

  authenticateScram(proof: ScramProof, client: LoginClient): Promise<ScramLogin> {
    const { mnode } = this.#options;
    return this.#logIn(proof.user, '', client, () => mnode.authenticateScram(proof, client));
  }

  /** Runs a step of a login, and records a refusal. */
  async #logIn<T>(
    user: string,
    password: string,
    client: LoginClient,
    step: () => Promise<T>,
  ): Promise<T> {
    try {
      requireLoginLength(user, password);
      return await step();
    } catch (error) {
      if (codeOf(error) === ErrorCode.RPC_AUTH_FAILURE)
        this.#options.audit?.recordRefusedLogin(user, client.address);
      throw error;
    }
  }

  greet(caller: SqlCaller): SqlWelcome {
    const { version, zone, endPoints = () => [] } = this.#options;
    this.#work.recordActivity(clientOf(caller));
    return { version, timezone: zone().name, endPoints: endPoints() };
  }

  leave(caller: SqlCaller): void {
    this.#work.removeConnection(clientOf(caller));
  }

  /** The points written and refused since startup. */
  get pointCounts(): PointCounts {
    return this.#points.counts;
  }

  async writePoints(
    db: string,
    read: ReadPoints,
    context: WriteContext & PointOptions,
  ): Promise<PointsWritten> {
    const { mnode } = this.#options;
    const timezone = this.#options.zone().name;
    const session: Session = { user: context.user, db: undefined, timezone, dialect: 2 };
    await requireWriteTo([db], session, mnode);
    return this.#points.write(db, read, session, context);
  }

  async writeRows(write: RowWrite<TagInput>, { user, signal }: WriteContext): Promise<RowsWritten> {
    const timezone = this.#options.zone().name;
    const observed = new ObservedStatement('insert', user, TYPED_WRITE, this.#options);
    try {
      const session: Session = { user, db: undefined, timezone, dialect: 2 };
      const written = await this.#rows.write(write, session, signal);
      observed.report(0, written.rows);
      return written;
    } catch (error) {
      observed.report(codeOf(error), 0);
      throw error;
    }
  }

  async query(sql: string, context: GeneratedSqlContext): Promise<QueryResult> {
    const result = await this.execute(Buffer.from(sql), context);
    assert(result.kind === 'rows', 'a query returns rows');
    return result;
  }

  async readSupertables(read: SupertableRead, context: RequestContext): Promise<void> {
    const { user } = context;
    const observed = new ObservedStatement('select', user, Buffer.from(read.text), this.#options);
    let query: RunningQuery | undefined;
    try {
      const rights = await this.#options.mnode.user(user);
      requireAccess(rights, [{ db: read.database.name, right: 'read' }]);
      query = this.#begin(read.text, context, true);
      observed.report(0, await readSupertables(read, this.#selectEnvironment, query.account));
    } catch (error) {
      observed.report(codeOf(error), 0);
      throw error;
    } finally {
      query?.finish();
    }
  }

  async dialectOf({
    user,
    dialect,
  }: Pick<RequestContext, 'user' | 'dialect'>): Promise<SqlDialect> {
    return dialect ?? this.#dialectOfUser(await this.#options.mnode.user(user));
  }

  #dialectOfUser({ dialect }: UserMeta): SqlDialect {
    return dialect ?? this.#options.dialect;
  }

  async subscribe(
    source: SubscriptionSource,
    start: SubscriptionStart,
    context: RequestContext,
  ): Promise<Subscription> {
    const pathDb = context.pathDb && (await this.#databaseNamed(context.pathDb));
    const session = this.#session(withPathDb(context, pathDb), await this.dialectOf(context));
    const text = `subscribe ${'topic' in source ? `topic ${source.topic}` : source.sql}`;
    const what = 'topic' in source ? source : { select: this.#parseSelect(source.sql, session) };
    const query = this.#begin(text, context, false);
    try {
      const owner = { account: query.account, onClose: () => query.end() };
      return await openSubscription(what, start, session, this.#selectEnvironment, owner);
    } catch (error) {
      query.end();
      throw error;
    }
  }

  #parseSelect(sql: string, { dialect }: Session): SelectStatement {
    this.#checkLength(Buffer.from(sql));
    const select = parseStatement(sql, { dialect });
    if (select.kind !== 'select') throw syntaxError('a subscription needs a select', select.start);
    return select;
  }

  consume(
    options: ConsumerOptions,
    client: Pick<RequestContext, 'user' | 'clientAddress'>,
  ): Promise<Consumer> {
    return joinGroup(
      options,
      client,
      this.#selectEnvironment,
      this.#options.logger ?? silentLogger,
    );
  }

  /**
   * Runs the query of an alert rule with its creator's current rights. `text` is the rule's
   * statement.
   */
  async queryAlert(
    { source, text }: { readonly source: AlertSource; readonly text: string },
    creator: Session,
    signal: StopSignal,
  ): Promise<AlertRows> {
    const { user, dialect, timezone } = creator;
    const session = { ...creator, zone: timeZone(timezone) };
    const { select, columnNames, columns } = await planAlert(
      source,
      text,
      session,
      this.#selectEnvironment,
    );
    signal.throwIfAborted();
    const context = { user, password: '', pathDb: undefined, dialect, signal, clientAddress: '' };
    const result = await this.#executeQuery(select, text, session, context);
    assert(result.kind === 'rows', 'a query returns rows');
    const isAsPlanned =
      result.columns.length === columnNames.length &&
      result.columns.every(({ name }, i) => name === columnNames[i]);
    if (isAsPlanned) return { columns, result };
    for await (const _ of result.batches) break; // ends the query
    throw invalidOperation('table schema changed', 'a table was altered during the evaluation');
  }

  catalog(user: string): Catalog {
    return new Catalog(this.#options.mnode, user);
  }

  openAccount(user: string): Account {
    return new Account(this.#options.pool, newOwner(user));
  }

  resultMemory(account: Account): QueryMemory {
    return new QueryMemory(this.#options.queryMemoryBytes, account);
  }

  execute(sql: Uint8Array, context: RequestContext): Promise<SqlResult> {
    const { pathDb } = context;
    const isLowerCase = pathDb === undefined || pathDb === pathDb.toLowerCase();
    return isLowerCase
      ? this.#execute(sql, context)
      : this.#executeWithPathDb(pathDb, sql, context);
  }

  executeParsed(statement: Statement, text: string, context: RequestContext): Promise<SqlResult> {
    const sql = Buffer.from(text);
    const observed = new ObservedStatement(statementKind(sql), context.user, sql, this.#options);
    return this.#parseAndExecute(sql, context, observed, statement);
  }

  async describeSelect(
    select: SelectStatement,
    text: string,
    context: RequestContext,
  ): Promise<ResultShape> {
    const session = this.#session(context, await this.dialectOf(context));
    await requireRights(select, session, this.#options.mnode);
    const query = this.#begin(text, context, true);
    try {
      return await planOnly(select, session, this.#selectEnvironment, query.account);
    } finally {
      query.finish();
    }
  }

  /**
   * Runs a statement whose URL (`/rest/sql/{db}`) names a database with capital letters. The name
   * is used as written if that database exists (schemaless writes and backquotes can create one),
   * and is otherwise lower-cased, as in TDengine 2.1.2.
   */
  async #executeWithPathDb(
    db: string,
    sql: Uint8Array,
    context: RequestContext,
  ): Promise<SqlResult> {
    return this.#execute(sql, withPathDb(context, await this.#databaseNamed(db)));
  }

  async #databaseNamed(db: string): Promise<string> {
    return (await this.#options.mnode.database(db)) === undefined ? db.toLowerCase() : db;
  }

  #execute(sql: Uint8Array, context: RequestContext): Promise<SqlResult> {
    const kind = statementKind(sql);
    const observed = new ObservedStatement(kind, context.user, sql, this.#options);
    return kind === 'insert' && !isInsertSelect(sql)
      ? this.#insert(sql, context, observed)
      : this.#parseAndExecute(sql, context, observed);
  }

  async #insert(
    sql: Uint8Array,
    context: RequestContext,
    observed: ObservedStatement,
  ): Promise<SqlResult> {
    threadWatch.begin(sql, observed.startedAt);
    try {
      this.#checkLength(sql);
      if (context.connection !== undefined) this.#work.recordActivity(clientOf(context));
      const { mnode } = this.#options;
      const user = mnode.peekUser?.(context.user) ?? (await mnode.user(context.user));
      const session = this.#session(context, context.dialect ?? this.#dialectOfUser(user));
      const rows = await this.#inserter.execute(sql, session, writeCheckOf(user));
      return observed.reportResult({ kind: 'affected', rows });
    } catch (error) {
      observed.report(codeOf(error), 0);
      throw error;
    }
  }

  async #parseAndExecute(
    sql: Uint8Array,
    context: RequestContext,
    observed: ObservedStatement,
    parsed?: Statement,
  ): Promise<SqlResult> {
    const { mnode, clock, audit } = this.#options;
    const isLarge = sql.length >= LONG_STATEMENT_BYTES;
    let release: (() => void) | undefined;
    try {
      this.#checkLength(sql);
      if (isLarge) {
        const signal = context.signal ?? new StopController();
        release = await this.#largeStatements.acquire(context.user, signal);
        await yieldToEventLoop(SHORT_STATEMENT_ITERATIONS);
      }
      const user = mnode.peekUser?.(context.user);
      const dialect =
        context.dialect ?? this.#dialectOfUser(user ?? (await mnode.user(context.user)));
      const session = this.#session(context, dialect);
      const text = decoder.decode(sql);
      threadWatch.begin(text, clock.monotonic());
      const statement = parsed ?? this.#parseCache.parse(text, { dialect });
      if (isLarge) await yieldToEventLoop(SHORT_STATEMENT_ITERATIONS);
      const executed = await (statement.kind === 'select' && mayRead(user, statement, session.db)
        ? this.#executeQuery(statement, text, session, context)
        : this.#executeStatement(statement, text, session, context));
      audit?.recordStatement(statement, text, context);
      const result = withTdengine3Names(statement, executed);
      const hasDialect = result.kind !== 'rows' || (result.dialect ?? 2) === dialect;
      return observed.reportResult(hasDialect ? result : { ...result, dialect });
    } catch (error) {
      observed.report(codeOf(error), 0);
      throw error;
    } finally {
      release?.();
    }
  }

  #checkLength(sql: Uint8Array): void {
    const { maxSqlLength } = this.#options;
    if (sql.length <= maxSqlLength) return;
    const detail = `the statement has ${sql.length} bytes, maxSQLLength is ${maxSqlLength}`;
    throw new TaosError(ErrorCode.TSC_EXCEED_SQL_LIMIT, undefined, { detail });
  }

  #session(context: RequestContext, dialect: SqlDialect): Session & { readonly zone: TimeZone } {
    const zone = context.timezone === undefined ? this.#options.zone() : timeZone(context.timezone);
    const { user, password, pathDb, connection, socket } = context;
    return {
      user,
      db:
        pathDb ??
        (connection === undefined ? this.#currentDatabases.get(user, password, socket) : undefined),
      timezone: context.timezone ?? zone.name,
      zone,
      dialect,
    };
  }

  // oxlint-disable-next-line max-lines-per-function -- one case for each statement
  async #executeStatement(
    statement: Statement,
    text: string,
    session: Session & { readonly zone: TimeZone },
    context: RequestContext,
  ): Promise<SqlResult> {
    switch (statement.kind) {
      case 'select':
      case 'explain':
      case 'subscribe':
        await requireRights(statement, session, this.#options.mnode);
        return this.#executeQuery(statement, text, session, context);
      case 'showTags': {
        await requireRights(statement, session, this.#options.mnode);
        const select = await tagsSelect(statement, session, this.#options.mnode);
        return this.#executeQuery(select, text, session, context);
      }
      case 'insert':
        throw syntaxError(
          'insert must be the first word of its statement, without a byte order mark before it',
          statement.start,
        );
      case 'insertSelect':
      case 'delete':
      case 'flushDatabase':
      case 'compactDatabase':
      case 'compactVnodes':
      case 'checkDatabase':
      case 'checkPipe':
        await requireRights(statement, session, this.#options.mnode);
        return this.#runListed(statement, text, session, context);
      case 'createStream':
        await requireRights(statement, session, this.#options.mnode);
        return this.#adminResult(
          await createStream(statement, text, session, this.#selectEnvironment),
        );
      case 'createTopic':
        await requireRights(statement, session, this.#options.mnode);
        await planSource(
          { source: statement.source, session, now: this.#options.clock.now() },
          this.#selectEnvironment,
        );
        return this.#executeOnMnode(statement, text, session, context);
      case 'createAlert':
        await planAlert(statement.source, text, session, this.#selectEnvironment);
        return this.#executeOnMnode(statement, text, session, context);
      case 'createView':
        await checkNewView(statement, text, session, this.#selectEnvironment);
        return this.#executeOnMnode(statement, text, session, context);
      case 'describe':
        return this.#executeOnMnode(statement, text, session, context).catch((error: unknown) =>
          describeView(statement, error, session, this.#selectEnvironment),
        );
      case 'use': {
        const result = await this.#useDatabase(statement.name, text, session);
        if (context.connection !== undefined && result.kind === 'affected')
          return { ...result, db: statement.name };
        const { user, password, socket } = context;
        await this.#currentDatabases.set({ user, password, db: statement.name }, socket);
        return result;
      }
      case 'alterLocal': {
        const result = await this.#options.mnode.execute(text, session);
        this.#options.setVariable?.(statement.name, statement.value?.text);
        return this.#adminResult(result);
      }
      case 'alterAccount':
      case 'alterDatabase':
      case 'alterCluster':
      case 'alterDnode':
      case 'alterTable':
      case 'alterToken':
      case 'alterTransfer':
      case 'alterUser':
      case 'backup':
      case 'balanceDatabase':
      case 'createAccount':
      case 'createChildTables':
      case 'createDatabase':
      case 'createDnode':
      case 'createStable':
      case 'createTable':
      case 'createPipe':
      case 'createSource':
      case 'createToken':
      case 'createUser':
      case 'dropAccount':
      case 'dropAlert':
      case 'dropConsumerGroup':
      case 'dropDatabase':
      case 'dropDnode':
      case 'dropStream':
      case 'dropTable':
      case 'dropToken':
      case 'dropTopic':
      case 'dropTransfer':
      case 'dropUser':
      case 'dropVgroup':
      case 'dropView':
      case 'explainBalance':
      case 'grant':
      case 'kill':
      case 'purge':
      case 'resetQueryCache':
      case 'restore':
      case 'revoke':
      case 'show':
      case 'showCreateDatabase':
      case 'showCreateTable':
      case 'showCreateUser':
      case 'showCreateView':
      case 'splitVgroup':
      case 'syncDatabase':
      case 'undrop':
      case 'verifyBackup':
        return this.#executeOnMnode(statement, text, session, context);
    }
  }

  async #executeOnMnode(
    statement: Statement,
    text: string,
    session: Session,
    context: RequestContext,
  ): Promise<SqlResult> {
    const { mnode } = this.#options;
    requirePassword(statement, context.password);
    this.#work.recordActivity(clientOf(context));
    const result = await mnode.execute(text, session, statement);
    const splitsVgroups = statement.kind === 'alterDatabase' && statement.vgroups !== undefined;
    const waitsForJob = 'isAsync' in statement ? !statement.isAsync : splitsVgroups;
    if (!waitsForJob) return this.#adminResult(result);
    const finished = await awaitJob(result, { mnode, session, signal: context.signal });
    return splitsVgroups ? { kind: 'affected', rows: 0 } : this.#adminResult(finished);
  }

  /** Runs `use`. It also accepts a system database, which the mnode does not have. */
  async #useDatabase(name: string, text: string, session: Session): Promise<SqlResult> {
    const { mnode } = this.#options;
    if (isSystemDatabase(name) && (await mnode.database(name)) === undefined)
      return { kind: 'affected', rows: 0 };
    return this.#adminResult(await mnode.execute(text, session));
  }

  /**
   * Runs a query, registered for `show queries` and `kill query`. It is cancelled if its client
   * disconnects.
   */
  async #executeQuery(
    statement: SelectStatement | Explain | Subscribe,
    text: string,
    session: Session & { readonly zone: TimeZone },
    context: RequestContext,
  ): Promise<SqlResult> {
    this.#quarantine.check(text);
    const { clock } = this.#options;
    const startedAt = clock.monotonic();
    const query = this.#begin(text, context, statement.kind !== 'subscribe');
    const { account } = query;
    try {
      const result =
        statement.kind === 'select'
          ? await executeSelect(statement, session, this.#selectEnvironment, account)
          : statement.kind === 'explain'
            ? await executeExplain(statement, session, this.#selectEnvironment, account)
            : await executeSubscribe(statement, session, this.#selectEnvironment, account);
      const { batches } = result;
      if (!(Symbol.asyncIterator in batches)) {
        query.end();
        return result;
      }
      const onEnd = (): void => query.finish();
      const onError = (error: unknown): void =>
        this.#quarantine.recordFailure(text, error, clock.monotonic() - startedAt);
      return { ...result, batches: killable(batches, { signal: account, onEnd, onError }) };
    } catch (error) {
      query.finish();
      throw error;
    }
  }

  /**
   * Runs a long-running statement. Like a query, it is listed by `show queries`, and is cancelled
   * if it is killed or its client disconnects.
   */
  async #runListed(
    statement: LongStatement,
    text: string,
    session: Session & { readonly zone: TimeZone },
    context: RequestContext,
  ): Promise<SqlResult> {
    const isTimed = statement.kind === 'insertSelect' || statement.kind === 'delete';
    const query = this.#begin(text, context, isTimed);
    try {
      const { account } = query;
      const { checkPipe } = this.#options;
      const environment = {
        select: this.#selectEnvironment,
        writer: this.#rows,
        account,
        checkPipe,
      };
      return await executeLongStatement(statement, session, environment);
    } finally {
      query.finish();
    }
  }

  /** Lists a statement, and charges its syntax tree. With `isTimed`, the shorter timeout applies. */
  #begin(text: string, context: RequestContext, isTimed: boolean): RunningQuery {
    const { signal, timeoutSeconds = 0 } = context;
    const { queryTimeout = 0 } = this.#options;
    const isOwn = timeoutSeconds > 0 && (queryTimeout === 0 || timeoutSeconds < queryTimeout);
    const seconds = isOwn ? timeoutSeconds : queryTimeout;
    const setting = isOwn ? 'query_timeout' : 'queryTimeout';
    const timeout = isTimed && seconds > 0 ? { seconds, setting } : undefined;
    const query = this.#work.begin(clientOf(context), text, { signal, timeout });
    const refusal = query.account.add('buffers', text.length * SYNTAX_BYTES);
    if (refusal === undefined) return query;
    query.end();
    throw refusal;
  }

  #adminResult(result: Awaited<ReturnType<MnodeService['execute']>>): SqlResult {
    return result.kind === 'affected' ? result : { precision: 'ms', ...result };
  }
}

/** A spread alone would lose the properties that an HTTP request computes on demand. */
function withPathDb(context: RequestContext, pathDb: string | undefined): RequestContext {
  const { signal, timeoutSeconds, clientAddress, socket } = context;
  return { ...context, pathDb, signal, timeoutSeconds, clientAddress, socket };
}

function clientOf({ user, clientAddress, connection }: SqlCaller): Client {
  const { token, program, pid } = connection ?? {};
  return { user, address: clientAddress, token, program, pid };
}
