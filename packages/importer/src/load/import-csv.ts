/** Imports a file of any format into a table, or previews that. Bad rows are refused one by one; their valid neighbours are written. */
import { SqlType, varbinaryText } from '@tdnode/common';
import type { PlannedColumn } from '../plan/column-converters.ts';
import { usedColumns, type Binding, type FileColumn } from '../plan/file-columns.ts';
import { planImport, type ImportJob, type ImportPlan } from '../plan/import-plan.ts';
import { optionsOf } from '../plan/table-schema.ts';
import { unusedMillisecondNotes } from '../plan/time-parts.ts';
import { rowsOf } from '../read/table-file.ts';
import type { Value } from '../values/converters.ts';
import { BatchWriter } from './batch-writer.ts';
import { ColumnWidener } from './column-widener.ts';
import type { BetterTime } from './repeat-watch.ts';
import { valueColumns, type Row } from './row-converter.ts';
import { RowSequencer } from './row-sequencer.ts';
import { Tally, type RefusedRow } from './tally.ts';
import { timeSummaryOf, timeText, type TimeSummary } from './time-summary.ts';

/** The outcome of an import. Unless it stopped early, read = written + discarded + repeated + refused. */
export interface ImportSummary {
  readonly read: number;
  readonly written: number;
  /** Rows whose timestamps the table had before, and kept. A preview does not find them. */
  readonly discarded: number;
  /** Rows with the table and timestamp of an earlier row, that lose no value or follow the option `overwrite`. */
  readonly repeated: number;
  readonly firstRepeatedLine: number | undefined;
  /** Set if other columns of times tell the rows of one time apart, and no column of devices does. */
  readonly betterTime: BetterTime | undefined;
  readonly refused: number;
  /** The first of the refused rows. */
  readonly refusedRows: readonly RefusedRow[];
  /** Undefined if no row has a valid time. */
  readonly time: TimeSummary | undefined;
  /** Assumptions and conversions that the user should know of. */
  readonly notes: readonly string[];
  /** Why the import ended early. Rows up to `afterLine` are done. */
  readonly stopped?: { readonly error: unknown; readonly afterLine: number };
}

/** What an import would do with the beginning of a file. */
export interface ImportPreview extends ImportSummary {
  readonly fileColumns: readonly FileColumn[];
  readonly columns: readonly Binding[];
  /** The statements that would create the database and the table, or widen a column. */
  readonly statements: readonly string[];
  /** Whether the counts cover the whole file. */
  readonly isWhole: boolean;
  /** The first valid rows as they would be stored, by `columns`. */
  readonly rows: readonly (readonly (string | null)[])[];
}

/** One pass over the rows of a file that has some. */
interface Pass {
  readonly job: ImportJob;
  readonly plan: ImportPlan;
  readonly tally: Tally;
  readonly sequencer: RowSequencer;
  readonly widener: ColumnWidener;
}

const DEFAULT_MAX_ERRORS = 1000;
const PREVIEW_ROWS = 8;
/** The value of `update` under which the rows of one time fill in each other's NULLs. */
const MERGE = 2;

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Throws ImportError or the server's error only before any row is sent; later failures are in the summary. */
export async function importCsv(job: ImportJob): Promise<ImportSummary> {
  const plan = await planImport(job);
  const tally = new Tally(job.options.max_errors ?? DEFAULT_MAX_ERRORS);
  try {
    if (plan.columns.length === 0) return summaryOf(plan, tally);
    if (plan.databaseStatement !== undefined)
      await job.database.createDatabase(plan.databaseStatement);
    for (const sql of plan.statements) await job.database.execute(sql);
    const update = await updateOf(job);
    const pass = passOver(job, plan, tally, { isPreview: false, update });
    const writer = new BatchWriter(job, plan, tally);
    const failure = await writeRows(pass, writer);
    const summary = summaryOf(plan, tally, pass);
    return failure === undefined
      ? summary
      : { ...summary, stopped: { ...failure, afterLine: writer.doneLine } };
  } finally {
    await plan.file.close();
  }
}

/** The database's option `update`, or the usual one if the database is still to be created. */
async function updateOf({ database, target }: ImportJob): Promise<number> {
  return (await optionsOf(database, target.db))?.update ?? MERGE;
}

function passOver(
  job: ImportJob,
  plan: ImportPlan,
  tally: Tally,
  { isPreview, update }: { readonly isPreview: boolean; readonly update: number },
): Pass {
  const sequencer = new RowSequencer(plan, job, tally, update === MERGE);
  return { job, plan, tally, sequencer, widener: new ColumnWidener(job, plan, isPreview) };
}

/** Yields the valid rows among about the first `maxRows`, and counts the others. */
async function* validRows(
  { job, plan: { file }, tally, sequencer, widener }: Pass,
  phase: 'check' | 'write',
  maxRows = Infinity,
): AsyncGenerator<readonly Row[]> {
  for await (const records of rowsOf(file)) {
    job.signal?.throwIfAborted();
    for (const record of records) {
      const row = sequencer.convert(record);
      if (row === undefined) continue;
      const refusal = widener.concerns(row) ? await widener.widenFor(row) : undefined;
      if (refusal === undefined) sequencer.add(row);
      else tally.refuse(row.line, refusal.reason);
    }
    yield sequencer.take();
    job.onProgress?.({ phase, bytes: file.bytesRead, rows: tally.read });
    if (tally.read >= maxRows) break;
  }
  yield sequencer.flush(!file.isAtEnd);
}

async function writeRows(
  pass: Pass,
  writer: BatchWriter,
): Promise<{ readonly error: unknown } | undefined> {
  try {
    for await (const rows of validRows(pass, 'write')) {
      for (const row of rows) {
        writer.add(row);
        if (writer.isFull) await writer.flush();
      }
    }
    await writer.flush();
    await writer.drain();
    return undefined;
  } catch (error) {
    // The counts must include the batch in flight; if that fails too, its error is the earlier one.
    return writer.drain().then(
      () => ({ error }),
      (earlier: unknown) => ({ error: earlier }),
    );
  }
}

/** Analyzes about the first `maxRows` rows and writes nothing. Limits that only the server knows are not checked. */
export async function previewCsv(job: ImportJob, maxRows: number): Promise<ImportPreview> {
  const update = await updateOf(job);
  const plan = await planImport(job, maxRows);
  const { file, fileColumns, columns } = plan;
  const tally = new Tally(Infinity);
  const firstRows: Row[] = [];
  const pass =
    columns.length === 0 ? undefined : passOver(job, plan, tally, { isPreview: true, update });
  try {
    for await (const rows of pass === undefined ? [] : validRows(pass, 'check', maxRows)) {
      for (const { isRepeat, line } of rows)
        tally.accept(1, isRepeat ? 1 : 0, isRepeat ? line : undefined);
      firstRows.push(...rows.slice(0, PREVIEW_ROWS - firstRows.length));
    }
  } finally {
    await file.close();
  }
  const rows = firstRows
    .sort((a, b) => a.line - b.line)
    .map((row) => columns.map((column) => shownValue(job, plan, column, row)));
  const statements = [...plan.statements, ...(pass?.widener.statements ?? [])];
  if (plan.databaseStatement !== undefined) statements.unshift(plan.databaseStatement);
  const summary = summaryOf(plan, tally, pass);
  return { ...summary, fileColumns, columns, rows, statements, isWhole: file.isAtEnd };
}

function shownValue(
  { zone }: ImportJob,
  plan: ImportPlan,
  column: PlannedColumn,
  row: Row,
): string | null {
  const value = valueIn(row, column, plan);
  if (value === null) return null;
  if (value instanceof Uint8Array)
    return column.sqlType === SqlType.VARBINARY ? varbinaryText(value) : decoder.decode(value);
  if (column.sqlType === SqlType.TIMESTAMP)
    return timeText(value as number | bigint, plan.precision, zone, row.shiftMs > 0);
  return String(column.sqlType === SqlType.BOOL ? value !== 0 : value);
}

function valueIn(
  { time, values, destination }: Row,
  column: PlannedColumn,
  plan: ImportPlan,
): Value {
  switch (column.role) {
    case 'time':
      return time;
    case 'column':
      return values[valueColumns(plan).indexOf(column)] ?? null;
    case 'tag':
      return destination.tags[plan.columns.filter(({ role }) => role === 'tag').indexOf(column)]!;
    case 'tbname':
      return destination.name;
  }
}

function summaryOf(plan: ImportPlan, tally: Tally, pass?: Pass): ImportSummary {
  const { read, written, discarded, repeated, refused, refusedRows, firstRepeatedLine } = tally;
  const notes = [
    ...plan.file.notes(read),
    ...plan.notes,
    ...(pass === undefined ? [] : notesOf(pass)),
  ];
  const time = pass && timeSummaryOf(plan, pass.sequencer, pass.job.zone);
  return {
    read,
    written,
    discarded,
    repeated,
    firstRepeatedLine,
    betterTime: pass?.sequencer.repeatWatch?.betterTime(),
    refused,
    refusedRows,
    time,
    notes,
  };
}

function notesOf({ job, plan, tally, sequencer, widener }: Pass): string[] {
  const notes = [...sequencer.notes, ...widener.notes, ...plan.columns.flatMap(conversionNotes)];
  if (tally.repeated + sequencer.conflicts > 0) {
    const time = plan.columns.find(({ role }) => role === 'time')!;
    notes.push(...unusedMillisecondNotes(time, usedColumns(plan.fileColumns, job.options)));
  }
  if (tally.warning !== undefined) notes.push(tally.warning);
  return notes;
}

function conversionNotes({ name, role, converter }: PlannedColumn): string[] {
  const { missing = 0, reduced = 0, reduction, atClockChange = 0 } = converter;
  const notes: string[] = [];
  if (atClockChange > 0 && role !== 'time')
    notes.push(
      `column ${name}: ${atClockChange} time(s) that a change of clocks repeats or skips were read with the offset before the change`,
    );
  if (missing > 0) notes.push(`column ${name}: ${missing} value(s) such as n/a or NaN became NULL`);
  if (reduced > 0) notes.push(`column ${name}: ${reduced} value(s) were ${reduction}`);
  return notes;
}
