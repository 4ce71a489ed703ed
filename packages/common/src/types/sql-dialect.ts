/** The SQL dialects, and how a request names one. */
import { invalidOperation } from '../errors/taos-error.ts';

/** The results of PostgreSQL 15. */
export const POSTGRES_DIALECT = 15;
/** The results that release 0.3.0 gave to PostgreSQL's clients: nearly those of dialect 3. */
export const POSTGRES_0_3_DIALECT = 4;

/** The dialects of TDengine 2 and 3. Only these can be the default of a user or a server. */
export type TdengineDialect = 2 | 3;

/**
 * The meaning of SQL where TDengine 2, TDengine 3 and PostgreSQL differ. All dialects have the same
 * syntax, and outside of expressions those of PostgreSQL are like dialect 3.
 */
export type SqlDialect = TdengineDialect | typeof POSTGRES_0_3_DIALECT | typeof POSTGRES_DIALECT;

/** Whether it is one of the two dialects of PostgreSQL's clients. */
export function isPostgresDialect(dialect: number): boolean {
  return dialect === POSTGRES_DIALECT || dialect === POSTGRES_0_3_DIALECT;
}

/** Whether a dialect has this number. */
export function isSqlDialect(number: number): number is SqlDialect {
  return number === 2 || number === 3 || isPostgresDialect(number);
}

/** Parses a request's dialect parameter. Throws `TSC_INVALID_OPERATION` unless it is 2 or 3. */
export function parseSqlDialect(text: string): TdengineDialect {
  if (text === '2') return 2;
  if (text === '3') return 3;
  throw invalidOperation('invalid dialect', `'${text}' is not an SQL dialect: use 2 or 3`);
}
