import { levelNotReached } from '@tdnode/codec';
import { POSTGRES_0_3_DIALECT, isPostgresDialect, type SqlDialect } from '@tdnode/common';
import { Level } from '@tdnode/contracts';
import { differsFromDialect3 } from '@tdnode/query';
import type { CreateStored, Expression } from '@tdnode/sql';

/**
 * The dialect in which a statement is stored. During an upgrade, older dnodes must be able to run it,
 * so that of a PostgreSQL client is stored in dialect 3. Throws TaosError if that would change its meaning.
 */
export function storedDialect(
  statement: CreateStored,
  dialect: SqlDialect,
  level: number,
): SqlDialect {
  if (!isPostgresDialect(dialect) || level >= Level.postgresDialect) return dialect;
  if (dialect === POSTGRES_0_3_DIALECT && !hasOwnMeaning(statement)) return 3;
  throw levelNotReached(Level.postgresDialect);
}

function hasOwnMeaning(node: unknown): boolean {
  if (typeof node !== 'object' || node === null) return false;
  return differsFromDialect3(node as Expression) || Object.values(node).some(hasOwnMeaning);
}
