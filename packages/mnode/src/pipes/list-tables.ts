/** Lists a database's tables in pages, in an order that creating and dropping tables does not disturb. */
import { exactText, isStateTableName } from '@tdnode/common';
import type { TableCursor, TableListing } from '@tdnode/contracts';
import type { DbState } from '../sdb/db-state.ts';

/** Each page takes a pass over all tables of the database. */
const PAGE_TABLES = 20_000;

/** Returns the tables after the cursor, of all schemas or the named one. */
export function listTables(
  db: DbState,
  only: string | undefined,
  after: TableCursor,
  limit = PAGE_TABLES,
): TableListing {
  const { tables } = db;
  const wanted = [...db.schemaByUid.values()]
    .filter(({ uid, name }) => uid >= after.schemaUid && name === (only ?? name))
    .filter(({ name }) => !isStateTableName(name))
    .sort((a, b) => a.uid - b.uid);
  const uidsOf = new Map(wanted.map(({ ordinal }) => [ordinal, [] as number[]]));
  tables.forEach((_name, at) => void uidsOf.get(tables.schema(at))?.push(tables.uid(at)));
  const page = new Map<number, { uid: number; name: string }>();
  const schemas: TableListing['schemas'][number][] = [];
  let remaining = 0;
  for (const { uid, name, ordinal } of wanted) {
    const later = uidsOf.get(ordinal)!.filter((own) => uid > after.schemaUid || own > after.uid);
    const count = Math.min(later.length, limit - page.size);
    remaining += later.length - count;
    if (count === 0) continue;
    const first = Float64Array.from(later).sort().subarray(0, count);
    const entries = Array.from(first, (own) => ({ uid: own, name: '' }));
    for (const entry of entries) page.set(entry.uid, entry);
    schemas.push({ uid, name, tables: entries });
  }
  tables.forEach((name, at) => {
    const entry = page.get(tables.uid(at));
    if (entry !== undefined) entry.name = exactText(name);
  });
  return { schemas, remaining };
}
