import {
  ErrorCode,
  LONG_STATEMENT_BYTES,
  SHORT_STATEMENT_ITERATIONS,
  TaosError,
  syntaxError,
  threadWatch,
  traitsOf,
  yieldToEventLoop,
  type SqlDialect,
} from '@tdnode/common';
import type { Session, UserMeta } from '@tdnode/contracts';
import {
  ParseCache,
  isInsertSelect,
  parseStatement,
  unqualifiedTablesOf,
  unqualifiedTablesOfInsert,
  type Bindings,
  type SelectStatement,
  type Statement,
} from '@tdnode/sql';
import type { Subscription, SubscriptionSource } from '../feed/feed-types.ts';
import { openSubscription, type SubscriptionStart } from '../feed/subscription.ts';
import { withAcceptingDialect } from './dialect-trial.ts';
import { inClientLayout } from './result-layouts.ts';
import { withWorkingSpelling } from './spelling-hint.ts';
import type { SentStatement } from './trial.ts';
import { withVarchar } from './varchar-definitions.ts';
import { ObservedStatement, codeOf } from '../sessions/observe.ts';
import { mayRead } from '../access/rights.ts';
import type { RequestContext, SqlResult } from '../sql-service.ts';
import { statementKind } from './statement-kind.ts';
import type { CoordinatorOptions } from '../coordinator-options.ts';
import { refuseAmbiguousTables } from '../sessions/ambiguous-use.ts';
import { clientOf, contextWith, type ZonedSession } from '../sessions/sessions.ts';
import type { Inserted } from '../write/inserted.ts';
import type { StatementBinder } from './statement-binder.ts';
import { Dispatcher, type StatementParts } from './dispatcher.ts';

const decoder = new TextDecoder();

/** Takes a statement from its text to its result: limits, parsing, the audit log and metrics. */
export class StatementRunner {
  readonly #options: CoordinatorOptions;
  readonly #parts: StatementParts;
  readonly #dispatcher: Dispatcher;
  readonly #binder: StatementBinder;
  readonly #parseCache = new ParseCache();

  constructor(options: CoordinatorOptions, parts: StatementParts, binder: StatementBinder) {
    this.#binder = binder;
    this.#options = options;
    this.#parts = parts;
    this.#dispatcher = new Dispatcher(options, parts);
  }

  execute(sql: Uint8Array, context: RequestContext, bindings?: Bindings): Promise<SqlResult> {
    const { pathDb } = context;
    const isLowerCase = pathDb === undefined || pathDb === pathDb.toLowerCase();
    return isLowerCase
      ? this.#execute(sql, context, bindings)
      : this.#executeWithPathDb(pathDb, sql, context, bindings);
  }

  executeParsed(statement: Statement, text: string, context: RequestContext): Promise<SqlResult> {
    const sql = Buffer.from(text);
    const observed = new ObservedStatement(statementKind(sql), context.user, sql, this.#options);
    return this.#parseAndExecute(sql, context, observed, { parsed: statement });
  }

  async subscribe(
    source: SubscriptionSource,
    start: SubscriptionStart,
    context: RequestContext,
  ): Promise<Subscription> {
    const { sessions, queries, environment } = this.#parts;
    const pathDb = context.pathDb && (await sessions.databaseNamed(context.pathDb));
    const session = sessions.open(
      contextWith(context, { pathDb }),
      await sessions.dialectOf(context),
    );
    const text = `subscribe ${'topic' in source ? `topic ${source.topic}` : source.sql}`;
    const what = 'topic' in source ? source : { select: this.#parseSelect(source.sql, session) };
    if ('select' in what && sessions.mayBeAmbiguous(context))
      await this.#refuseAmbiguous(unqualifiedTablesOf(what.select), context);
    const query = queries.begin(text, context, false);
    try {
      const owner = { account: query.account, onClose: () => query.end() };
      return await openSubscription(what, start, session, environment, owner);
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

  async #executeWithPathDb(
    db: string,
    sql: Uint8Array,
    context: RequestContext,
    bindings: Bindings | undefined,
  ): Promise<SqlResult> {
    const pathDb = await this.#parts.sessions.databaseNamed(db);
    return this.#execute(sql, contextWith(context, { pathDb }), bindings);
  }

  #execute(sql: Uint8Array, context: RequestContext, bindings?: Bindings): Promise<SqlResult> {
    const kind = statementKind(sql);
    const observed = new ObservedStatement(kind, context.user, sql, this.#options);
    return kind === 'insert' && !isInsertSelect(sql)
      ? this.#insert(sql, context, observed)
      : this.#parseAndExecute(sql, context, observed, { bindings });
  }

  async #insert(
    sql: Uint8Array,
    context: RequestContext,
    observed: ObservedStatement,
  ): Promise<SqlResult> {
    const { sessions, writes, work } = this.#parts;
    threadWatch.begin(sql, observed.startedAt);
    let dialect: SqlDialect | undefined;
    try {
      this.#checkLength(sql);
      if (context.connection !== undefined) work.recordActivity(clientOf(context));
      const { mnode } = this.#options;
      const user = mnode.peekUser?.(context.user) ?? (await mnode.user(context.user));
      dialect = context.dialect ?? sessions.defaultDialect(user, context);
      const session = sessions.open(context, dialect);
      const result = await (sessions.mayBeAmbiguous(context)
        ? this.#insertUnlessAmbiguous(sql, session, user, context)
        : writes.insert(sql, session, user));
      work.writes.add(context.user, result.rows, 0);
      return observed.reportResult(result);
    } catch (error) {
      work.writes.addFailure(context.user);
      observed.report(codeOf(error), 0);
      if (dialect === undefined) throw error;
      throw await this.#withHints(error, { sql, context }, dialect);
    }
  }

  /** Listing an insert's tables is slower than running it, so it is first tried without a database. */
  async #insertUnlessAmbiguous(
    sql: Uint8Array,
    session: ZonedSession,
    user: UserMeta,
    context: RequestContext,
  ): Promise<Inserted> {
    const { writes } = this.#parts;
    try {
      return await writes.insert(sql, { ...session, db: undefined }, user);
    } catch (error) {
      // The parser reports an unqualified name before any row is stored.
      if (codeOf(error) !== ErrorCode.TSC_DB_NOT_SELECTED) throw error;
    }
    await this.#refuseAmbiguous(unqualifiedTablesOfInsert(decoder.decode(sql)), context);
    return writes.insert(sql, session, user);
  }

  async #refuseAmbiguous(tables: readonly string[], context: RequestContext): Promise<void> {
    const chosen = this.#parts.sessions.chosenDatabases(context);
    await refuseAmbiguousTables(tables, chosen, await this.#binder.catalogFor(context.user));
  }

  async #parseAndExecute(
    sql: Uint8Array,
    request: RequestContext,
    observed: ObservedStatement,
    { parsed, bindings }: { readonly parsed?: Statement; readonly bindings?: Bindings | undefined },
  ): Promise<SqlResult> {
    const { mnode, clock, audit } = this.#options;
    const { sessions, queries } = this.#parts;
    const isLarge = sql.length >= LONG_STATEMENT_BYTES;
    let context = request;
    let dialect: SqlDialect | undefined;
    try {
      this.#checkLength(sql);
      if (isLarge && parsed === undefined) {
        context = contextWith(request, { parsing: await queries.admitText(sql.length, request) });
        await yieldToEventLoop(SHORT_STATEMENT_ITERATIONS);
      }
      const user = mnode.peekUser?.(context.user);
      dialect =
        context.dialect ??
        sessions.defaultDialect(user ?? (await mnode.user(context.user)), context);
      const session = sessions.open(context, dialect);
      const text = decoder.decode(sql);
      threadWatch.begin(text, clock.monotonic());
      const statement = parsed ?? this.#parseCache.parse(text, { dialect, bindings });
      if (isLarge) await yieldToEventLoop(SHORT_STATEMENT_ITERATIONS);
      if (sessions.mayBeAmbiguous(context))
        await this.#refuseAmbiguous(unqualifiedTablesOf(statement), context);
      const executed = await (statement.kind === 'select' && mayRead(user, statement, session.db)
        ? queries.execute(statement, text, session, context)
        : this.#dispatcher.execute(statement, text, session, context));
      audit?.recordStatement(statement, text, context);
      const saysVarchar =
        dialect === 3 ? this.#options.saysVarchar?.() === true : traitsOf(dialect).saysVarchar;
      const named = inClientLayout(statement, executed, dialect, context);
      const result = saysVarchar ? withVarchar(statement, named) : named;
      const hasDialect = result.kind !== 'rows' || (result.dialect ?? 2) === dialect;
      return observed.reportResult(hasDialect ? result : { ...result, dialect });
    } catch (error) {
      observed.report(codeOf(error), 0);
      if (dialect === undefined || parsed !== undefined) throw error;
      throw await this.#withHints(error, { sql, context, bindings }, dialect);
    } finally {
      context.parsing?.close();
    }
  }

  /** Another spelling is the smaller change, so another dialect is named only if none works. */
  async #withHints(error: unknown, sent: SentStatement, dialect: SqlDialect): Promise<unknown> {
    const spelled = await withWorkingSpelling(error, sent, dialect, this.#parts);
    return spelled === error ? withAcceptingDialect(error, sent, dialect, this.#parts) : spelled;
  }

  #checkLength(sql: Uint8Array): void {
    const { maxSqlLength } = this.#options;
    if (sql.length <= maxSqlLength) return;
    const detail = `the statement has ${sql.length} bytes, maxSQLLength is ${maxSqlLength}`;
    throw new TaosError(ErrorCode.TSC_EXCEED_SQL_LIMIT, undefined, { detail });
  }
}
