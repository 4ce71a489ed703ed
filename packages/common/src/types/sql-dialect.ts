/** The SQL dialects, and how a request names one. */
import { invalidOperation } from '../errors/taos-error.ts';

/** The results of PostgreSQL 15. */
export const POSTGRES_DIALECT = 15;
/**
 * The results that release 0.3.0 gave to PostgreSQL's clients: nearly those of dialect 3. Only stored
 * statements of releases up to 0.7.0 have it, and the `restore statement` of their dumps.
 */
export const POSTGRES_0_3_DIALECT = 4;

/**
 * The dialects of TDengine. Only these can be the default of a user or a server. 33 is dialect 3.3:
 * the results that were recorded from TDengine 3.3.6, where dialect 3 keeps closer to standard SQL.
 */
export type TdengineDialect = 2 | 3 | 33;

/**
 * Users choose a dialect by its name, such as `3.3`. Its number, 33, is accepted too, because
 * listings with an integer column show that.
 */
const DIALECTS_BY_NAME: ReadonlyMap<string, TdengineDialect> = new Map([
  ['2', 2],
  ['3', 3],
  ['3.3', 33],
  ['33', 33],
]);

/**
 * The meaning of SQL where TDengine 2, TDengine 3 and PostgreSQL differ. All dialects have the same
 * syntax, and outside of expressions those of PostgreSQL are like dialect 3.
 */
export type SqlDialect = TdengineDialect | typeof POSTGRES_0_3_DIALECT | typeof POSTGRES_DIALECT;

/** Whether it is the dialect of PostgreSQL's clients, or that of their older stored statements. */
export function isPostgresDialect(dialect: number): boolean {
  return dialect === POSTGRES_DIALECT || dialect === POSTGRES_0_3_DIALECT;
}

/** Whether one of TDengine's dialects has this number. */
export function isTdengineDialect(number: number): number is TdengineDialect {
  return number === 2 || number === 3 || number === 33;
}

/** Whether a dialect has this number. */
export function isSqlDialect(number: number): number is SqlDialect {
  return isTdengineDialect(number) || isPostgresDialect(number);
}

/** The dialect that a user means by this name, or undefined. */
export function dialectNamed(text: string): TdengineDialect | undefined {
  return DIALECTS_BY_NAME.get(text);
}

/** The name by which users choose a dialect. */
export function dialectName(dialect: SqlDialect): string {
  return dialect === 33 ? '3.3' : String(dialect);
}

/** Parses a request's dialect parameter. Throws `TSC_INVALID_OPERATION` if it names none. */
export function parseSqlDialect(text: string): TdengineDialect {
  const dialect = dialectNamed(text);
  if (dialect !== undefined) return dialect;
  throw invalidOperation('invalid dialect', `'${text}' is not an SQL dialect: use 2, 3 or 3.3`);
}
