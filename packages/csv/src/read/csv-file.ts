/** A file opened for import: its beginning is analyzed, then its rows are streamed. Memory does not grow with the file. */
import { TextEncodingError, TextStreamDecoder, hasInvalidBytes } from '@tdnode/common';
import { ImportError } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';
import { fieldKind } from '../values/field-kind.ts';
import { detectDialect, refuseOtherFormats } from './dialect.ts';
import { findLayout, isComment, isEmptyRecord, type Layout } from './layout.ts';
import type { Dialect } from './quote-styles.ts';
import { RecordReader, type CsvRecord } from './record-reader.ts';

/** The number of characters that detection examines. */
const SAMPLE_LENGTH = 1 << 18;

/** The error for a file that is not in the expected encoding. */
export function encodingError(problem: string): ImportError {
  const remedy =
    "save the file as UTF-8, or name its encoding, such as encoding='gbk' or encoding='windows-1252'";
  return new ImportError(`${problem}; ${remedy}`);
}

/** One pass over a file. */
export class CsvFile {
  readonly dialect: Dialect;
  readonly layout: Layout;
  readonly reader: RecordReader;
  /** The first rows of data. */
  readonly sample: readonly CsvRecord[];
  /** The rows have values in single quotes, as the shell's `>>` writes times. */
  readonly hasSqlLiterals: boolean;
  readonly #input: DecodedInput;

  private constructor(input: DecodedInput, text: string, options: ImportOptions, width?: number) {
    this.#input = input;
    const isWhole = input.isAtEnd;
    this.dialect = detectDialect({ text, isWhole, hasBom: input.decoder.hasBom }, options, width);
    this.reader = new RecordReader(this.dialect);
    const records = [...this.reader.push(text), ...(isWhole ? this.reader.end() : [])];
    this.layout = findLayout(records, options, width);
    this.sample = this.#rowsOf(records);
    this.hasSqlLiterals = this.reader.singleQuoted >= this.sample.length;
  }

  /** Reads the beginning of a file, which probably has `expectedWidth` columns. Throws ImportError. */
  static async open(
    chunks: AsyncIterable<Uint8Array>,
    options: ImportOptions,
    expectedWidth?: number,
  ): Promise<CsvFile> {
    const input = new DecodedInput(chunks, options.encoding);
    try {
      let text = '';
      while (text.length < SAMPLE_LENGTH && !input.isAtEnd) text += await input.next();
      return new CsvFile(input, text, options, expectedWidth);
    } catch (error) {
      await input.close();
      throw error;
    }
  }

  /** For progress. */
  get bytesRead(): number {
    return this.#input.bytesRead;
  }

  /** Whether the whole file has been read. */
  get isAtEnd(): boolean {
    return this.#input.isAtEnd;
  }

  /** All rows of data in batches, beginning with the sample. Can be called once. */
  async *rows(): AsyncGenerator<readonly CsvRecord[]> {
    yield this.sample;
    while (!this.#input.isAtEnd) {
      yield this.#rowsOf(this.reader.push(await this.#input.next()));
      if (this.#input.isAtEnd) yield this.#rowsOf(this.reader.end());
    }
  }

  /** Releases the source. */
  close(): Promise<void> {
    return this.#input.close();
  }

  #rowsOf(records: readonly CsvRecord[]): CsvRecord[] {
    const rows = records.filter((record) => this.#isRow(record));
    if (!this.#input.hasInvalidBytes) return rows;
    // Once the file is known not to be UTF-8, other characters are valid only by chance.
    const suspect =
      rows.find(({ fields }) => hasInvalidBytes(fields.join())) ??
      rows.find(({ fields }) => /\P{ASCII}/u.test(fields.join()));
    if (suspect !== undefined) throw encodingError(`line ${suspect.line} is not valid UTF-8`);
    return rows;
  }

  /** Leaves out empty rows, comments, and the header where concatenated files repeat it. */
  #isRow(record: CsvRecord): boolean {
    const { firstDataLine, header, keyColumn } = this.layout;
    const { fields, line } = record;
    if (line < firstDataLine || isEmptyRecord(record)) return false;
    if (isComment(record)) return !['text', 'empty'].includes(fieldKind(fields[keyColumn] ?? null));
    return header === undefined || !header.fields.every((name, i) => name === fields[i]);
  }
}

/** The text of a byte stream, piece by piece. */
class DecodedInput {
  readonly decoder: TextStreamDecoder;
  bytesRead = 0;
  isAtEnd = false;
  hasInvalidBytes = false;
  readonly #chunks: AsyncIterator<Uint8Array>;

  constructor(chunks: AsyncIterable<Uint8Array>, encoding: string | undefined) {
    this.decoder = new TextStreamDecoder({ encoding, marksInvalid: true });
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  async next(): Promise<string> {
    const chunk = await this.#chunks.next();
    if (chunk.done === true) this.isAtEnd = true;
    else {
      if (this.bytesRead === 0) refuseOtherFormats(chunk.value);
      this.bytesRead += chunk.value.length;
    }
    try {
      const text = chunk.done === true ? this.decoder.end() : this.decoder.push(chunk.value);
      this.hasInvalidBytes ||= hasInvalidBytes(text);
      return text;
    } catch (error) {
      throw error instanceof TextEncodingError ? encodingError(error.message) : error;
    }
  }

  async close(): Promise<void> {
    await this.#chunks.return?.();
  }
}
