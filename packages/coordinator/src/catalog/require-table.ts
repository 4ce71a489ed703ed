import { ErrorCode, TaosError } from '@tdnode/common';
import type { MnodeService, Session } from '@tdnode/contracts';
import { printTableName, type TableName } from '@tdnode/sql';
import { mnodeFor, type UserTable } from '../access/user-tables.ts';
import { failureOf } from '../write/write-errors.ts';

/** Looks up a table that a statement names, for its user. Throws TaosError if there is none, or no database is selected. */
export async function requireTable(
  { db: named, name }: Pick<TableName, 'db' | 'name'>,
  session: Session,
  mnode: MnodeService,
): Promise<UserTable> {
  const db = named ?? session.db;
  if (db === undefined)
    throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED, undefined, {
      detail: `no database is selected for ${name}: run use <database>, or write db.${name}`,
    });
  const [meta] = await mnodeFor(mnode, session.user, 'any').tables(db, [name]);
  if (meta !== undefined) return meta;
  await refuseView({ db, name }, session, mnode);
  throw new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, {
    detail: `there is no table ${db}.${name}`,
  });
}

/** Throws a specific error if a name that is not a table's is that of a view. */
export async function refuseView(
  table: Pick<TableName, 'db' | 'name'>,
  session: Session,
  mnode: MnodeService,
): Promise<void> {
  const failure = await failureOf(mnode.execute(`describe ${printTableName(table)}`, session));
  if (failure?.code === ErrorCode.MND_INVALID_TABLE_TYPE) throw failure;
}
