/**
 * Reads the drops and changes that can be undone. The queries filter on the server, because the
 * whole list may exceed a response's row limit.
 */
import {
  changesOf,
  droppedOf,
  dropsOf,
  type Dropped,
  type ListedChange,
} from '../model/dropped.ts';
import { quoteText } from '../model/quote.ts';
import type { DataObject } from '../model/removal.ts';
import type { Session } from './session.ts';
import { queryRows } from './sql.ts';

const ALL = 'select * from information_schema.ins_dropped';

/** Counts the tables of all drops, with those that were dropped by a condition. */
export const DROPPED_TABLES_SQL =
  "select sum(`tables`) from information_schema.ins_dropped where id is null or kind = 'tables'";

/** The query for the newest dropped objects, or for the newest changes. */
export function newestSql(what: 'drops' | 'changes', limit: number): string {
  return `${ALL} where id is ${what === 'drops' ? 'null' : 'not null'} limit ${limit}`;
}

/** The drops of an object that can still be undone, newest first. */
export async function findDrops(
  session: Session,
  object: DataObject,
  options?: Parameters<typeof queryRows>[2],
): Promise<Dropped[]> {
  const rows = await queryRows(session, `${ALL} where name = ${quoteText(object.name)}`, options);
  return dropsOf(droppedOf(rows), object);
}

/** Finds a change by its id. Undefined if the user has no right on the change's whole database. */
export async function findChange(session: Session, id: number): Promise<ListedChange | undefined> {
  return changesOf(await queryRows(session, `${ALL} where id = ${id}`))[0];
}
