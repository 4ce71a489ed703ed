/** Undoes an `update` of columns, as a correction: a row that another write changes meanwhile is read again. */
import { ticksOfStored, type Batch } from '@tdnode/common';
import { build, type Expression } from '@tdnode/sql';
import { rowKeys } from '../correct/correction-step.ts';
import {
  openCorrection,
  selectFrom,
  timeColumnOf,
  type Correction,
} from '../correct/correction.ts';
import { readMatches } from '../correct/matches.ts';
import { sendSteps } from '../correct/send-steps.ts';
import { timesOf, type EarlierRows, type RestorePage } from './earlier-rows.ts';
import { EarlierValues } from './earlier-values.ts';
import { namedTable, type UndoRun } from './undo-run.ts';

/** Returns the function that undoes one page of the update. Both throw TaosError. */
export async function openUpdateUndo(run: UndoRun): Promise<RestorePage> {
  const allRows = build.deleteFrom(namedTable(run), build.bool(true));
  const correction = await openCorrection(allRows, run.session, run.environment);
  return (rows) => undoPage(run, correction, rows);
}

async function undoPage(run: UndoRun, correction: Correction, rows: EarlierRows): Promise<number> {
  const { table, planEnvironment } = correction;
  const columns = table.schema.columns.slice(1);
  const earlier = new EarlierValues(rows, columns);
  const items = [build.TBNAME, ...build.columns(table.schema.columns)];
  async function* read(where: Expression): AsyncGenerator<Batch> {
    const select = selectFrom(correction, items, { where });
    for await (const matches of readMatches(correction, { select, assigned: [] }))
      yield earlier.revert(matches, rowKeys(matches, planEnvironment.precision));
  }
  // Read all matches before writing any, so that the select does not see the reverted rows.
  const reverted: Batch[] = [];
  for await (const batch of read(conditionFor(correction, rows))) reverted.push(batch);
  let restored = 0;
  const source = { layout: { read: columns, assigned: columns }, mode: 'replace', read } as const;
  await sendSteps(correction, source, reverted, (count) => (restored += count));
  run.counts.restored += restored;
  run.counts.unchanged += earlier.unchangedRows;
  run.counts.rewritten += rows.before.rows - restored;
  return restored;
}

/** A condition that all these rows pass, and few others. */
export function conditionFor(correction: Correction, rows: EarlierRows): Expression {
  const time = timeColumnOf(correction);
  const ticks = Array.from(new Set(timesOf(rows).slice().sort()), ticksOfStored);
  const conditions = [
    build.between(time, ticks[0]!, ticks.at(-1)!),
    build.inList(time, ticks.map(build.integer)),
  ];
  if (correction.table.kind === 'stable')
    conditions.push(build.inTables(rows.tables.map(({ meta }) => meta.name)));
  return build.allOf(conditions);
}
