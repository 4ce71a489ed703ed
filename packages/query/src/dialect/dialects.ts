/** The dialects by number. */
import { POSTGRES_0_3_DIALECT, POSTGRES_DIALECT, type SqlDialect } from '@tdnode/common';
import type { Dialect } from '../bind/context.ts';
import { dialect2 } from './dialect-2.ts';
import { dialect3 } from './dialect-3.ts';
import { dialect33 } from './dialect-3.3.ts';
import { postgres, postgres03 } from './postgres/dialect.ts';

export const DIALECTS: Readonly<Record<SqlDialect, Dialect>> = {
  2: dialect2,
  3: dialect3,
  33: dialect33,
  [POSTGRES_0_3_DIALECT]: postgres03,
  [POSTGRES_DIALECT]: postgres,
};

/** See `Dialect.mergesTables`. */
export function mergesTablesIn(dialect: SqlDialect): boolean {
  return DIALECTS[dialect].mergesTables;
}
