import {
  ErrorCode,
  POSTGRES_0_3_DIALECT,
  TaosError,
  errorMessageOf,
  isPostgresDialect,
  timeZone,
  type SqlDialect,
} from '@tdnode/common';
import { Level } from '@tdnode/contracts';
import { inDialect3 } from '@tdnode/query';
import { printStatement, type CreateStored } from '@tdnode/sql';

const FINISH_UPGRADE = `finish the upgrade first (feature level ${Level.postgresDialect} needs all dnodes upgraded and online, and no lower maxFeatureLevel)`;

/**
 * During an upgrade, older dnodes must be able to run a stored statement, so that of a PostgreSQL
 * client is stored in dialect 3. Returns that text, or undefined if the statement needs none.
 * Throws TaosError if its meaning would change.
 */
export function textForOlderDnodes(
  statement: CreateStored,
  { dialect, timezone }: { readonly dialect: SqlDialect; readonly timezone: string },
  level: number,
): string | undefined {
  if (!isPostgresDialect(dialect) || level >= Level.postgresDialect) return undefined;
  if (dialect === POSTGRES_0_3_DIALECT)
    return printStatement(inDialect3(statement, timeZone(timezone)));
  throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
    detail: `older dnodes would give this statement another meaning: ${FINISH_UPGRADE}`,
  });
}

/** Rethrows the error of a statement that fell back to dialect 3, which lacks forms such as `round(x, '1')`. */
export function rethrowWithUpgradeHint(error: unknown): never {
  if (!(error instanceof TaosError) || error.code !== ErrorCode.TSC_INVALID_OPERATION) throw error;
  throw new TaosError(error.code, error.message, {
    detail: `${errorMessageOf(error)}; if the query works on its own, ${FINISH_UPGRADE}`,
    cause: error,
  });
}
