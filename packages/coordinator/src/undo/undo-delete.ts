/** Brings deleted rows back, and the windows of rollups that can no longer be computed from rows. */
import { ErrorCode, TaosError, assert } from '@tdnode/common';
import type { EarlierRows } from './earlier-rows.ts';
import { areStates, type UndoRun } from './undo-run.ts';
import { ownTables, restoreRows, writeRows } from './write-rows.ts';

const POLL_MS = 200;
/** How long a rollup may take to read the delete. */
const ROLLUP_WAIT_MS = 180_000;

/** Returns the number of restored rows, in which states are not counted. Throws TaosError. */
export async function undoDeletedRows(run: UndoRun, rows: EarlierRows): Promise<number> {
  assert(rows.after === undefined, 'the undo rows of a delete must have no new values');
  const { schemaUid } = rows.tables[0]!.meta;
  if (!areStates(run, schemaUid)) return restoreRows(run, rows, ownTables(run, rows));
  await awaitRollup(run, schemaUid, rows);
  await writeRows(run, rows, ownTables(run, rows));
  return 0;
}

/**
 * Waits until the rollup has read the delete from the feed. If it read it after the undo, it would
 * remove the restored states again.
 */
async function awaitRollup(
  { database, environment }: UndoRun,
  uid: number,
  { vgId, version }: EarlierRows,
): Promise<void> {
  const { mnode, clock } = environment.select;
  const deadline = clock.monotonic() + ROLLUP_WAIT_MS;
  for (;;) {
    environment.account.throwIfAborted();
    const progress = await mnode.feed.streamProgress({ db: database.name, uid });
    const offset = progress?.offsets.find(([id]) => id === vgId)?.[1] ?? 0;
    if (offset > version) return;
    if (clock.monotonic() > deadline)
      throw new TaosError(ErrorCode.TSC_ACTION_IN_PROGRESS, undefined, {
        detail:
          'a rollup has not applied the delete yet; see show cluster streams, and run the statement again',
      });
    await clock.sleep(POLL_MS);
  }
}
