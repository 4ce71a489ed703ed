import { ErrorCode, TaosError } from '@tdnode/common';
import type { MnodeService, Session, TableMeta } from '@tdnode/contracts';
import type { TableName } from '@tdnode/sql';

/** Looks up a table that a statement names. Throws TaosError if there is none, or no database is selected. */
export async function requireTable(
  { db: named, name }: Pick<TableName, 'db' | 'name'>,
  session: Session,
  mnode: MnodeService,
): Promise<TableMeta> {
  const db = named ?? session.db;
  if (db === undefined)
    throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED, undefined, {
      detail: `no database is selected for ${name}: run use <database>, or write db.${name}`,
    });
  const [meta] = await mnode.tables(db, [name]);
  if (meta !== undefined) return meta;
  throw new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, {
    detail: `there is no table ${db}.${name}`,
  });
}
