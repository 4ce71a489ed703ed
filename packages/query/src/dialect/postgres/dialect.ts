/** The dialects of PostgreSQL's clients. TDnode's own clauses mean what they do in dialect 3. */
import type { Dialect } from '../../bind/context.ts';
import { dialect3 } from '../dialect-3.ts';
import { PostgresAddedRows } from './added-rows.ts';
import { bindPostgresAggregate, withPostgresItems } from './aggregates.ts';
import { unified } from './coercion.ts';
import { comparable } from './comparisons.ts';
import { bindPostgresExpression } from './expression.ts';
import { bindAsIn03 } from './release-0.3.ts';
import { withTimeBounds, writtenTicks } from './time-conditions.ts';

export const postgres: Dialect = {
  ...dialect3,
  expression: bindPostgresExpression,
  typing: { comparable, unified, withTimeBounds, writtenTicks },
  written: withPostgresItems,
  aggregate: bindPostgresAggregate,
  addedRows: () => new PostgresAddedRows(),
  hasNullsHigh: true,
};

export const postgres03: Dialect = { ...dialect3, expression: bindAsIn03 };
