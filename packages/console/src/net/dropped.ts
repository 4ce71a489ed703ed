/** Finds out what a drop statement has left to undo. */
import { droppedOf, latestDrop, type Dropped } from '../model/dropped.ts';
import type { DataObject } from '../model/removal.ts';
import type { Session } from './session.ts';
import { queryRows } from './sql.ts';

/** The latest drop of an object that can still be undone. */
export async function findDropped(
  session: Session,
  object: DataObject,
): Promise<Dropped | undefined> {
  return latestDrop(droppedOf(await queryRows(session, 'show dropped')), object);
}
