import { ErrorCode, TaosError } from '@tdnode/common';
import type { DataService } from '@tdnode/coordinator';
import { PostgresError, SqlState } from '../wire/errors.ts';

/**
 * Returns the current database of a new session. Clients must name one, so their defaults, the
 * user's name and `postgres`, mean none unless they exist. A database on which the user has no
 * right counts as missing.
 */
export async function firstDatabase(
  service: Pick<DataService, 'catalog'>,
  user: string,
  name: string,
): Promise<string | undefined> {
  try {
    if ((await service.catalog(user).database(name)) !== undefined) return name;
  } catch (error) {
    if (!(error instanceof TaosError && error.code === ErrorCode.MND_NO_RIGHTS)) throw error;
  }
  if (name === user || name === 'postgres') return undefined;
  throw new PostgresError(
    SqlState.invalidCatalogName,
    `database "${name}" does not exist, or user "${user}" has no privilege on it`,
  );
}
