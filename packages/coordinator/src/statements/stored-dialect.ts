import {
  ErrorCode,
  POSTGRES_0_3_DIALECT,
  TaosError,
  errorMessageOf,
  timeZone,
  type SqlDialect,
} from '@tdnode/common';
import { Level, sqlDialect } from '@tdnode/contracts';
import { inDialect3 } from '@tdnode/query';
import { printStatement, type CreateStored } from '@tdnode/sql';

function finishUpgrade(level: number): string {
  return `finish the upgrade first (feature level ${level} needs all dnodes upgraded and online, and no lower maxFeatureLevel)`;
}

/**
 * Returns the text to store while an upgrade is unfinished, so that older dnodes can run the
 * statement: a PostgreSQL client's statement is rewritten in dialect 3. Returns undefined if the
 * cluster's feature level supports the statement's dialect. Throws TaosError if the meaning would
 * change, as it would for dialect 3.3.
 */
export function textForOlderDnodes(
  statement: CreateStored,
  { dialect, timezone }: { readonly dialect: SqlDialect; readonly timezone: string },
  level: number,
): string | undefined {
  const needed = sqlDialect.levelOf(dialect);
  if (level >= needed) return undefined;
  if (dialect === POSTGRES_0_3_DIALECT)
    return printStatement(inDialect3(statement, timeZone(timezone)));
  throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
    detail: `older dnodes would give this statement another meaning: ${finishUpgrade(needed)}`,
  });
}

/** Rethrows the error of a statement that fell back to dialect 3, which lacks forms such as `round(x, '1')`. */
export function rethrowWithUpgradeHint(error: unknown): never {
  if (!(error instanceof TaosError) || error.code !== ErrorCode.TSC_INVALID_OPERATION) throw error;
  throw new TaosError(error.code, error.message, {
    detail: `${errorMessageOf(error)}; if the query works on its own, ${finishUpgrade(Level.postgresDialect)}`,
    cause: error,
  });
}
