/**
 * Prepares an import without writing: reads the table's schema, analyzes the file, and maps its
 * columns.
 */
import type { Precision, TimeZone } from '@tdnode/common';
import { quoteName } from '@tdnode/sql';
import type { FileBytes } from '../bytes/byte-stream.ts';
import { FileOpener, unusedOptionNotes } from '../formats/file-opener.ts';
import { ImportError } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';
import { rowsOf, type TableFile } from '../read/table-file.ts';
import { withConverters, type PlannedColumn } from './column-converters.ts';
import { matchColumns } from './existing-table.ts';
import {
  fileColumns,
  profileRows,
  usedColumns,
  type Binding,
  type FileColumn,
} from './file-columns.ts';
import { createStatement, deriveColumns, precisionFor } from './new-table.ts';
import {
  describeTable,
  isMissingTable,
  optionsOf,
  qualifiedName,
  type Database,
  type TableName,
  type TableSchema,
} from './table-schema.ts';
import { columnsMatching } from './time-parts.ts';

/** Where the rows go. */
export interface ImportTarget extends TableName {
  /** The statement's column list. */
  readonly columns?: readonly string[] | undefined;
  /** The statement's `using … tags (…)`, and the supertable that it names. */
  readonly using?: { readonly sql: string; readonly supertable: TableName } | undefined;
}

/** The progress of an import. */
export interface ImportProgress {
  /** `scan` finds the keys of JSON, or the types of a new table. A preview has `check` in place of `write`. */
  readonly phase: 'scan' | 'check' | 'write';
  readonly bytes: number;
  readonly rows: number;
}

/** One file for one table. */
export interface ImportJob extends FileBytes {
  readonly target: ImportTarget;
  readonly options: ImportOptions;
  readonly database: Database;
  /**
   * The session's zone. Times are shown in it, and are read in it unless the file or an option
   * names another.
   */
  readonly zone: TimeZone;
  /** The time of `now` in the file. */
  readonly nowMs: number;
  /** About the largest request to send. */
  readonly maxWriteBytes: number;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: ImportProgress) => void) | undefined;
}

/** The decisions, and the file, which the caller must close. */
export interface ImportPlan {
  readonly file: TableFile;
  readonly fileColumns: readonly FileColumn[];
  /**
   * The file's columns that the table lacks and that are empty in the first rows. A later row with
   * a value in one of them is refused.
   */
  readonly vacantColumns: readonly FileColumn[];
  /**
   * All bindings if some column was matched only by position, and otherwise empty. The import then
   * stops at a line that has the table's names in another order, since that may be the real header.
   */
  readonly bindingsByPosition: readonly Binding[];
  /** Empty if the file has no rows. */
  readonly columns: readonly PlannedColumn[];
  readonly precision: Precision;
  /** The statement that creates the database, if that is missing. */
  readonly databaseStatement?: string | undefined;
  /** Statements that create the table. */
  readonly statements: readonly string[];
  /** Assumptions that the user should know of. */
  readonly notes: readonly string[];
}

/** The longest retention, so that a new database takes rows of any age. */
const KEEP_DAYS = 36_500;

/** Throws ImportError or the server's error. A new table is derived from the first `maxRows` rows. */
export async function planImport(job: ImportJob, maxRows = Infinity): Promise<ImportPlan> {
  const { target } = job;
  const dbPrecision = (await optionsOf(job.database, target.db))?.precision;
  const schema = await findSchema(job, dbPrecision !== undefined);
  const names = schema && [...schema.columns, ...schema.tags].map(({ name }) => name);
  const opener = new FileOpener(job, job.options, target.columns ?? names);
  let file = await opener.open();
  try {
    if (file.format === 'JSON' && !file.isAtEnd && job.ranges !== undefined) {
      // Any row may have a new key. A preview reads whole batches, and so somewhat more than `maxRows`.
      await scan(file, [], job, maxRows * 2);
      await file.close();
      file = await opener.open();
    }
    const notes = unusedOptionNotes(file, job.options);
    const columns = fileColumns(file, job.options);
    const vacantColumns: FileColumn[] = [];
    const bindingsByPosition: Binding[] = [];
    const plan = { fileColumns: columns, vacantColumns, bindingsByPosition, notes, statements: [] };
    if (file.sample.length === 0 && file.isAtEnd)
      return { ...plan, file, columns: [], precision: dbPrecision ?? 'ms' };
    const options = withTimeColumns(job.options, columns, file);
    let bindings: Binding[];
    if (schema === undefined) {
      await scan(file, columns, job, maxRows);
      bindings = deriveColumns(columns, file, options, notes);
      await file.close();
      file = await opener.open();
    } else {
      profileRows(columns, file.sample);
      bindings = matchColumns(columns, {
        schema,
        listed: target.columns,
        options,
        file,
        notes,
        vacantColumns,
        bindingsByPosition,
      });
    }
    const precision = dbPrecision ?? precisionFor(bindings, options);
    const statements = schema === undefined ? [createStatement(target, bindings)] : [];
    if (target.using !== undefined)
      statements.push(`create table if not exists ${qualifiedName(target)} ${target.using.sql}`);
    return {
      ...plan,
      file,
      precision,
      databaseStatement:
        dbPrecision === undefined ? createDatabaseStatement(target.db, precision) : undefined,
      statements,
      columns: withConverters(bindings, file, {
        options,
        precision,
        notes,
        zone: job.zone,
        nowMs: job.nowMs,
        isNewTable: schema === undefined,
      }),
    };
  } catch (error) {
    await file.close();
    if (!(error instanceof ImportError) || file.selection === undefined) throw error;
    // The rows may be on another sheet.
    throw new ImportError(`${error.message} (${file.selection})`, { cause: error });
  }
}

function createDatabaseStatement(db: string, precision: Precision): string {
  return `create database if not exists ${quoteName(db)} keep ${KEEP_DAYS} precision '${precision}'`;
}

/** Fills in the option `time` if only `time_format` is given. */
function withTimeColumns(
  options: ImportOptions,
  columns: readonly FileColumn[],
  { sample }: TableFile,
): ImportOptions {
  const { time = [], time_format: pattern } = options;
  if (pattern === undefined || time.length > 0) return options;
  return { ...options, time: columnsMatching(pattern, usedColumns(columns, options), sample) };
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
  file: TableFile,
  columns: readonly FileColumn[],
  job: ImportJob,
  maxRows: number,
): Promise<void> {
  let rows = 0;
  for await (const batch of rowsOf(file)) {
    job.signal?.throwIfAborted();
    profileRows(columns, batch);
    rows += batch.length;
    job.onProgress?.({ phase: 'scan', bytes: file.bytesRead, rows });
    if (rows >= maxRows) return;
  }
}
