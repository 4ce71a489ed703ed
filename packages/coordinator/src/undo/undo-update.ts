/** Undoes an `update` of columns, as a correction: a row that another write changes meanwhile is read again. */
import { ticksOfStored, type Batch } from '@tdnode/common';
import { parseStatement, printLiteral, printName, printTableName, type Delete } from '@tdnode/sql';
import { rowKeys } from '../correct/correction-step.ts';
import { openCorrection, selectFrom, type Correction } from '../correct/correction.ts';
import { readMatches } from '../correct/matches.ts';
import { withSteps } from '../correct/send-steps.ts';
import { timesOf, type EarlierRows } from './earlier-rows.ts';
import { EarlierValues } from './earlier-values.ts';
import type { UndoRun } from './undo-run.ts';

/** Returns the function that undoes one page of the update. Both throw TaosError. */
export async function openUpdateUndo(run: UndoRun): Promise<(rows: EarlierRows) => Promise<void>> {
  const allRows = parseStatement(`delete from ${printTableName(run.table)} where true`) as Delete;
  const correction = await openCorrection(allRows, run.session, run.environment);
  return (rows) => undoPage(run, correction, rows);
}

async function undoPage(run: UndoRun, correction: Correction, rows: EarlierRows): Promise<void> {
  const { table, planEnvironment } = correction;
  const columns = table.schema.columns.slice(1);
  const earlier = new EarlierValues(rows, columns);
  const items = ['tbname', ...table.schema.columns.map(({ name }) => printName(name))].join(', ');
  async function* read(conditions: string): AsyncGenerator<Batch> {
    const select = selectFrom(correction, items, conditions);
    for await (const matches of readMatches(correction, { select, assigned: [] }))
      yield earlier.revert(matches, rowKeys(matches, planEnvironment.precision));
  }
  // The select ends before the first step, so that it does not see the rows that those write.
  const reverted: Batch[] = [];
  for await (const batch of read(conditionsFor(correction, rows))) reverted.push(batch);
  let restored = 0;
  const source = { layout: { read: columns, assigned: columns }, mode: 'replace', read } as const;
  await withSteps(correction, source, async (send) => {
    for (const batch of reverted) await send(batch, (count) => (restored += count));
  });
  run.counts.restored += restored;
  run.counts.rewritten += rows.before.rows - restored;
}

/** Conditions that all these rows pass, and few others. */
function conditionsFor({ table }: Correction, rows: EarlierRows): string {
  const time = printName(table.schema.columns[0]!.name);
  const ticks = Array.from(new Set(timesOf(rows).slice().sort()), ticksOfStored);
  const times = `and ${time} between ${ticks[0]} and ${ticks.at(-1)} and ${time} in (${ticks.join(', ')})`;
  if (table.kind !== 'stable') return times;
  const names = rows.tables.map(({ meta }) => printLiteral({ form: 'string', text: meta.name }));
  return `${times} and tbname in (${names.join(', ')})`;
}
