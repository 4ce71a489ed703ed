/** The dialects of PostgreSQL's clients. TDnode's own clauses mean what they do in dialect 3. */
import type { Dialect } from '../../bind/explicit-select.ts';
import { dialect3 } from '../dialect-3.ts';
import { bindPostgresExpression } from './expression.ts';

export const postgres: Dialect = { ...dialect3, expression: bindPostgresExpression };

export const postgres03: Dialect = dialect3;
