import { Account, newOwner, newQueryOwner } from '@tdnode/common';
import { PlanCache, describeInSteps } from '@tdnode/query';
import {
  tablesOf,
  type Explain,
  type ParameterTypes,
  type SelectStatement,
  type Subscribe,
} from '@tdnode/sql';
import type { ResultShape } from '../data-service.ts';
import { StatementQuarantine } from '../sessions/statement-quarantine.ts';
import { executeSubscribe } from '../feed/live-result.ts';
import { ResultWatch } from '../results/result-watch.ts';
import { killable } from '../sessions/killable.ts';
import { ObservedStatement, codeOf } from '../sessions/observe.ts';
import { runInSlices } from '../merge/planning.ts';
import { describedSelect, type Describable } from './described-select.ts';
import {
  permittedRead,
  readSupertables,
  supertablesWarning,
  type SupertableRead,
} from './read-supertables.ts';
import { requireRights } from '../access/rights.ts';
import type { RunningWork, RunningQuery } from '../sessions/running-work.ts';
import { executeExplain, executeSelect, resolveSelect, type SelectEnvironment } from './select.ts';
import type { RequestContext, SqlResult } from '../sql-service.ts';
import type { CoordinatorOptions } from '../coordinator-options.ts';
import { clientOf, type ZonedSession } from '../sessions/sessions.ts';

/** The memory that a parsed statement takes per character. */
const SYNTAX_BYTES = 20;

/** Runs queries, each with an account, a timeout and a row in `show queries`. */
export class Queries {
  readonly #options: CoordinatorOptions;
  readonly #environment: SelectEnvironment;
  /** With the other value of `keepColumnName`, and so with its own plans. */
  #altered: SelectEnvironment | undefined;
  readonly #work: RunningWork;
  readonly #quarantine: StatementQuarantine;
  readonly #results: ResultWatch;

  constructor(options: CoordinatorOptions, environment: SelectEnvironment, work: RunningWork) {
    this.#options = options;
    this.#environment = environment;
    this.#work = work;
    this.#quarantine = new StatementQuarantine(options.clock);
    this.#results = new ResultWatch(options.pool, options.merges?.disk);
  }

  /** Runs a query whose rights have been checked. It is cancelled if its client disconnects. */
  async execute(
    statement: SelectStatement | Explain | Subscribe,
    text: string,
    session: ZonedSession,
    context: RequestContext,
  ): Promise<SqlResult> {
    this.#quarantine.check(text);
    const { clock } = this.#options;
    const startedAt = clock.monotonic();
    const query = this.begin(text, context, statement.kind !== 'subscribe');
    const { account } = query;
    const environment = this.#environmentOf(context);
    try {
      const result =
        statement.kind === 'select'
          ? await executeSelect(statement, session, environment, account)
          : statement.kind === 'explain'
            ? await executeExplain(statement, session, environment, account)
            : await executeSubscribe(statement, session, environment, account);
      const { batches, checkRights } = result;
      if (!(Symbol.asyncIterator in batches)) {
        query.end();
        return result;
      }
      const onEnd = (): void => query.finish();
      const onError = (error: unknown): void =>
        this.#quarantine.recordFailure(text, error, clock.monotonic() - startedAt);
      // A subscription has no end to run to, and its unread rows wait in the WAL.
      const reader =
        statement.kind === 'subscribe'
          ? batches
          : this.#results.open({ batches, account, checkRights });
      return { ...result, batches: killable(reader, { signal: account, onEnd, onError }) };
    } catch (error) {
      query.finish();
      throw error;
    }
  }

  async describe(
    written: Describable,
    types: ParameterTypes,
    text: string,
    session: ZonedSession,
    context: RequestContext,
  ): Promise<ResultShape> {
    const select = describedSelect(written);
    // The write right suffices for the types of the changed table. Subqueries need the read right.
    const isOneTable = tablesOf(select).length === 1;
    await requireRights(isOneTable ? written : select, session, this.#options.mnode);
    const changed =
      isOneTable && written.kind !== 'select'
        ? { changed: { ...written.table, rights: ['write'] as const } }
        : {};
    const query = this.begin(text, context, true);
    try {
      const { account } = query;
      const { statement, planEnvironment } = await resolveSelect(
        select,
        session,
        { ...this.#environmentOf(context), ...changed, needsOnlyColumns: true },
        account,
      );
      account.resume();
      return await runInSlices(describeInSteps(statement, types, planEnvironment), account);
    } finally {
      query.finish();
    }
  }

  async readSupertables(
    wanted: SupertableRead,
    context: RequestContext,
  ): Promise<string | undefined> {
    const { user } = context;
    const observed = new ObservedStatement('select', user, Buffer.from(wanted.text), this.#options);
    let query: RunningQuery | undefined;
    try {
      const read = await permittedRead(wanted, user, this.#options.mnode);
      query = this.begin(read.text, context, true);
      const warning = await supertablesWarning(read, context, this.#environment, query.account);
      observed.report(0, await readSupertables(read, this.#environment, query.account));
      return warning;
    } catch (error) {
      observed.report(codeOf(error), 0);
      throw error;
    } finally {
      query?.finish();
    }
  }

  /** The server's own queries, such as those of alerts, have no client address. */
  #environmentOf(context: RequestContext): SelectEnvironment {
    const usual = this.#environment;
    const keepColumnName = this.#options.clientsKeepColumnName?.() ?? usual.keepColumnName;
    if (keepColumnName === usual.keepColumnName || context.clientAddress === '') return usual;
    return (this.#altered ??= { ...usual, keepColumnName, plans: new PlanCache() });
  }

  /** Waits for the memory to parse a long statement. The caller must close the account. */
  async admitText(length: number, { user, signal }: RequestContext): Promise<Account> {
    const { pool } = this.#options;
    const account = new Account(pool, newQueryOwner(user), signal);
    try {
      // The wait is capped at the user's limit, so that this never refuses a statement for its
      // size. Only `begin` does that, for queries.
      await account.claim().wait(Math.min(length * SYNTAX_BYTES, pool?.userCapBytes ?? Infinity));
      return account;
    } catch (error) {
      account.close();
      throw error;
    }
  }

  /** Lists a statement, and charges its syntax tree. With `isTimed`, the shorter timeout applies. */
  begin(text: string, context: RequestContext, isTimed: boolean): RunningQuery {
    const { signal, timeoutSeconds = 0 } = context;
    const { queryTimeout = 0 } = this.#options;
    const isOwn = timeoutSeconds > 0 && (queryTimeout === 0 || timeoutSeconds < queryTimeout);
    const seconds = isOwn ? timeoutSeconds : queryTimeout;
    const setting = isOwn ? 'query_timeout' : 'queryTimeout';
    const timeout = isTimed && seconds > 0 ? { seconds, setting } : undefined;
    const { user, parsing } = context;
    // A statement without a timeout gets no place in its user's order of queries, since it could
    // stay ahead of all later ones forever.
    const owner = isTimed ? (parsing?.owner ?? newQueryOwner(user)) : newOwner(user);
    parsing?.close();
    const query = this.#work.begin(clientOf(context), text, { signal, timeout }, owner);
    const refusal = query.account.add('buffers', text.length * SYNTAX_BYTES);
    if (refusal === undefined) return query;
    query.end();
    throw refusal;
  }
}
