import {
  ErrorCode,
  TaosError,
  otherDialects,
  withDialectHint,
  type SqlDialect,
} from '@tdnode/common';
import { isMixedSeriesRefusal } from '@tdnode/query';
import { failureOf } from '../write/write-errors.ts';
import type { StatementParts } from './dispatcher.ts';
import { isOwnAndShort, tryStatement, type SentStatement } from './trial.ts';

/** The codes of a statement that is wrong as it is written. */
const REFUSALS: ReadonlySet<number> = new Set([
  ErrorCode.TSC_SQL_SYNTAX_ERROR,
  ErrorCode.TSC_INVALID_OPERATION,
]);

const decoder = new TextDecoder();

/**
 * Tries a refused statement in the other dialects, and returns its error with the name of one that
 * accepts it. This way, the individual rules of a dialect need no hints of their own. The mnode
 * does the same for the values that it checks.
 */
export async function withAcceptingDialect(
  error: unknown,
  sent: SentStatement,
  own: SqlDialect,
  parts: StatementParts,
): Promise<unknown> {
  if (!(error instanceof TaosError) || !isWorthTrying(error, sent)) return error;
  const refusalIn = (dialect: SqlDialect) => failureOf(tryStatement(dialect, sent, parts));
  for (const dialect of otherDialects(own)) {
    if ((await refusalIn(dialect)) !== undefined) continue;
    // A trial only parses and binds. Unless it reproduces the error in the client's own dialect,
    // the cause may lie in a later step, and the hint would be wrong.
    const isCause = (await refusalIn(own))?.code === error.code;
    return isCause ? withDialectHint(error, own, dialect) : error;
  }
  return error;
}

function isWorthTrying(error: TaosError, sent: SentStatement): boolean {
  if (!isOwnAndShort(sent, error)) return false;
  // This error already names its remedy.
  if (isMixedSeriesRefusal(error)) return false;
  // Of all tables, only system tables depend on the dialect.
  if (error.code === ErrorCode.MND_INVALID_TABLE_NAME)
    return /_schema\b/iu.test(decoder.decode(sent.sql));
  return REFUSALS.has(error.code);
}
