import {
  ParquetReader,
  type ByteRanges,
  type Page,
  type ParquetColumn,
  type ReaderOptions,
} from '@tdnode/parquet';
import { checkExpansion } from '../../bytes/expansion.ts';
import { ImportError, damagedFile, shown } from '../../import-error.ts';
import type { ImportOptions } from '../../options.ts';
import { layoutOfNames, type Layout } from '../../read/layout.ts';
import { looseName } from '../../read/names.ts';
import { MAX_COLUMNS, type CsvRecord, type StoredAs } from '../../read/record-reader.ts';
import { SAMPLE_LENGTH, type TableFile } from '../../read/table-file.ts';
import type { DeclaredType } from '../../values/column-profile.ts';
import { unsupportedKind, valueReader, type ValueReader } from './parquet-values.ts';

/** A column of the rows. One that is ignored has only its name. */
interface Column {
  readonly name: string;
  readonly source?: { readonly stored: ParquetColumn; readonly values: ValueReader };
}

const STORED_AS: Readonly<Record<DeclaredType, StoredAs>> = {
  bool: 'text',
  integer: 'number',
  float: 'number',
  double: 'number',
  decimal: 'number',
  timestamp: 'time',
  text: 'text',
  bytes: 'text',
};

const FORMAT = 'Parquet file';
/** Memory holds one row group as it is stored, and one decoded page of each column. */
const MAX_GROUP_BYTES = 1 << 30;
const MAX_PAGE_BYTES = 256 << 20;
const MAX_PAGE_VALUES = 1 << 24;
const MAX_HELD_VALUES = 1 << 27;

/** A Parquet file. The line of a row is its number. */
export class ParquetFile implements TableFile {
  readonly format = 'Parquet';
  readonly layout: Layout;
  sample: readonly CsvRecord[] = [];
  readonly #reader: ParquetReader;
  readonly #columns: readonly Column[];
  readonly #storedAs: readonly StoredAs[];
  readonly #size: number;
  readonly #rows: number;
  #rowsRead = 0;
  #nextGroup = 0;
  #groupEnd = 0;
  #cursors: (FieldCursor | undefined)[] = [];

  private constructor(reader: ParquetReader, size: number, options: ImportOptions) {
    const { groups } = reader;
    const expandedBytes = groups.reduce((sum, group) => sum + group.expandedBytes, 0);
    checkExpansion(expandedBytes, size, options);
    if (groups.some(({ storedBytes }) => storedBytes > MAX_GROUP_BYTES))
      throw tooLarge('a row group has more than 1 GiB');
    if (!groups.every(({ rows }) => rows >= 0))
      throw new Error('a row group has no valid count of rows');
    this.#reader = reader;
    this.#size = size;
    this.#rows = groups.reduce((sum, { rows }) => sum + rows, 0);
    this.#columns = columnsOf(reader, options);
    this.#storedAs = this.types.map((type) => STORED_AS[type]);
    this.layout = layoutOfNames(this.#columns.map(({ name }) => name));
  }

  /** Reads the footer and the first rows. Throws ImportError. */
  static async open(
    ranges: ByteRanges,
    options: ImportOptions,
    codecs: ReaderOptions['codecs'] = {},
  ): Promise<ParquetFile> {
    try {
      let expandedBytes = 0;
      const reader: ParquetReader = await ParquetReader.open(ranges, {
        codecs,
        checkPage(values, bytes) {
          // The footer may understate the sizes.
          expandedBytes += bytes;
          checkExpansion(expandedBytes, ranges.size, options);
          const maxValues = Math.min(MAX_PAGE_VALUES, MAX_HELD_VALUES / reader.columns.length);
          if (values > maxValues || bytes > MAX_PAGE_BYTES)
            throw tooLarge(`a page has ${values} values in ${bytes} bytes`);
        },
      });
      const file = new ParquetFile(reader, ranges.size, options);
      file.sample = await file.next();
      return file;
    } catch (error) {
      throw damagedFile(FORMAT, error);
    }
  }

  get types(): DeclaredType[] {
    return this.#columns.map(({ source }) => source?.values.type ?? 'text');
  }

  get bytesRead(): number {
    return (this.#size * this.#rowsRead) / Math.max(1, this.#rows);
  }

  get isAtEnd(): boolean {
    return this.#rowsRead === this.#rows;
  }

  async next(): Promise<CsvRecord[]> {
    const records: CsvRecord[] = [];
    try {
      for (let length = 0; length < SAMPLE_LENGTH && !this.isAtEnd;) {
        while (this.#rowsRead === this.#groupEnd) await this.#openGroup();
        const fields = this.#cursors.map((cursor) => cursor?.next() ?? null);
        for (const field of fields) length += (field?.length ?? 0) + 1;
        records.push({ fields, storedAs: this.#storedAs, line: ++this.#rowsRead, isBroken: false });
      }
    } catch (error) {
      throw damagedFile(FORMAT, error);
    }
    return records;
  }

  notes(): string[] {
    return this.#columns
      .filter(({ source }) => source?.values.type === 'bytes')
      .map(
        ({ name }) =>
          `column ${name}: values that are not text are read as \\x and hexadecimal digits, which only VARBINARY stores as bytes`,
      );
  }

  async close(): Promise<void> {
    this.#cursors = [];
  }

  async #openGroup(): Promise<void> {
    const group = this.#reader.groups[this.#nextGroup++]!;
    this.#groupEnd += group.rows;
    this.#cursors = [];
    for (const { source } of this.#columns)
      this.#cursors.push(
        source && new FieldCursor(await this.#reader.pages(group, source.stored), source.values),
      );
  }
}

function tooLarge(problem: string): ImportError {
  return new ImportError(
    `${problem}, too much to hold in memory; write the file with smaller row groups`,
  );
}

function columnsOf(reader: ParquetReader, options: ImportOptions): Column[] {
  const count = reader.columns.length;
  if (count === 0 || count > MAX_COLUMNS)
    throw new ImportError(`the file has ${count} columns; 1 to ${MAX_COLUMNS} can be read`);
  const ignored = new Set(options.ignore?.map(looseName));
  const columns: Column[] = [];
  for (const stored of reader.columns) {
    const kind = unsupportedKind(stored);
    const outerName = stored.path[1]!.element.name;
    const isPart = stored.name !== outerName;
    if (ignored.has(looseName(outerName)) && (isPart || kind !== undefined)) {
      // A struct or a map has several stored columns, which are ignored as one.
      if (columns.at(-1)?.name !== outerName) columns.push({ name: outerName });
    } else if (kind === undefined)
      columns.push({ name: stored.name, source: { stored, values: valueReader(stored) } });
    else
      throw new ImportError(
        `column ${shown(outerName)} holds ${kind}, which a table cannot store; skip it with ignore='${outerName}'`,
      );
  }
  return columns;
}

/** Steps through the rows of one column of a row group. */
class FieldCursor {
  readonly #pages: Iterator<Page, void>;
  readonly #values: ValueReader;
  #page: Page = { rows: 0, values: [] };
  #row = 0;
  #nextValue = 0;

  constructor(pages: Iterator<Page, void>, values: ValueReader) {
    this.#pages = pages;
    this.#values = values;
  }

  next(): string | null {
    while (this.#row === this.#page.rows) {
      this.#page = this.#pages.next().value as Page;
      this.#row = 0;
      this.#nextValue = 0;
    }
    const { values, indexes, levels } = this.#page;
    const row = this.#row++;
    if (levels?.[row] === 0) return null;
    const at = this.#nextValue++;
    const value: unknown = values[indexes === undefined ? at : indexes[at]!];
    if (value === undefined) throw new Error('a page has fewer values than rows');
    return this.#values.fieldOf(value);
  }
}
