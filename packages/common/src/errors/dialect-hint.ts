/** Adds to a refusal the name of a dialect that accepts the same input. Code and text stay as they are. */
import {
  dialectName,
  isTdengineDialect,
  type SqlDialect,
  type TdengineDialect,
} from '../types/sql-dialect.ts';
import { TaosError, withHint } from './taos-error.ts';

/** The one that the manual recommends comes first, and the oldest last. */
const PREFERRED: readonly TdengineDialect[] = [3, 33, 2];

/** The dialects to which a client could change. A PostgreSQL client cannot change its dialect. */
export function otherDialects(own: SqlDialect): readonly TdengineDialect[] {
  return isTdengineDialect(own) ? PREFERRED.filter((one) => one !== own) : [];
}

/** The same error, with the hint at the end of its detail. */
export function withDialectHint(
  error: TaosError,
  own: SqlDialect,
  accepting: SqlDialect,
): TaosError {
  const hint = `dialect ${dialectName(accepting)} accepts this, but dialect ${dialectName(own)} is in use`;
  return withHint(error, hint);
}

/** Runs a check that has no effects. If it throws TaosError, it is tried in the other dialects for a hint. */
export function checkedInDialect<T>(own: SqlDialect, check: (dialect: SqlDialect) => T): T {
  const result = outcomeOf(check, own);
  if (!(result instanceof TaosError)) return result;
  const accepting = otherDialects(own).find((one) => !(outcomeOf(check, one) instanceof TaosError));
  throw accepting === undefined ? result : withDialectHint(result, own, accepting);
}

function outcomeOf<T>(check: (dialect: SqlDialect) => T, dialect: SqlDialect): T | TaosError {
  try {
    return check(dialect);
  } catch (error) {
    if (error instanceof TaosError) return error;
    throw error;
  }
}
