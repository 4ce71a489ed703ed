import { Account, newOwner, syntaxError, withWarnings } from '@tdnode/common';
import type { MnodeService, Session } from '@tdnode/contracts';
import {
  accessesOf,
  parseStored,
  type AlterTable,
  type CreateAlert,
  type Show,
  type Statement,
} from '@tdnode/sql';
import { planAlert } from '../alerts/plan-alert.ts';
import { awaitJob } from './await-job.ts';
import { PartialFailure } from './partial-failure.ts';
import { createStream } from './create-stream.ts';
import { rethrowWithCode3 } from './mnode-codes.ts';
import { expectsRecordedLists } from './result-layouts.ts';
import { planSource } from '../feed/feed-source.ts';
import { executeLongStatement, type LongStatement } from './long-statements.ts';
import { requirePassword, requireRights } from '../access/rights.ts';
import type { RunningWork } from '../sessions/running-work.ts';
import type { SelectEnvironment } from '../select/select.ts';
import type { RequestContext, SqlResult } from '../sql-service.ts';
import { selectOfShow } from '../system/recorded-lists.ts';
import { tagsSelect } from '../system/show-tags.ts';
import { isSystemDatabase } from '../system/system-databases.ts';
import { checkNewView, describeView } from '../views/view-statements.ts';
import type { CoordinatorOptions } from '../coordinator-options.ts';
import type { Queries } from '../select/queries.ts';
import { type Sessions, clientOf, type ZonedSession } from '../sessions/sessions.ts';
import { requireValuesFit, roundingWarning, wideColumnOf } from '../tables/widen-to-double.ts';
import { noteMnodeStatement } from '../undo/unlisted.ts';
import type { Writes } from '../write/writes.ts';
import { catalogOf, lookUpSelect } from '../select/look-up-select.ts';
import { migratedText } from '../select/unmigrated.ts';

/** The parts of a coordinator that statements use. */
export interface StatementParts {
  readonly environment: SelectEnvironment;
  readonly sessions: Sessions;
  readonly queries: Queries;
  readonly writes: Writes;
  readonly work: RunningWork;
}

/** Checks the rights for a parsed statement, and runs it here or forwards it to the mnode. */
export class Dispatcher {
  readonly #options: CoordinatorOptions;
  readonly #parts: StatementParts;

  constructor(options: CoordinatorOptions, parts: StatementParts) {
    this.#options = options;
    this.#parts = parts;
  }

  // oxlint-disable-next-line max-lines-per-function -- one case for each statement
  async execute(
    statement: Statement,
    text: string,
    clientSession: ZonedSession,
    context: RequestContext,
  ): Promise<SqlResult> {
    const isRestored = 'origin' in statement && statement.origin !== undefined;
    const session: ZonedSession = isRestored ? { ...clientSession, isStored: true } : clientSession;
    const { mnode } = this.#options;
    const { environment, queries, sessions } = this.#parts;
    switch (statement.kind) {
      case 'select':
      case 'explain':
      case 'subscribe':
        // The cached user may lack a right that has just been granted.
        if (accessesOf(statement, session.db).length > 0) await catalogOf(environment)?.confirm();
        await requireRights(statement, session, mnode);
        return queries.execute(statement, text, session, context);
      case 'show':
        return this.#show(statement, text, session, context);
      case 'showTags': {
        await requireRights(statement, session, mnode);
        const select = await tagsSelect(statement, session, mnode);
        return queries.execute(select, text, session, context);
      }
      case 'insert':
        throw syntaxError(
          'insert must be the first word of its statement, without a byte order mark before it',
          statement.start,
        );
      case 'insertSelect':
      case 'delete':
      case 'update':
      case 'dropTables':
      case 'undo':
      case 'explainChange':
      case 'flushDatabase':
      case 'compactDatabase':
      case 'compactVnodes':
      case 'checkDatabase':
      case 'checkPipe':
        await requireRights(statement, session, mnode);
        return this.#runListed(statement, text, session, context);
      case 'createStream':
        await requireRights(statement, session, mnode);
        return adminResult(await createStream(statement, text, session, environment));
      case 'createTopic':
        await requireRights(statement, session, mnode);
        await planSource(
          { source: statement.source, session, now: this.#options.clock.now() },
          environment,
        );
        return this.#executeOnMnode(statement, text, session, context);
      case 'createAlert':
        return this.#createAlert(statement, text, session, context);
      case 'createView':
        await checkNewView(statement, text, session, environment);
        return this.#executeOnMnode(statement, text, session, context);
      case 'alterTable':
        return this.#alterTable(statement, text, session, context);
      case 'describe':
        return this.#executeOnMnode(statement, text, session, context).catch((error: unknown) =>
          describeView(statement, error, session, environment),
        );
      case 'use': {
        const result = await this.#useDatabase(statement.name, text, session);
        if (context.connection !== undefined && result.kind === 'affected')
          return { ...result, db: statement.name };
        await sessions.use(statement.name, context);
        return result;
      }
      case 'alterLocal': {
        const result = await mnode.execute(text, session);
        this.#options.setVariable?.(statement.name, statement.value?.text);
        return adminResult(result);
      }
      case 'alterAccount':
      case 'alterDatabase':
      case 'alterCluster':
      case 'alterDnode':
      case 'alterRollup':
      case 'alterInflow':
      case 'alterToken':
      case 'alterSource':
      case 'alterTransfer':
      case 'alterUser':
      case 'backup':
      case 'balanceDatabase':
      case 'createAccount':
      case 'createChildTables':
      case 'createDatabase':
      case 'createDnode':
      case 'createIndex':
      case 'createStable':
      case 'createTable':
      case 'createPipe':
      case 'createRollup':
      case 'createSource':
      case 'createToken':
      case 'createUser':
      case 'dropAccount':
      case 'alterAlert':
      case 'dropAlert':
      case 'dropConsumerGroup':
      case 'dropDatabase':
      case 'dropDnode':
      case 'dropIndex':
      case 'dropRollup':
      case 'dropInflow':
      case 'dropStream':
      case 'dropTable':
      case 'dropToken':
      case 'dropTopic':
      case 'dropTransfer':
      case 'dropUser':
      case 'dropVgroup':
      case 'dropView':
      case 'explainBalance':
      case 'explainDrop':
      case 'grant':
      case 'kill':
      case 'purge':
      case 'purgeChange':
      case 'recalculate':
      case 'renameDatabase':
      case 'renameTable':
      case 'resetQueryCache':
      case 'restore':
      case 'revoke':
      case 'showCreateDatabase':
      case 'showCreateRollup':
      case 'showCreateTable':
      case 'showCreateUser':
      case 'showCreateView':
      case 'splitVgroup':
      case 'syncDatabase':
      case 'trimDatabase':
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
    const { mnode, clock } = this.#options;
    requirePassword(statement, context.password);
    this.#parts.work.recordActivity(clientOf(context));
    const result = await mnode
      .execute(text, session, statement)
      .catch((error: unknown) => rethrowWithCode3(error, statement, session));
    if (context.isUnlisted !== true)
      await noteMnodeStatement(this.#parts.environment, statement, { user: session.user, text });
    const splitsVgroups = statement.kind === 'alterDatabase' && statement.vgroups !== undefined;
    const waitsForJob = 'isAsync' in statement ? !statement.isAsync : splitsVgroups;
    if (!waitsForJob) return adminResult(result);
    const finished = await awaitJob(result, { mnode, clock, session, signal: context.signal });
    if (!splitsVgroups) return adminResult(finished);
    const { warning } = result;
    return { kind: 'affected', rows: 0, ...(warning !== undefined && { warning }) };
  }

  async #createAlert(
    statement: CreateAlert,
    text: string,
    session: ZonedSession,
    context: RequestContext,
  ): Promise<SqlResult> {
    const { environment } = this.#parts;
    const { source, origin } = statement;
    if (origin !== undefined && source.what === 'select') {
      const stored = { sql: text, dialect: session.dialect, sessionDb: session.db };
      const sql = migratedText(stored, await lookUpSelect(source.select, session, environment));
      if (sql !== text) return this.execute(parseStored({ ...stored, sql }), sql, session, context);
    }
    await planAlert(source, session, environment);
    return this.#executeOnMnode(statement, text, session, context);
  }

  async #alterTable(
    statement: AlterTable,
    text: string,
    session: Session,
    context: RequestContext,
  ): Promise<SqlResult> {
    const { environment } = this.#parts;
    const wide = await wideColumnOf(statement, session, environment);
    if (wide === undefined) return this.#executeOnMnode(statement, text, session, context);
    using account = new Account(environment.pool, newOwner(session.user));
    await requireValuesFit(wide, environment, account);
    const result = await this.#executeOnMnode(statement, text, session, context);
    return withWarnings(result, [await roundingWarning(wide, environment, account)]);
  }

  async #show(
    statement: Show,
    text: string,
    session: ZonedSession,
    context: RequestContext,
  ): Promise<SqlResult> {
    const select = expectsRecordedLists(session.dialect, context)
      ? await selectOfShow(statement, session, this.#options.mnode)
      : undefined;
    return select === undefined
      ? this.#executeOnMnode(statement, text, session, context)
      : this.#parts.queries.execute(select, text, session, context);
  }

  /** Runs `use`. It also accepts a system database, which the mnode does not have. */
  async #useDatabase(name: string, text: string, session: Session): Promise<SqlResult> {
    const { mnode } = this.#options;
    if (isSystemDatabase(name) && (await mnode.database(name)) === undefined)
      return { kind: 'affected', rows: 0 };
    return adminResult(await mnode.execute(text, session));
  }

  /**
   * Runs a long-running statement. Like a query, it is listed by `show queries`, and is cancelled
   * if it is killed or its client disconnects.
   */
  async #runListed(
    statement: LongStatement,
    text: string,
    session: ZonedSession,
    context: RequestContext,
  ): Promise<SqlResult> {
    const isCorrection = ['delete', 'update', 'dropTables'].includes(statement.kind);
    const isTimed = isCorrection || statement.kind === 'insertSelect';
    const query = this.#parts.queries.begin(text, context, isTimed);
    try {
      const { account } = query;
      const { checkPipe } = this.#options;
      const environment = {
        select: this.#parts.environment,
        writer: this.#parts.writes.rows,
        account,
        query,
        text,
        checkPipe,
        isUnlisted: context.isUnlisted === true,
        sharedChange: context.sharedChange,
      };
      return await executeLongStatement(statement, session, environment);
    } catch (error) {
      if ((isCorrection || statement.kind === 'undo') && error instanceof PartialFailure)
        this.#options.audit?.recordStatement(statement, `stopped part-way: ${text}`, context);
      throw error;
    } finally {
      query.finish();
    }
  }
}

function adminResult(result: Awaited<ReturnType<MnodeService['execute']>>): SqlResult {
  return result.kind === 'affected' ? result : { precision: 'ms', ...result };
}
