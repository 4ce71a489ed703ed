/** Imports a file of any format into a table, or previews that. Bad rows are refused one by one; their valid neighbours are written. */
import type { Binding, FileColumn } from '../plan/file-columns.ts';
import { planImport, type ImportJob, type ImportPlan } from '../plan/import-plan.ts';
import type { CsvRecord } from '../read/record-reader.ts';
import { rowsOf } from '../read/table-file.ts';
import { NULL } from '../values/converters.ts';
import { BatchWriter } from './batch-writer.ts';
import { literalOf, type Row } from './row-converter.ts';
import { RowSequencer } from './row-sequencer.ts';
import { Tally, type RefusedRow } from './tally.ts';
import { timeSummaryOf, timeText, type TimeSummary } from './time-summary.ts';
import { optionsOf } from '../plan/table-schema.ts';

/** The outcome of an import. Unless it stopped early, read = written + discarded + repeated + refused. */
export interface ImportSummary {
  readonly read: number;
  readonly written: number;
  /** Rows whose timestamps the table had before, and kept. A preview does not find them. */
  readonly discarded: number;
  /** Rows with the table and timestamp of an earlier row; the database's `update` option decides which one stays. */
  readonly repeated: number;
  readonly firstRepeatedLine: number | undefined;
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
  /** The statements that would create the database and the table. */
  readonly statements: readonly string[];
  /** Whether the counts cover the whole file. */
  readonly isWhole: boolean;
  /** The first valid rows as they would be stored, by `columns`. */
  readonly rows: readonly (readonly (string | null)[])[];
}

const DEFAULT_MAX_ERRORS = 1000;
const PREVIEW_ROWS = 8;

/** Throws ImportError or the server's error only before any row is sent; later failures are in the summary. */
export async function importCsv(job: ImportJob): Promise<ImportSummary> {
  const plan = await planImport(job);
  const tally = new Tally(job.options.max_errors ?? DEFAULT_MAX_ERRORS);
  try {
    if (plan.columns.length === 0) return summaryOf(job, plan, tally);
    for (const sql of plan.statements) await job.database.execute(sql);
    const sequencer = new RowSequencer(plan, job, tally);
    const keepsFirst = (await optionsOf(job.database, job.target.db))?.update === 0;
    const writer = new BatchWriter(job, keepsFirst, tally);
    const failure = await writeRows(job, plan, sequencer, writer, tally);
    const summary = summaryOf(job, plan, tally, sequencer);
    return failure === undefined
      ? summary
      : { ...summary, stopped: { ...failure, afterLine: writer.doneLine } };
  } finally {
    await plan.file.close();
  }
}

async function writeRows(
  { signal, onProgress }: ImportJob,
  { file }: ImportPlan,
  sequencer: RowSequencer,
  writer: BatchWriter,
  tally: Tally,
): Promise<{ readonly error: unknown } | undefined> {
  const write = async (rows: readonly Row[]): Promise<void> => {
    for (const row of rows) if (!writer.add(row)) await writer.flush(row);
  };
  try {
    for await (const records of rowsOf(file)) {
      signal?.throwIfAborted();
      await write(sequencer.push(records));
      onProgress?.({ phase: 'write', bytes: file.bytesRead, rows: tally.read });
    }
    await write(sequencer.flush(false));
    await writer.flush();
    await writer.drain();
    return undefined;
  } catch (error) {
    // The counts must include the statement in flight; if that fails too, its error is the earlier one.
    return writer.drain().then(
      () => ({ error }),
      (earlier: unknown) => ({ error: earlier }),
    );
  }
}

/** Analyzes about the first `maxRows` rows and writes nothing. Limits that only the server knows are not checked. */
export async function previewCsv(job: ImportJob, maxRows: number): Promise<ImportPreview> {
  const plan = await planImport(job, maxRows);
  const { file, fileColumns, columns, statements } = plan;
  const tally = new Tally(Infinity);
  const firstRows: Row[] = [];
  const sequencer = columns.length === 0 ? undefined : new RowSequencer(plan, job, tally);
  const count = (rows: readonly Row[] = []): void => {
    for (const { isRepeat, line } of rows)
      tally.accept(1, isRepeat ? 1 : 0, isRepeat ? line : undefined);
    firstRows.push(...rows.slice(0, PREVIEW_ROWS - firstRows.length));
  };
  try {
    for await (const records of rowsOf(file)) {
      job.signal?.throwIfAborted();
      count(sequencer?.push(records));
      job.onProgress?.({ phase: 'check', bytes: file.bytesRead, rows: tally.read });
      if (tally.read >= maxRows && !file.isAtEnd) break;
    }
    count(sequencer?.flush(!file.isAtEnd));
  } finally {
    await file.close();
  }
  // Showing a row converts it again, so the converters' counts are taken first.
  const summary = summaryOf(job, plan, tally, sequencer);
  const rows = file.sample.flatMap((record) => {
    const row = firstRows.find(({ line }) => line === record.line);
    return row === undefined ? [] : [shownRow(job, plan, record, row)];
  });
  return { ...summary, fileColumns, columns, rows, statements, isWhole: file.isAtEnd };
}

function shownRow(
  { zone }: ImportJob,
  { columns, precision }: ImportPlan,
  { fields }: CsvRecord,
  row: Row,
): (string | null)[] {
  return columns.map((column) => {
    const literal = column.role === 'time' ? row.time : literalOf(column, fields);
    if (literal === NULL || typeof literal !== 'string') return null;
    if (column.type.includes('(') || column.type === 'json') return fields[column.source.index]!;
    return column.type === 'timestamp'
      ? timeText(literal, precision, zone, row.shiftMs > 0)
      : literal;
  });
}

function summaryOf(
  job: ImportJob,
  plan: ImportPlan,
  tally: Tally,
  sequencer?: RowSequencer,
): ImportSummary {
  const { read, written, discarded, repeated, refused, refusedRows, firstRepeatedLine } = tally;
  const notes = [...plan.file.notes(read), ...plan.notes, ...(sequencer?.notes ?? [])];
  for (const {
    name,
    type,
    role,
    converter: { missing = 0, reduced = 0, atClockChange = 0 },
  } of plan.columns) {
    if (atClockChange > 0 && role !== 'time')
      notes.push(
        `column ${name}: ${atClockChange} time(s) that a change of clocks repeats or skips were read with the offset before the change`,
      );
    if (missing > 0)
      notes.push(`column ${name}: ${missing} value(s) such as n/a or NaN became NULL`);
    const change =
      type === 'timestamp'
        ? `cut to the database's precision, ${plan.precision}`
        : 'rounded to integers';
    if (reduced > 0) notes.push(`column ${name}: ${reduced} value(s) were ${change}`);
  }
  if (tally.isUncounted)
    notes.push('until the server is upgraded, rows that update 0 discards are counted as written');
  if (tally.warning !== undefined) notes.push(tally.warning);
  const time = sequencer && timeSummaryOf(plan, sequencer, job.zone);
  return {
    read,
    written,
    discarded,
    repeated,
    firstRepeatedLine,
    refused,
    refusedRows,
    time,
    notes,
  };
}
