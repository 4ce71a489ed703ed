import {
  ErrorCode,
  LONG_STATEMENT_BYTES,
  TaosError,
  isTooComplex,
  otherDialects,
  withDialectHint,
  type SqlDialect,
} from '@tdnode/common';
import { isMixedSeriesRefusal } from '@tdnode/query';
import {
  ParameterTypes,
  isCreateStored,
  isInsertSelect,
  parseStatement,
  queryOfStored,
  type Bindings,
  type Statement,
} from '@tdnode/sql';
import type { Describable } from '../select/described-select.ts';
import type { RequestContext } from '../sql-service.ts';
import { failureOf } from '../write/write-errors.ts';
import type { StatementParts } from './dispatcher.ts';
import { statementKind } from './statement-kind.ts';

/** A statement as its client has sent it. */
export interface SentStatement {
  readonly sql: Uint8Array;
  readonly context: RequestContext;
  readonly bindings?: Bindings | undefined;
}

/** The codes of a statement that is wrong as it is written. */
const REFUSALS: ReadonlySet<number> = new Set([
  ErrorCode.TSC_SQL_SYNTAX_ERROR,
  ErrorCode.TSC_INVALID_OPERATION,
]);

const decoder = new TextDecoder();

/**
 * Tries a refused statement in the other dialects, and returns its error with the name of one that
 * accepts it. A trial parses and binds, with the user's rights, but reads and changes no data. So no
 * rule of a dialect needs a hint of its own. The mnode does the same for the values that it checks.
 */
export async function withAcceptingDialect(
  error: unknown,
  sent: SentStatement,
  own: SqlDialect,
  parts: StatementParts,
): Promise<unknown> {
  if (!(error instanceof TaosError) || !isWorthTrying(error, sent)) return error;
  const refusalIn = (dialect: SqlDialect) => failureOf(tryIn(dialect, sent, parts));
  for (const dialect of otherDialects(own)) {
    if ((await refusalIn(dialect)) !== undefined) continue;
    // If the trial passes in its own dialect too, the cause is something that a trial does not reach.
    const isCause = (await refusalIn(own))?.code === error.code;
    return isCause ? withDialectHint(error, own, dialect) : error;
  }
  return error;
}

/** A refusal must stay cheap, and only the author of a statement can choose its dialect. */
function isWorthTrying(error: TaosError, { sql, context }: SentStatement): boolean {
  const isGenerated = context.isTranslated === true || context.clientAddress === '';
  const isCostly = sql.length >= LONG_STATEMENT_BYTES || isTooComplex(error);
  if (isGenerated || isCostly) return false;
  // The error has the remedy. Another dialect would only give a result that is rarely meant.
  if (isMixedSeriesRefusal(error)) return false;
  // Of all tables, only system tables depend on the dialect.
  if (error.code === ErrorCode.MND_INVALID_TABLE_NAME)
    return /_schema\b/iu.test(decoder.decode(sql));
  return REFUSALS.has(error.code);
}

async function tryIn(
  dialect: SqlDialect,
  { sql, context, bindings }: SentStatement,
  { sessions, queries, writes, environment }: StatementParts,
): Promise<void> {
  const session = sessions.open(context, dialect);
  if (statementKind(sql) === 'insert' && !isInsertSelect(sql))
    return writes.checkInsert(sql, session, await environment.mnode.user(session.user));
  const text = decoder.decode(sql);
  const query = queryOf(parseStatement(text, { dialect, bindings }));
  if (query !== undefined)
    await queries.describe(query, new ParameterTypes([]), text, session, context);
}

/** The part of a statement that has expressions, if any. */
function queryOf(statement: Statement): Describable | undefined {
  const { kind } = statement;
  if (kind === 'select' || kind === 'delete' || kind === 'update' || kind === 'dropTables')
    return statement;
  if (kind === 'explain' || kind === 'insertSelect') return statement.select;
  if (kind === 'explainChange') return queryOf(statement.change);
  if (kind === 'subscribe')
    return 'select' in statement.source ? statement.source.select : undefined;
  return isCreateStored(statement) ? queryOfStored(statement) : undefined;
}
