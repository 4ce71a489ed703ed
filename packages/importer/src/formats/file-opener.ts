/** Opens a file with the reader of its format. */
import type { ByteStream, FileBytes } from '../bytes/byte-stream.ts';
import { TextInput } from '../bytes/text-input.ts';
import type { ImportOptions } from '../options.ts';
import { SAMPLE_LENGTH, type TableFile } from '../read/table-file.ts';
import { CsvFile } from './csv-file.ts';
import { openContent } from './file-content.ts';
import { JsonFile } from './json/json-file.ts';
import { JsonKeys } from './json/json-keys.ts';
import { isJson } from './json/json-splitter.ts';
import { ParquetFile } from './parquet/parquet-file.ts';
import { XlsxFile } from './xlsx/xlsx-file.ts';

const CSV_SYNTAX = ['separator', 'quote', 'escape', 'formulas'] as const;
/**
 * The options that mean nothing in each format. `encoding` is not listed, since the shell may set
 * it for all files.
 */
const UNUSED_OPTIONS: Readonly<Record<TableFile['format'], readonly (keyof ImportOptions)[]>> = {
  CSV: ['sheet'],
  JSON: [...CSV_SYNTAX, 'sheet', 'header'],
  Parquet: [...CSV_SYNTAX, 'sheet', 'header', 'skip'],
  xlsx: CSV_SYNTAX,
};

/** Names the given options that mean nothing in the file's format. */
export function unusedOptionNotes({ format }: TableFile, options: ImportOptions): string[] {
  return UNUSED_OPTIONS[format]
    .filter((name) => options[name] !== undefined)
    .map((name) => `the file is ${format}, so the option ${name} is not used`);
}

/** Opens one file, once for each pass. */
export class FileOpener {
  readonly #file: FileBytes;
  readonly #options: ImportOptions;
  readonly #expected: readonly string[] | undefined;
  /** A pass over JSON has the keys that the earlier ones found. */
  readonly #jsonKeys: JsonKeys;

  /** `expected`: the names of the table's columns, if it exists. */
  constructor(file: FileBytes, options: ImportOptions, expected: readonly string[] | undefined) {
    this.#file = file;
    this.#options = options;
    this.#expected = expected;
    this.#jsonKeys = new JsonKeys([
      ...(expected ?? []),
      ...(options.types?.keys() ?? []),
      ...(options.ignore ?? []),
    ]);
  }

  /** Reads the beginning of the file. Throws ImportError. */
  async open(): Promise<TableFile> {
    const content = await openContent(this.#file, this.#options);
    switch (content.kind) {
      case 'text':
        return this.#openText(content.bytes);
      case 'workbook':
        return XlsxFile.open(content.archive, this.#options, this.#expected);
      case 'Parquet':
        return ParquetFile.open(content.ranges, this.#options, this.#file.pageCodecs);
    }
  }

  async #openText(bytes: ByteStream): Promise<TableFile> {
    const options = this.#options;
    try {
      const input = new TextInput(bytes, options.encoding);
      const text = await input.sample(SAMPLE_LENGTH, options.skip ?? 0);
      if (options.separator === undefined && isJson(text))
        return await JsonFile.open(input, text, this.#jsonKeys);
      return new CsvFile(input, text, options, this.#expected);
    } catch (error) {
      await bytes.close();
      throw error;
    }
  }
}
