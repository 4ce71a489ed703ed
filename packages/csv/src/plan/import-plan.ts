/**
 * Prepares an import without writing: reads the table's schema, analyzes the file, and maps its
 * columns.
 */
import { hasInvalidBytes, type Precision, type TimeZone } from '@tdnode/common';
import { ImportError } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';
import { CsvFile } from '../read/csv-file.ts';
import { withConverters, type PlannedColumn } from './column-converters.ts';
import { matchColumns } from './existing-table.ts';
import { fileColumns, profileRows, type Binding, type FileColumn } from './file-columns.ts';
import { createStatement, deriveColumns, precisionFor } from './new-table.ts';
import {
  describeTable,
  isMissingTable,
  optionsOf,
  quoteName,
  type Database,
  type TableName,
  type TableSchema,
} from './table-schema.ts';

/** Where the rows go. */
export interface ImportTarget extends TableName {
  /** The statement's column list. */
  readonly columns?: readonly string[] | undefined;
  /** The statement's `using … tags (…)`, and the supertable that it names. */
  readonly using?: { readonly sql: string; readonly supertable: TableName } | undefined;
}

/** The progress of an import. */
export interface ImportProgress {
  /** `scan` is the first of the two passes that a new table needs. A preview has `check` in place of `write`. */
  readonly phase: 'scan' | 'check' | 'write';
  readonly bytes: number;
  readonly rows: number;
}

/** One file for one table. */
export interface ImportJob {
  /** Starts reading the file. Called twice if the table is created. */
  readonly open: () => AsyncIterable<Uint8Array>;
  readonly target: ImportTarget;
  readonly options: ImportOptions;
  readonly database: Database;
  /** The session's zone: that of times for which neither the file nor an option names one, and of those shown. */
  readonly zone: TimeZone;
  /** The longest statement to send. */
  readonly maxSqlBytes: number;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: ImportProgress) => void) | undefined;
}

/** The decisions, and the file, which the caller must close. */
export interface ImportPlan {
  readonly file: CsvFile;
  readonly fileColumns: readonly FileColumn[];
  /** Empty if the file has no rows. */
  readonly columns: readonly PlannedColumn[];
  readonly precision: Precision;
  /** Statements that create the database and the table. */
  readonly statements: readonly string[];
  /** Assumptions that the user should know of. */
  readonly notes: readonly string[];
}

/** The longest retention, so that a new database takes rows of any age. */
const KEEP_DAYS = 36_500;

/** Throws ImportError or the server's error. A new table is derived from the first `maxRows` rows. */
export async function planImport(job: ImportJob, maxRows = Infinity): Promise<ImportPlan> {
  const { target, options } = job;
  const dbPrecision = (await optionsOf(job.database, target.db))?.precision;
  const schema = await findSchema(job, dbPrecision !== undefined);
  const width =
    schema === undefined
      ? undefined
      : (target.columns?.length ?? schema.columns.length + schema.tags.length);
  let file = await CsvFile.open(job.open(), options, width);
  try {
    const columns = fileColumns(file.layout);
    const notes = layoutNotes(file);
    const plan = { fileColumns: columns, notes, statements: [] };
    if (file.sample.length === 0 && file.isAtEnd)
      return { ...plan, file, columns: [], precision: dbPrecision ?? 'ms' };
    let bindings: Binding[];
    if (schema === undefined) {
      await scan(file, columns, job, maxRows);
      bindings = deriveColumns(columns, options, notes);
      await file.close();
      file = await CsvFile.open(job.open(), options, width);
    } else {
      profileRows(columns, file.sample);
      const { separator } = file.dialect;
      bindings = matchColumns(columns, {
        schema,
        listed: target.columns,
        options,
        separator,
        notes,
      });
    }
    const precision = dbPrecision ?? precisionFor(bindings, options);
    const statements = schema === undefined ? [createStatement(target, bindings)] : [];
    if (dbPrecision === undefined)
      statements.unshift(
        `create database if not exists ${quoteName(target.db)} keep ${KEEP_DAYS} precision '${precision}'`,
      );
    return {
      ...plan,
      file,
      precision,
      statements,
      columns: withConverters(bindings, file, { options, precision, notes, zone: job.zone }),
    };
  } catch (error) {
    await file.close();
    throw error;
  }
}

/** Undefined: the table is to be created. */
async function findSchema(
  { database, target, options }: ImportJob,
  hasDatabase: boolean,
): Promise<TableSchema | undefined> {
  if (target.using !== undefined)
    return { ...(await describeTable(database, target.using.supertable)), tags: [] };
  const mayCreate =
    options.create ?? (options.tags ?? options.types ?? options.tbname) !== undefined;
  if (hasDatabase || !mayCreate) {
    try {
      return await describeTable(database, target);
    } catch (error) {
      if (!mayCreate || !isMissingTable(error)) throw error;
    }
  }
  if (target.columns !== undefined)
    throw new ImportError(
      "a new table takes its columns from the file's header; leave out the column list, or create the table first",
    );
  return undefined;
}

async function scan(
  file: CsvFile,
  columns: readonly FileColumn[],
  job: ImportJob,
  maxRows: number,
): Promise<void> {
  let rows = 0;
  for await (const batch of file.rows()) {
    job.signal?.throwIfAborted();
    profileRows(columns, batch);
    rows += batch.length;
    job.onProgress?.({ phase: 'scan', bytes: file.bytesRead, rows });
    if (rows >= maxRows) return;
  }
}

function layoutNotes({ layout, dialect, sample }: CsvFile): string[] {
  const { skippedLines, header, keyColumn } = layout;
  const notes: string[] = [];
  if (skippedLines.length > 0) {
    const lines =
      skippedLines.length === 1
        ? `line ${skippedLines[0]} is`
        : `${skippedLines.length} lines from ${skippedLines[0]} to ${skippedLines.at(-1)} are`;
    notes.push(
      `${lines} neither the header nor data, and skipped; the options skip and header override this`,
    );
  }
  if (header !== undefined && hasInvalidBytes(header.fields.join()))
    notes.push(
      'the header is not valid UTF-8, so some names cannot be compared; the option encoding decodes it',
    );
  if (
    header?.fields.some((field, i) => i !== keyColumn && /^[+-]?[\d.]+$/.test(field ?? '')) === true
  )
    notes.push(
      `line ${header.line} is taken as the header although it has numbers; header='no' overrides this`,
    );
  if (dialect.hasBackslashEscapes && sample.length > 0)
    notes.push(
      "backslashes between double quotes are read as escapes; escape='none' follows RFC 4180",
    );
  return notes;
}
