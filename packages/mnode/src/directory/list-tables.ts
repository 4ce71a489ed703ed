/** Serves `listTables`, in time proportional to the tables that it returns. */
import { exactText, isStateTableName, runInSlices } from '@tdnode/common';
import type { ListedTable, TableQuery } from '@tdnode/contracts';
import { OWN_SCHEMA } from '../pages/table-groups.ts';
import type { NamedTable } from '../pages/table-list.ts';
import { firstTablesAfter } from '../pages/uid-order.ts';
import type { DbState } from '../sdb/db-state.ts';
import { tableFilter } from '../show/like.ts';

/** The most tables in a response, whatever the request asks for. */
const MAX_TABLES = 4096;

/** Returns the next tables, and the uid after which the listing goes on, if it may have more. */
export async function listTables(
  db: DbState,
  query: TableQuery,
): Promise<{ readonly tables: ListedTable[]; readonly next: number | undefined }> {
  const limit = Math.min(Math.max(1, query.limit), MAX_TABLES);
  const found = await findTables(db, query, limit);
  const tables = found.flatMap(({ name, uid, vgId, schemaUid, created }) => {
    const schema = db.schemaByUid.get(schemaUid);
    // It was dropped during the search.
    if (schema === undefined) return [];
    return {
      name: exactText(name),
      uid,
      vgId,
      created,
      columns: schema.schema.columns.length,
      supertable: schema.isStable ? schema.name : '',
      comment: db.comments.get(uid),
      ttl: db.ttls.get(uid)?.days,
    };
  });
  return { tables, next: found.length === limit ? found.at(-1)!.uid : undefined };
}

async function findTables(db: DbState, query: TableQuery, limit: number): Promise<NamedTable[]> {
  const { tables } = db;
  const { names, afterUid } = query;
  const supertable = supertableTest(db, query.supertables);
  if (names === undefined) {
    const list = tables.list({ supertable, ...tableFilter(query.like) });
    return runInSlices(firstTablesAfter(list, afterUid, limit));
  }
  return names
    .map((name) => tables.findText(name))
    .filter((ordinal) => ordinal >= 0)
    .map((ordinal) => tables.tableAt(ordinal))
    .filter(({ uid }) => uid > afterUid)
    .filter(({ uid, schemaUid }) => supertable(schemaUid === uid ? OWN_SCHEMA : schemaUid))
    .sort((a, b) => a.uid - b.uid)
    .slice(0, limit);
}

/** The tables of rollups are never listed. */
function supertableTest(
  db: DbState,
  names: readonly string[] | undefined,
): (uid: number) => boolean {
  const wanted = names && new Set(names);
  return (uid) => {
    const name = uid === OWN_SCHEMA ? '' : db.schemaByUid.get(uid)!.name;
    return !isStateTableName(name) && wanted?.has(name) !== false;
  };
}
