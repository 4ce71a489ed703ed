/** Writes earlier rows where no row has their timestamp. */
import type { Precision } from '@tdnode/common';
import type { RowSet, RowsWritten } from '@tdnode/contracts';
import { withTicks } from '@tdnode/query';
import type { EarlierRows } from './earlier-rows.ts';
import { undoFailed, type UndoRun } from './undo-run.ts';

/** The tables that get the rows. */
export type RowTarget = Pick<RowSet, 'db' | 'supertable' | 'tables' | 'schemaUid'>;

/** The tables that had the rows. */
export function ownTables({ database }: UndoRun, { tables }: EarlierRows): RowTarget {
  return {
    db: database.name,
    schemaUid: tables[0]!.meta.schemaUid,
    tables: tables.map(({ meta, rows }) => ({ name: meta.name, rows, tags: [] })),
  };
}

/** Writes the rows and counts them. Returns the number that were stored. Throws TaosError. */
export async function restoreRows(run: UndoRun, rows: EarlierRows, to: RowTarget): Promise<number> {
  const { counts } = run;
  const { rows: accepted, expired, discarded = 0 } = await writeRows(run, rows, to);
  counts.restored += accepted - discarded;
  counts.rewritten += discarded;
  counts.expired += expired;
  return accepted - discarded;
}

/** Like `restoreRows`, without counting. */
export async function writeRows(
  { database, session, environment }: UndoRun,
  rows: EarlierRows,
  target: RowTarget,
): Promise<RowsWritten> {
  const { precision } = database.options;
  const columns = rows.columns.map(({ name, type }) => ({ name, type }));
  const set = { ...target, precision, columns, batch: inTicks(rows, precision) };
  const written = await environment.writer.write(
    { sets: [set], isPartial: true, rule: 'ignore', countsDiscarded: true },
    session,
    environment.account,
  );
  const [refusal] = written.refusals;
  if (refusal === undefined) return written;
  throw undoFailed(`a row of table ${refusal.table} was refused: ${refusal.reason}`);
}

/**
 * The earlier rows, with their stored times converted to ticks. The two differ only for
 * nanoseconds, and only in the first column.
 */
function inTicks({ before, columns }: EarlierRows, precision: Precision): RowSet['batch'] {
  if (precision !== 'ns') return before;
  const { rows, columns: vectors } = before;
  const times = withTicks({ rows, columns: vectors.slice(0, 1) }, columns.slice(0, 1));
  return { rows, columns: [...times.columns, ...vectors.slice(1)] };
}
