import type { TextInput } from '../bytes/text-input.ts';
import type { ImportOptions } from '../options.ts';
import { DataRows } from '../read/data-rows.ts';
import { detectDialect } from '../read/dialect.ts';
import type { Layout } from '../read/layout.ts';
import type { Dialect } from '../read/quote-styles.ts';
import { RecordReader, type CsvRecord } from '../read/record-reader.ts';
import type { TableFile } from '../read/table-file.ts';

/** A CSV file: its beginning is analyzed, then its rows are streamed. */
export class CsvFile implements TableFile {
  readonly format = 'CSV';
  readonly layout: Layout;
  readonly sample: readonly CsvRecord[];
  readonly separator: string;
  readonly hasSqlLiterals: boolean;
  readonly #input: TextInput;
  readonly #dialect: Dialect;
  readonly #reader: RecordReader;
  readonly #rows: DataRows;

  /** `text` is the beginning of `input`, which probably has the columns `names`. Throws ImportError. */
  constructor(input: TextInput, text: string, options: ImportOptions, names?: readonly string[]) {
    const beginning = { text, isWhole: input.isAtEnd, hasBom: input.decoder.hasBom };
    this.#input = input;
    this.#dialect = detectDialect(beginning, options, names?.length);
    this.#reader = new RecordReader(this.#dialect, { firstLine: input.firstLine });
    const records = this.#recordsOf(text);
    this.#rows = new DataRows(records, options, names);
    this.layout = this.#rows.layout;
    this.sample = this.#rows.among(records);
    this.separator = this.#dialect.separator;
    this.hasSqlLiterals = this.#reader.singleQuoted >= this.sample.length;
  }

  get bytesRead(): number {
    return this.#input.bytes.position;
  }

  get isAtEnd(): boolean {
    return this.#input.isAtEnd;
  }

  async next(): Promise<CsvRecord[]> {
    return this.#rows.among(this.#recordsOf(await this.#input.next()));
  }

  notes(rows: number): string[] {
    const { unescapedFormulas, singleQuoted } = this.#reader;
    const notes = this.#rows.notes();
    if (this.#dialect.hasBackslashEscapes && rows > 0)
      notes.push(
        "backslashes between double quotes are read as escapes; escape='none' follows RFC 4180",
      );
    if (unescapedFormulas > 0)
      notes.push(
        `the apostrophe before ${unescapedFormulas} formula-like value(s) was removed; formulas='keep' keeps it`,
      );
    // A file that quotes with apostrophes does so in nearly every row. If there are fewer, they may
    // have been part of the values, so the user is told.
    if (singleQuoted > 0 && singleQuoted < rows)
      notes.push(
        `the single quotes around ${singleQuoted} value(s) were removed; quote='"' keeps them`,
      );
    return notes;
  }

  close(): Promise<void> {
    return this.#input.bytes.close();
  }

  #recordsOf(text: string): CsvRecord[] {
    const records = this.#reader.push(text);
    return this.isAtEnd ? [...records, ...this.#reader.end()] : records;
  }
}
