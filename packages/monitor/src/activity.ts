/** The work of a dnode, as `log.dn_activity` stores it. Only sums are kept, so intervals can be added up. */
import type { StatementMeter } from './statement-meter.ts';

/** Totals since the start, or their growth in one interval. Failed statements count too. */
export interface Activity {
  /** By inserts and by schemaless writes. */
  readonly rowsWritten: number;
  readonly statements: number;
  readonly inserts: number;
  /** The sum of their latencies. */
  readonly insertMs: number;
  readonly selects: number;
  readonly selectMs: number;
}

const MS_PER_SECOND = 1000;

/** Returns the totals. Schemaless writes are no statements, so their `points` are not in the meter. */
export function activityOf(meter: StatementMeter, points: number): Activity {
  const counts = meter.counts();
  const insert = counts.find(({ kind }) => kind === 'insert')!;
  const select = counts.find(({ kind }) => kind === 'select')!;
  return {
    rowsWritten: insert.rows + points,
    statements: meter.totalOfAll(),
    inserts: meter.total('insert'),
    insertMs: insert.seconds * MS_PER_SECOND,
    selects: meter.total('select'),
    selectMs: select.seconds * MS_PER_SECOND,
  };
}

/** Returns the growth between two readings of the totals. */
export function activityBetween(before: Activity, now: Activity): Activity {
  return {
    rowsWritten: now.rowsWritten - before.rowsWritten,
    statements: now.statements - before.statements,
    inserts: now.inserts - before.inserts,
    insertMs: now.insertMs - before.insertMs,
    selects: now.selects - before.selects,
    selectMs: now.selectMs - before.selectMs,
  };
}
