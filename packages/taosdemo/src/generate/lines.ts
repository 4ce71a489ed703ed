/** The rows of `sample_file` and `tags_file` as SQL: the values after a row's timestamp, or between the parentheses of `tags (…)`. */
import type { Precision } from '@tdnode/common';
import { ImportError, parseImportOptions, readValueRows } from '@tdnode/importer';
import type { ColumnSpec } from '../job.ts';
import { JobError } from '../job-error.ts';

/** A CSV file and how to read it. */
export interface CsvInput {
  /** For messages. */
  readonly file: string;
  readonly bytes: Uint8Array;
  /** The job's `csv_options`. */
  readonly options: Readonly<Record<string, string>>;
  readonly precision: Precision;
  readonly onNote: (note: string) => void;
}

/** Returns one comma-separated value list per row. Throws JobError. */
export function cellLines(
  { file, bytes, options, precision, onNote }: CsvInput,
  columns: readonly ColumnSpec[],
): string[] {
  const schema = columns.map(({ name, type, width }) => ({
    name,
    type: type.toLowerCase() + (type === 'BINARY' || type === 'NCHAR' ? `(${width})` : ''),
  }));
  try {
    const { rows, notes } = readValueRows(bytes, schema, {
      options: parseImportOptions(options),
      precision,
    });
    if (rows.length === 0) throw new JobError(`${file} has no lines`);
    for (const note of notes) onNote(`${file}: ${note}`);
    return rows.map((row) => row.join(','));
  } catch (error) {
    if (!(error instanceof ImportError)) throw error;
    const hint = error.message.includes("='") ? ' (in "csv_options")' : '';
    throw new JobError(`${file}: ${error.message}${hint}`);
  }
}
