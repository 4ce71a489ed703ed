/** Recognizes the format of a file by its content, and opens it with that format's reader. */
import type { ByteRanges } from '@tdnode/parquet';
import { ByteStream, type FileBytes } from '../bytes/byte-stream.ts';
import { gunzipped } from '../bytes/gzip.ts';
import { SIGNATURE_BYTES, binaryFormatOf, type BinaryFormat } from '../bytes/signatures.ts';
import { TextInput } from '../bytes/text-input.ts';
import { ZipArchive } from '../bytes/zip-archive.ts';
import { ImportError, shownList } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';
import { SAMPLE_LENGTH, type TableFile } from '../read/table-file.ts';
import { CsvFile } from './csv-file.ts';
import { JsonFile } from './json/json-file.ts';
import { JsonKeys } from './json/json-keys.ts';
import { isJson } from './json/json-splitter.ts';
import { ParquetFile } from './parquet/parquet-file.ts';
import { PACKAGE_RELATIONSHIPS } from './xlsx/workbook.ts';
import { XlsxFile } from './xlsx/xlsx-file.ts';

const CSV_SYNTAX = ['separator', 'quote', 'escape', 'formulas'] as const;
/** `encoding` is not among them, since the shell may set it for all files. */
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
  readonly #expectedWidth: number | undefined;
  /** A pass over JSON has the keys that the earlier ones found. */
  readonly #jsonKeys: JsonKeys;

  /** `expected`: the names of the table's columns, if it exists. */
  constructor(file: FileBytes, options: ImportOptions, expected: readonly string[] | undefined) {
    this.#file = file;
    this.#options = options;
    this.#expectedWidth = expected?.length;
    this.#jsonKeys = new JsonKeys([
      ...(expected ?? []),
      ...(options.types?.keys() ?? []),
      ...(options.ignore ?? []),
    ]);
  }

  /** Reads the beginning of the file. Throws ImportError. */
  async open(): Promise<TableFile> {
    const bytes = new ByteStream(this.#file.open());
    try {
      const format = binaryFormatOf(await bytes.peek(SIGNATURE_BYTES));
      if (format === undefined) return await this.#openText(bytes);
      if (format === 'gzip')
        return await this.#openText(gunzipped(bytes, this.#file, this.#options));
      await bytes.close();
      const ranges = this.#rangesFor(format);
      return await (format === 'ZIP'
        ? this.#openZip(ranges)
        : ParquetFile.open(ranges, this.#options));
    } catch (error) {
      await bytes.close();
      throw error;
    }
  }

  #rangesFor(format: BinaryFormat): ByteRanges {
    if (this.#file.ranges !== undefined) return this.#file.ranges;
    const name = format === 'ZIP' ? 'a ZIP archive or Excel workbook' : format;
    throw new ImportError(`${name} cannot be read from a pipe; save it to a file first`);
  }

  async #openZip(ranges: ByteRanges): Promise<TableFile> {
    const archive = await ZipArchive.open(ranges, this.#options);
    const { names } = archive;
    if (names.includes(PACKAGE_RELATIONSHIPS))
      return XlsxFile.open(archive, this.#options, this.#expectedWidth);
    if (names.length === 1) return this.#openText(archive.read(names[0]!));
    if (names.includes('mimetype') && names.includes('content.xml'))
      throw new ImportError('the file is in the OpenDocument format (.ods); save it as .xlsx');
    throw new ImportError(
      `the ZIP archive has ${names.length} files (${shownList(names)}); unpack it, and import each`,
    );
  }

  async #openText(bytes: ByteStream): Promise<TableFile> {
    const options = this.#options;
    try {
      const inner = binaryFormatOf(await bytes.peek(SIGNATURE_BYTES));
      if (inner !== undefined)
        throw new ImportError(`the archive holds a ${inner} file; unpack it first`);
      const input = new TextInput(bytes, options.encoding);
      const text = await input.sample(SAMPLE_LENGTH, options.skip ?? 0);
      if (options.separator === undefined && isJson(text))
        return await JsonFile.open(input, text, this.#jsonKeys);
      return new CsvFile(input, text, options, this.#expectedWidth);
    } catch (error) {
      await bytes.close();
      throw error;
    }
  }
}
