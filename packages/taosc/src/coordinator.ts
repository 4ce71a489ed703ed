/**
 * The coordinator of one dnode: takes statements from the doors, runs inserts and selects against the
 * vnodes, sends everything else to the mnode.
 *
 * It keeps no state but caches: what `use` said, and the catalog.
 */
import {
  ErrorCode,
  LONG_STATEMENT_BYTES,
  TURNS_OF_SHORT,
  TaosError,
  nextTurn,
  syntaxError,
  threadWatch,
  timeZone,
  type Clock,
  type TimeZone,
} from '@tdnode/common';
import type {
  LoginClient,
  MnodeService,
  Session,
  SqlBackend,
  SqlCaller,
  SqlWelcome,
  UserMeta,
  VnodeService,
} from '@tdnode/rpc';
import { KnownPlans } from '@tdnode/query';
import { KnownSelects, type Explain, type SelectStatement, type Statement } from '@tdnode/sql';
import type { Audit } from './audit.ts';
import { CatalogCache } from './catalog-cache.ts';
import { checkDatabase } from './check/check-database.ts';
import { executeDelete } from './delete.ts';
import { FatalStatements } from './fatal-statements.ts';
import { INFORMATION_SCHEMA } from './information-schema.ts';
import { Inserter } from './insert.ts';
import { killable } from './killable.ts';
import type { MergeThreads } from './merge/merge-threads.ts';
import { Places } from './merge/places.ts';
import { codeOf, observed, type StatementObserver } from './observe.ts';
import { requirePassword, requireRights, writeCheckOf } from './rights.ts';
import { RunningWork, type Client } from './running-work.ts';
import { executeExplain, executeSelect, type SelectEnvironment } from './select.ts';
import type { RequestContext, SqlResult, SqlService } from './sql-service.ts';
import { isInsert, statementKind } from './statement-kind.ts';
import { Stop } from './stop-signal.ts';
import { completeStream } from './streams/create-stream.ts';
import { UseMemory } from './use-memory.ts';

/** What a coordinator is made of. */
export interface CoordinatorOptions {
  readonly mnode: MnodeService;
  readonly vnodes: VnodeService;
  readonly clock: Clock;
  /** The server's zone; a request may bring its own. */
  readonly timezone: string;
  /** What `server_version()` answers. */
  readonly version: string;
  readonly maxSqlLength: number;
  readonly keepColumnName: boolean;
  readonly queryMemoryBytes: number;
  /** Where large answers are merged; left out: on this thread. */
  readonly merges?: MergeThreads;
  /** Where running queries are listed. */
  readonly work?: RunningWork;
  /** What `use` said; left out: a memory of its own. */
  readonly use?: UseMemory;
  /** `alter local`: changes a setting of this program. */
  readonly setVariable?: (name: string, value: string | undefined) => void;
  /** serverPorts of the cluster's dnodes. */
  readonly endPoints?: () => readonly string[];
  /** Hears of every statement that is over. */
  readonly observer?: StatementObserver;
  /** Hears who administers, and who is not let in. */
  readonly audit?: Audit;
}

/** So many long statements are worked on at once: parsed, one takes twenty times the memory of its text. */
const MOST_LONG = 4;

const decoder = new TextDecoder();

/** What answers the statements of both doors. */
export class Coordinator implements SqlService, SqlBackend {
  readonly #options: CoordinatorOptions;
  readonly #inserter: Inserter;
  readonly #use: UseMemory;
  readonly #zone: TimeZone;
  readonly #select: SelectEnvironment;
  readonly #work: RunningWork;
  readonly #fatal: FatalStatements;
  readonly #selects = new KnownSelects();
  /** For statements that are long. */
  readonly #long = new Places(MOST_LONG);

  constructor(options: CoordinatorOptions) {
    this.#options = options;
    const { mnode, vnodes, clock } = options;
    this.#inserter = new Inserter({ mnode, vnodes, clock, cache: new CatalogCache(mnode) });
    this.#use = options.use ?? new UseMemory(options.clock);
    this.#work = options.work ?? new RunningWork(clock);
    this.#fatal = new FatalStatements(clock);
    this.#zone = timeZone(options.timezone);
    this.#select = {
      mnode: options.mnode,
      vnodes: options.vnodes,
      version: options.version,
      keepColumnName: options.keepColumnName,
      memoryBudgetBytes: options.queryMemoryBytes,
      clock: options.clock,
      plans: new KnownPlans(),
      ...(options.merges === undefined ? {} : { merges: options.merges }),
    };
  }

  isKnown(user: string, password: string): boolean {
    return this.#options.mnode.peekUser?.(user, password) !== undefined;
  }

  async authenticate(user: string, password: string, client: LoginClient): Promise<UserMeta> {
    try {
      return await this.#options.mnode.authenticate(user, password, client);
    } catch (error) {
      if (codeOf(error) === ErrorCode.RPC_AUTH_FAILURE)
        this.#options.audit?.refused(user, client.address);
      throw error;
    }
  }

  greet(caller: SqlCaller): SqlWelcome {
    const { version, timezone, endPoints = () => [] } = this.#options;
    this.#work.seen(clientOf(caller));
    return { version, timezone, endPoints: endPoints() };
  }

  leave(caller: SqlCaller): void {
    this.#work.left(clientOf(caller));
  }

  execute(sql: Uint8Array, context: RequestContext): Promise<SqlResult> {
    const { pathDb } = context;
    const isFolded = pathDb === undefined || pathDb === pathDb.toLowerCase();
    return isFolded ? this.#execute(sql, context) : this.#executeIn(pathDb, sql, context);
  }

  /** A database that writing points or backquotes have named with capitals is itself; else they say nothing, as in 2.1.2. */
  async #executeIn(db: string, sql: Uint8Array, context: RequestContext): Promise<SqlResult> {
    const isThere = (await this.#options.mnode.database(db)) !== undefined;
    return this.#execute(sql, { ...context, pathDb: isThere ? db : db.toLowerCase() });
  }

  #execute(sql: Uint8Array, context: RequestContext): Promise<SqlResult> {
    if (isInsert(sql)) return this.#insert(sql, context);
    const { observer, clock } = this.#options;
    if (observer === undefined) return this.#run(sql, context);
    const begun = { kind: statementKind(sql), user: context.user, sql };
    return observed(begun, () => this.#run(sql, context), { clock, observer });
  }

  /** Tells its observer by itself: one more promise a statement costs a fifth of the rate of short inserts. */
  async #insert(sql: Uint8Array, context: RequestContext): Promise<SqlResult> {
    const { clock, observer } = this.#options;
    const startedAt = clock.monotonic();
    threadWatch.at(sql, startedAt);
    let code = 0;
    let rows = 0;
    try {
      this.#checkLength(sql);
      const session = this.#session(context);
      if (context.connection !== undefined) this.#work.seen(clientOf(context));
      const user = this.#options.mnode.peekUser?.(context.user);
      const mayWrite = writeCheckOf(user ?? (await this.#options.mnode.user(context.user)));
      rows = await this.#inserter.execute(sql, session, mayWrite);
      return { kind: 'affected', rows };
    } catch (error) {
      code = codeOf(error);
      throw error;
    } finally {
      const elapsedMs = clock.monotonic() - startedAt;
      const createdAt = clock.now() - elapsedMs;
      observer?.({ kind: 'insert', user: context.user, sql, createdAt, elapsedMs, code, rows });
    }
  }

  async #run(sql: Uint8Array, context: RequestContext): Promise<SqlResult> {
    this.#checkLength(sql);
    if (sql.length < LONG_STATEMENT_BYTES) return this.#carryOut(sql, context);
    const end = await this.#long.take(context.user, context.signal ?? new Stop());
    try {
      await nextTurn(TURNS_OF_SHORT);
      return await this.#carryOut(sql, context);
    } finally {
      end();
    }
  }

  async #carryOut(sql: Uint8Array, context: RequestContext): Promise<SqlResult> {
    const session = this.#session(context);
    const text = decoder.decode(sql);
    threadWatch.at(text, this.#options.clock.monotonic());
    const statement = this.#selects.parse(text);
    if (sql.length >= LONG_STATEMENT_BYTES) await nextTurn(TURNS_OF_SHORT);
    const result = await this.#executeStatement(statement, text, session, context);
    this.#options.audit?.administered(statement, text, context);
    return result;
  }

  #checkLength(sql: Uint8Array): void {
    const { maxSqlLength } = this.#options;
    if (sql.length <= maxSqlLength) return;
    const detail = `the statement has ${sql.length} bytes, maxSQLLength is ${maxSqlLength}`;
    throw new TaosError(ErrorCode.TSC_EXCEED_SQL_LIMIT, undefined, { detail });
  }

  #session(context: RequestContext): Session & { readonly zone: TimeZone } {
    const zone = context.timezone === undefined ? this.#zone : timeZone(context.timezone);
    const { user, password, pathDb, connection, wire } = context;
    return {
      user,
      db: pathDb ?? (connection === undefined ? this.#use.get(user, password, wire) : undefined),
      timezone: context.timezone ?? this.#options.timezone,
      zone,
    };
  }

  async #executeStatement(
    statement: Statement,
    text: string,
    session: Session & { readonly zone: TimeZone },
    context: RequestContext,
  ): Promise<SqlResult> {
    switch (statement.kind) {
      case 'select':
      case 'explain':
        await requireRights(statement, session, this.#options.mnode);
        return this.#executeQuery(statement, text, session, context);
      case 'insert':
        throw syntaxError('insert must be the first word of its statement', statement.start);
      case 'delete': {
        await requireRights(statement, session, this.#options.mnode);
        return { kind: 'affected', rows: await executeDelete(statement, session, this.#select) };
      }
      case 'checkDatabase':
        await requireRights(statement, session, this.#options.mnode);
        return this.#check(statement.name, text, context);
      case 'createStream': {
        await requireRights(statement, session, this.#options.mnode);
        const complete = await completeStream(statement, text, session, this.#select);
        return this.#adminResult(await this.#options.mnode.execute(complete, session));
      }
      case 'use': {
        const result = await this.#useDatabase(statement.name, text, session);
        if (context.connection !== undefined && result.kind === 'affected')
          return { ...result, db: statement.name };
        const { user, password, wire } = context;
        await this.#use.set({ user, password, db: statement.name }, wire);
        return result;
      }
      case 'alterLocal': {
        const answer = await this.#options.mnode.execute(text, session);
        this.#options.setVariable?.(statement.name, statement.value?.text);
        return this.#adminResult(answer);
      }
      default:
        requirePassword(statement, context.password);
        this.#work.seen(clientOf(context));
        return this.#adminResult(await this.#options.mnode.execute(text, session, statement));
    }
  }

  /** `information_schema` can be used though the mnode has no such database. */
  async #useDatabase(name: string, text: string, session: Session): Promise<SqlResult> {
    const { mnode } = this.#options;
    if (name === INFORMATION_SCHEMA && (await mnode.database(name)) === undefined)
      return { kind: 'affected', rows: 0 };
    return this.#adminResult(await mnode.execute(text, session));
  }

  /** Runs a query under the eyes of `show queries` and `kill query`; one whose client has gone ends too. */
  async #executeQuery(
    statement: SelectStatement | Explain,
    text: string,
    session: Session & { readonly zone: TimeZone },
    context: RequestContext,
  ): Promise<SqlResult> {
    this.#fatal.check(text);
    const { clock } = this.#options;
    const startedAt = clock.monotonic();
    const query = this.#work.begin(clientOf(context), text);
    const { signal } = query;
    const onGone = (): void => query.kill('the client disconnected');
    context.signal?.addEventListener('abort', onGone);
    const onEnd = (): void => {
      context.signal?.removeEventListener('abort', onGone);
      query.end();
    };
    try {
      const result =
        statement.kind === 'select'
          ? await executeSelect(statement, session, this.#select, signal)
          : await executeExplain(statement, session, this.#select, signal);
      const { batches } = result;
      if (!(Symbol.asyncIterator in batches)) {
        onEnd();
        return result;
      }
      const onError = (error: unknown): void =>
        this.#fatal.failed(text, error, clock.monotonic() - startedAt);
      return { ...result, batches: killable(batches, { signal, onEnd, onError }) };
    } catch (error) {
      onEnd();
      throw error;
    }
  }

  /** Runs `check database`; like a query it is listed by `show queries`, and ends when it is killed or its client leaves. */
  async #check(db: string, text: string, context: RequestContext): Promise<SqlResult> {
    const { mnode, vnodes, clock } = this.#options;
    const query = this.#work.begin(clientOf(context), text);
    const onGone = (): void => query.kill('the client has gone');
    context.signal?.addEventListener('abort', onGone);
    try {
      return await checkDatabase(db, mnode, { vnodes, clock, signal: query.signal });
    } finally {
      context.signal?.removeEventListener('abort', onGone);
      query.end();
    }
  }

  #adminResult(answer: Awaited<ReturnType<MnodeService['execute']>>): SqlResult {
    return answer.kind === 'affected' ? answer : { precision: 'ms', ...answer };
  }
}

function clientOf({ user, clientAddress, connection }: SqlCaller): Client {
  return { user, address: clientAddress, ...connection };
}
