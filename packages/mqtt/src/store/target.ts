/** A database, and the user whose rights apply there. */
import type { DataService, GeneratedSqlContext } from '@tdnode/taosc';

/** Where a source writes. */
export interface Target {
  readonly data: DataService;
  readonly db: string;
  readonly user: string;
}

/** The context of the statements that a source runs by itself. */
export function contextOf(user: string): GeneratedSqlContext {
  return {
    user,
    password: '',
    pathDb: undefined,
    dialect: 3,
    signal: undefined,
    clientAddress: 'mqtt',
  };
}
