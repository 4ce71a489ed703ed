import { ErrorCode, TaosError } from '@tdnode/common';
import type { StatementHost } from './statement.ts';

/** The database that the schema `public` stands for: the current one, unless the user can see one of that name. */
export async function publicSchemaOf(host: StatementHost): Promise<string | undefined> {
  try {
    return (await host.service.catalog(host.user).hasDatabase('public')) ? 'public' : host.database;
  } catch (error) {
    if (error instanceof TaosError && error.code === ErrorCode.MND_NO_RIGHTS) return host.database;
    throw error;
  }
}
