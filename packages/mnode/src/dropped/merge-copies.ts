/**
 * The copies that an undo writes into a dropped table while it merges a successor. The change lists
 * the time from which each table has only copies, so that they can always be taken back. See
 * docs/internals/formats/undo.md.
 */
import { invalidOperation } from '@tdnode/common';
import type {
  CopyRange,
  Dropped,
  RequestOf,
  ResponseOf,
  SdbRecord,
  Undoable,
  successorCalls,
} from '@tdnode/contracts';
import { MAX_TIME } from '@tdnode/query';
import { dbByName } from '../catalog/databases.ts';
import { commit, type Context } from '../context.ts';
import { changeRecord } from '../delivery/marks.ts';
import { stateTablesOf } from '../rollups/state-tables.ts';
import type { DbState } from '../sdb/db-state.ts';
import { keepColumnsChange } from '../sdb/kept-columns.ts';
import { rollupsOf } from '../sdb/rollups.ts';
import { requireChange, returnable } from './tables-of-change.ts';

type Calls = typeof successorCalls;
type Merge = NonNullable<Undoable['merge']>;

/** Serves the call of this name. */
export async function beginMerge(
  context: Context,
  request: RequestOf<Calls['beginMerge']>,
): Promise<Merge> {
  const db = dbByName(context, request.db);
  const change = requireChange(db, request.id);
  const earlier = change.merge ?? { attempt: 0, ranges: [] };
  // Tables that have returned need no range, and without them the record stays small.
  const ranges = earlier.ranges.filter(({ uid }) => returnable(db, change, uid) !== undefined);
  const merge = { attempt: earlier.attempt + 1, ranges };
  await commit(context, [{ kind: 'putUndoable', db: db.name, undoable: { ...change, merge } }]);
  return merge;
}

/** Serves the call of this name. */
export function checkMerge(
  context: Context,
  { schemaUid, ...request }: RequestOf<Calls['checkMerge']>,
): ResponseOf<Calls['checkMerge']> {
  const db = dbByName(context, request.db);
  requireAttempt(requireChange(db, request.id), request.attempt);
  const supertable = db.schemaByUid.get(schemaUid);
  if (supertable === undefined)
    throw invalidOperation('undo failed', 'the supertable was dropped meanwhile');
  return {
    schema: supertable.schema,
    keptColumns: keepColumnsChange(schemaUid, db.undoables.values()).columns,
    hasDroppedRollup: db.droppedRollups
      .values()
      .some(({ definition }) => definition.sourceUid === schemaUid),
  };
}

/** Serves the call of this name. It returns once the vnodes have emptied the ranges. */
export async function clearCopies(
  context: Context,
  request: RequestOf<Calls['clearCopies']>,
): Promise<void> {
  const db = dbByName(context, request.db);
  const change = requireChange(db, request.id);
  const { attempt, ranges: earlier } = requireAttempt(change, request.attempt);
  // A table that has returned meanwhile has rows of its own there.
  const cleared = request.ranges.filter(({ uid }) => returnable(db, change, uid) !== undefined);
  const byUid = new Map([...earlier, ...cleared].map((range) => [range.uid, range]));
  const merge = { attempt, ranges: [...byUid.values()] };
  const [failure] = await commit(context, [
    { kind: 'putUndoable', db: db.name, undoable: { ...change, merge } },
    ...cleared.flatMap((range) => clearRecords(db, range)),
  ]);
  // New copies must not reach a vnode before the delete that would remove them.
  if (failure !== undefined) throw failure;
}

/** The records that take the copies out of dropped tables which return without their successors. */
export function abandonRecords(db: DbState, entries: readonly Dropped[]): SdbRecord[] {
  return entries.flatMap(({ id, undoId = 0 }) => {
    const range = db.undoables.get(undoId)?.merge?.ranges.find(({ uid }) => uid === id);
    return range === undefined ? [] : clearRecords(db, range);
  });
}

function requireAttempt({ id, merge }: Undoable, attempt: number): Merge {
  if (merge?.attempt === attempt) return merge;
  throw invalidOperation('undo failed', `a later undo ${id} has taken over, and goes on`);
}

/** Deletes a range from a dropped table and from its state tables, which are in the same vgroup. */
function clearRecords(db: DbState, { uid: sourceUid, from }: CopyRange): SdbRecord[] {
  const vgroup = db.vgroupById.get(db.dropped.get(sourceUid)!.vgIds[0]!);
  // A closed vgroup has no queue. No merge can have written to it either.
  if (vgroup === undefined) return [];
  const stateUids = stateTablesOf(db, rollupsOf(db), sourceUid).map(({ uid }) => uid);
  const fields = { isStable: false, from, to: MAX_TIME, isOfCopies: true };
  return [sourceUid, ...stateUids].map((uid) =>
    changeRecord({ db, vgroup }, { kind: 'deleteRows', uid, ...fields }),
  );
}
