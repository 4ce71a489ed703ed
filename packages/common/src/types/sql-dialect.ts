/** The SQL dialects, and how a request names one. */
import { invalidOperation } from '../errors/taos-error.ts';

/** The meaning of SQL where TDengine 2 and 3 differ. Both dialects have the same syntax. */
export type SqlDialect = 2 | 3;

/** Parses a request's dialect parameter. Throws `TSC_INVALID_OPERATION` unless it is 2 or 3. */
export function parseSqlDialect(text: string): SqlDialect {
  if (text === '2') return 2;
  if (text === '3') return 3;
  throw invalidOperation('invalid dialect', `'${text}' is not an SQL dialect: use 2 or 3`);
}
