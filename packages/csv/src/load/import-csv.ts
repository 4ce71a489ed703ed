/** Imports a CSV file into a table, or previews that. Bad rows are refused one by one; their valid neighbours are written. */
import type { Binding, FileColumn } from '../plan/file-columns.ts';
import { planImport, type ImportJob, type ImportPlan } from '../plan/import-plan.ts';
import { NULL, TimeConverter } from '../values/converters.ts';
import { BatchWriter } from './batch-writer.ts';
import { RowConverter, literalOf } from './row-converter.ts';
import { Tally, type RefusedRow } from './tally.ts';

/** The outcome of an import. Unless it stopped early, read = written + repeated + refused. */
export interface ImportSummary {
  readonly read: number;
  readonly written: number;
  /** Rows with the table and timestamp of an earlier row; the database's `update` option decides which one stays. */
  readonly repeated: number;
  readonly firstRepeatedLine: number | undefined;
  readonly refused: number;
  /** The first of the refused rows. */
  readonly refusedRows: readonly RefusedRow[];
  /** Assumptions and conversions that the user should know of. */
  readonly notes: readonly string[];
  /** Why the import ended early. Rows up to `afterLine` are done. */
  readonly stopped?: { readonly error: unknown; readonly afterLine: number };
}

/** What an import would do with the beginning of a file. */
export interface ImportPreview extends ImportSummary {
  readonly fileColumns: readonly FileColumn[];
  readonly columns: readonly Binding[];
  readonly isNewTable: boolean;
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
    if (plan.columns.length === 0) return summaryOf(plan, tally);
    for (const sql of plan.statements) await job.database.execute(sql);
    const converter = new RowConverter(plan, job.target);
    const writer = new BatchWriter(job.database, job.maxSqlBytes, tally);
    const failure = await writeRows(job, plan, { converter, writer, tally });
    const summary = summaryOf(plan, tally, converter);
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
  {
    converter,
    writer,
    tally,
  }: { readonly converter: RowConverter; readonly writer: BatchWriter; readonly tally: Tally },
): Promise<{ readonly error: unknown } | undefined> {
  try {
    for await (const records of file.rows()) {
      signal?.throwIfAborted();
      for (const record of records) {
        tally.read++;
        const row = converter.convert(record);
        if ('reason' in row) tally.refuse(record.line, row.reason);
        else if (!writer.add(row)) await writer.flush(row);
      }
      onProgress?.({ phase: 'write', bytes: file.bytesRead, rows: tally.read });
    }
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
  const { file, fileColumns, columns } = plan;
  const tally = new Tally(Infinity);
  const valid: (readonly (string | null)[])[] = [];
  const converter = columns.length === 0 ? undefined : new RowConverter(plan, job.target);
  try {
    for await (const records of file.rows()) {
      job.signal?.throwIfAborted();
      for (const record of records) {
        tally.read++;
        const row = converter!.convert(record);
        if ('reason' in row) {
          tally.refuse(record.line, row.reason);
          continue;
        }
        tally.accept(1, row.isRepeat ? 1 : 0, row.isRepeat ? record.line : undefined);
        if (valid.length < PREVIEW_ROWS) valid.push(record.fields);
      }
      if (tally.read >= maxRows && !file.isAtEnd) break;
    }
  } finally {
    await file.close();
  }
  const summary = summaryOf(plan, tally, converter);
  const rows = valid.map((fields) =>
    columns.map((column) => {
      const literal = literalOf(column, fields);
      if (literal === NULL || typeof literal !== 'string') return null;
      if (column.type.includes('(') || column.type === 'json') return fields[column.source.index]!;
      return column.converter instanceof TimeConverter
        ? column.converter.describe(literal)
        : literal;
    }),
  );
  return {
    ...summary,
    fileColumns,
    columns,
    rows,
    isNewTable: plan.statements.length > 0,
    isWhole: file.isAtEnd,
  };
}

function summaryOf(plan: ImportPlan, tally: Tally, converter?: RowConverter): ImportSummary {
  const { read, written, repeated, refused, refusedRows, firstRepeatedLine } = tally;
  const notes = [...plan.notes];
  for (const {
    name,
    type,
    converter: { missing = 0, reduced = 0 },
  } of plan.columns) {
    if (missing > 0)
      notes.push(`column ${name}: ${missing} value(s) such as n/a or NaN became NULL`);
    const change =
      type === 'timestamp'
        ? `cut to the database's precision, ${plan.precision}`
        : 'rounded to integers';
    if (reduced > 0) notes.push(`column ${name}: ${reduced} value(s) were ${change}`);
  }
  const { reader } = plan.file;
  if (reader.unescapedFormulas > 0)
    notes.push(
      `the apostrophe before ${reader.unescapedFormulas} formula-like value(s) was removed; formulas='keep' keeps it`,
    );
  // Files that quote with apostrophes do so in nearly every row.
  if (reader.singleQuoted > 0 && reader.singleQuoted < read)
    notes.push(
      `the single quotes around ${reader.singleQuoted} value(s) were removed; quote='"' keeps them`,
    );
  if (converter?.repeats.isExact === false)
    notes.push(
      'the file is too large and unordered to find every repeated timestamp; some may be counted as written',
    );
  return { read, written, repeated, firstRepeatedLine, refused, refusedRows, notes };
}
