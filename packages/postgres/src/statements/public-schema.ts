import { ErrorCode, StopController, TaosError } from '@tdnode/common';
import type { StatementHost } from './statement.ts';

/** The database that the schema `public` stands for: the current one, unless the user can see one of that name. */
export async function publicSchemaOf(host: StatementHost): Promise<string | undefined> {
  const { user } = host.context(new StopController());
  try {
    return (await host.service.catalog(user).database('public'))?.name ?? host.database;
  } catch (error) {
    if (error instanceof TaosError && error.code === ErrorCode.MND_NO_RIGHTS) return host.database;
    throw error;
  }
}
