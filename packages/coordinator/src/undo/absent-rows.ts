import { build } from '@tdnode/sql';
import { rowKeys } from '../correct/correction-step.ts';
import { openCorrection, selectFrom } from '../correct/correction.ts';
import { MatchColumn, readMatches } from '../correct/matches.ts';
import { positionsOf, type EarlierRows } from './earlier-rows.ts';
import { isSameCell } from './earlier-values.ts';
import { areStates, type UndoRun } from './undo-run.ts';
import { conditionFor } from './undo-update.ts';

/**
 * Reads a page's rows back, and records those that do not have their earlier values again. The
 * restoring write only reports how many rows it has left out, not which.
 */
export async function noteAbsentRows(run: UndoRun, rows: EarlierRows): Promise<void> {
  const { progress, counts, session, environment } = run;
  const { db, name, stableName = name, schemaUid } = rows.tables[0]!.meta;
  // A rollup's states need no check: they are either derived from the rows, or there is nothing
  // that could replace them.
  if (progress === undefined || areStates(run, schemaUid)) return;
  const { before, after, columns } = rows;
  // Read as root. No value reaches the client, so the user's right to write is enough.
  const reader = { ...session, user: 'root' };
  const correction = await openCorrection(
    build.deleteFrom(run.table ?? { db, name: stableName }, build.bool(true)),
    reader,
    environment,
  );
  const where = conditionFor(correction, rows);
  const select = selectFrom(correction, [build.TBNAME, ...build.columns(columns)], { where });
  const absent = positionsOf(rows);
  for await (const matches of readMatches(correction, { select, assigned: [] })) {
    const { uids, times } = rowKeys(matches, correction.planEnvironment.precision);
    const isBack = (row: number, saved: number): boolean =>
      before.columns.every((earlier, at) => {
        const wasKept =
          after !== undefined && isSameCell(earlier, saved, after.columns[at]!, saved);
        return (
          at === 0 ||
          wasKept ||
          isSameCell(earlier, saved, matches.columns[MatchColumn.values + at]!, row)
        );
      });
    for (let row = 0; row < matches.rows; row++) {
      const byTime = absent.get(uids[row]!);
      const saved = byTime?.get(times[row]!);
      if (saved !== undefined && isBack(row, saved)) byTime!.delete(times[row]!);
    }
  }
  for (const [uid, byTime] of absent) {
    for (const time of byTime.keys()) progress.leave(uid, time);
    counts.absent += byTime.size;
  }
}
