/** What the reader of each format gives the importer: rows of exactly spelled fields, with their stated kinds. */
import type { DeclaredType } from '../values/column-profile.ts';
import type { Layout } from './layout.ts';
import type { CsvRecord } from './record-reader.ts';

/** The number of characters that detection examines. */
export const SAMPLE_LENGTH = 1 << 18;

/** One pass over a file. Memory does not grow with its rows. */
export interface TableFile {
  readonly format: 'CSV' | 'JSON' | 'Parquet' | 'xlsx';
  readonly layout: Layout;
  /** The first rows of data. */
  readonly sample: readonly CsvRecord[];
  /** For progress. */
  readonly bytesRead: number;
  /** Whether `next` has no more rows. */
  readonly isAtEnd: boolean;
  /** CSV: the separator of fields. */
  readonly separator?: string;
  /** CSV: the rows have values in single quotes, as the shell's `>>` writes times. */
  readonly hasSqlLiterals?: boolean;
  /** Parquet: the type of each column. */
  readonly types?: readonly DeclaredType[];
  /** xlsx: day numbers count from 1904. */
  readonly countsFrom1904?: boolean;
  /** xlsx: says which sheet is read, if there are others. */
  readonly selection?: string | undefined;
  /** The next rows after the sample; perhaps none. Throws ImportError. */
  next(): Promise<readonly CsvRecord[]>;
  /** What the user should know about the `rows` rows that were read. */
  notes(rows: number): string[];
  /** Releases the source. */
  close(): Promise<void>;
}

/** All rows of data in batches, beginning with the sample. Can be called once for a file. */
export async function* rowsOf(file: TableFile): AsyncGenerator<readonly CsvRecord[]> {
  yield file.sample;
  while (!file.isAtEnd) yield await file.next();
}
