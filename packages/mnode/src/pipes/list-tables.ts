/** Lists a database's tables in pages, in an order that creating and dropping tables does not disturb. */
import { exactText, isStateTableName, runInSlices, type Steps } from '@tdnode/common';
import type { TableCursor, TableListing } from '@tdnode/contracts';
import type { TableList } from '../pages/table-list.ts';
import { firstTablesAfter } from '../pages/uid-order.ts';
import type { DbState, SchemaState } from '../sdb/db-state.ts';

const PAGE_TABLES = 20_000;

/** Returns the tables after the cursor as they are now, of all schemas or the named one. */
export function listTables(
  db: DbState,
  only: string | undefined,
  after: TableCursor,
  limit = PAGE_TABLES,
): Promise<TableListing> {
  const wanted = [...db.schemaByUid.values()]
    .filter(({ uid, name }) => uid >= after.schemaUid && name === (only ?? name))
    .filter(({ name, tables }) => tables > 0 && !isStateTableName(name))
    .map(({ uid, name, isStable, tables }) => ({ uid, name, isStable, tables }))
    .sort((a, b) => a.uid - b.uid);
  return runInSlices(listInSteps(db.tables.list(), wanted, after, limit));
}

function* listInSteps(
  all: TableList,
  wanted: readonly Pick<SchemaState, 'uid' | 'name' | 'isStable' | 'tables'>[],
  after: TableCursor,
  limit: number,
): Steps<TableListing> {
  const schemas: TableListing['schemas'][number][] = [];
  let room = limit;
  let remaining = 0;
  // The supertables that fit in whole are read together, in one pass.
  const wholes = new Map<number, { uid: number; name: string }[]>();
  for (const { uid, name, isStable, tables: count } of wanted) {
    const afterUid = uid === after.schemaUid ? after.uid : 0;
    let tables: { uid: number; name: string }[] = [];
    let later = count;
    if (!isStable) {
      later = uid > afterUid ? 1 : 0;
      if (later > 0 && room > 0) tables = [{ uid, name }];
    } else if (afterUid === 0 && count <= room) {
      wholes.set(uid, tables);
    } else if (room > 0) {
      const children = all.where({ supertable: (own) => own === uid });
      const first = yield* firstTablesAfter(children, afterUid, room);
      tables = first.map((table) => ({ uid: table.uid, name: exactText(table.name) }));
      if (afterUid > 0) later = yield* countAfter(children, afterUid);
    }
    const taken = Math.min(later, room);
    if (taken > 0) schemas.push({ uid, name, tables });
    room -= taken;
    remaining += later - taken;
  }
  const ofWholes = all.where({ supertable: (uid) => wholes.has(uid) });
  yield* ofWholes.steps(({ schemaUid, uid, text }) =>
    wholes.get(schemaUid)!.push({ uid, name: text }),
  );
  for (const tables of wholes.values()) tables.sort((a, b) => a.uid - b.uid);
  return { schemas, remaining };
}

/** Only the pages that have both earlier and later uids are read table by table. */
function* countAfter(list: TableList, afterUid: number): Steps<number> {
  const later = list.inPages(list.pages.filter(({ minUid }) => minUid > afterUid));
  let count = [...later.countBySupertable().values()].reduce((sum, own) => sum + own, 0);
  const mixed = list.pages.filter(({ minUid, maxUid }) => minUid <= afterUid && maxUid > afterUid);
  yield* list.inPages(mixed).steps(({ uid }) => (count += Number(uid > afterUid)));
  return count;
}
