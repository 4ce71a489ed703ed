import {
  ErrorCode,
  POSTGRES_0_3_DIALECT,
  TaosError,
  errorMessageOf,
  isPostgresDialect,
  type SqlDialect,
} from '@tdnode/common';
import { Level } from '@tdnode/contracts';
import { differsFromDialect3 } from '@tdnode/query';
import type { CreateStored, Expression } from '@tdnode/sql';

const FINISH_UPGRADE = `finish the upgrade first (feature level ${Level.postgresDialect} needs all dnodes upgraded and online, and no lower maxFeatureLevel)`;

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
  throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
    detail: `older dnodes would give this statement another meaning: ${FINISH_UPGRADE}`,
  });
}

/** Rethrows the error of a statement that fell back to dialect 3, which lacks forms such as `x::numeric`. */
export function rethrowWithUpgradeHint(error: unknown): never {
  if (!(error instanceof TaosError) || error.code !== ErrorCode.TSC_INVALID_OPERATION) throw error;
  throw new TaosError(error.code, error.message, {
    detail: `${errorMessageOf(error)}; if the query works on its own, ${FINISH_UPGRADE}`,
    cause: error,
  });
}

function hasOwnMeaning(node: unknown): boolean {
  if (typeof node !== 'object' || node === null) return false;
  return differsFromDialect3(node as Expression) || Object.values(node).some(hasOwnMeaning);
}
