/**
 * Reads Parquet with hyparquet's page readers. Its general reader holds a whole row group as boxed
 * values, and rounds decimals and times.
 */
import type {
  ColumnMetaData,
  Compressors,
  DecodedArray,
  FileMetaData,
  SchemaElement,
  SchemaTree,
} from 'hyparquet';
import type * as Hyparquet from 'hyparquet';
import type * as Columns from 'hyparquet/src/column.js';
import type * as Conversions from 'hyparquet/src/convert.js';
import type * as DataPages from 'hyparquet/src/datapage.js';
import type { ColumnDecoder, DataPage, Levels, PageHeader } from 'hyparquet/src/types.js';
import { loadCodec, loadCrc32 } from './codecs.ts';

/** A file that can be read at any position. */
export interface ByteRanges {
  readonly size: number;
  /** The bytes `[from, to)`, or as many of them as the file has. */
  read(from: number, to: number): Promise<ArrayBuffer>;
}

/** A stored column, which is a leaf of the schema. */
export interface ParquetColumn {
  readonly index: number;
  /** The members of a struct have names such as `position.x`. */
  readonly name: string;
  readonly element: SchemaElement;
  /** From the schema's root to the column. */
  readonly path: SchemaTree[];
}

/** The size of a row group, as the footer states it. */
export interface RowGroupInfo {
  readonly index: number;
  readonly rows: number;
  readonly storedBytes: number;
  readonly expandedBytes: number;
}

/** The values of a data page. Strings are bytes, and times and decimals are not scaled. */
export interface Page {
  readonly rows: number;
  /** Those that are not NULL, or a dictionary. */
  readonly values: DecodedArray;
  /** With a dictionary, the entry of each row that is not NULL. */
  readonly indexes?: ArrayLike<number>;
  /** 0 for each row that is NULL; undefined if none is. */
  readonly levels?: ArrayLike<number>;
}

/** What the caller may add to a reader. */
export interface ReaderOptions {
  /** Decompressors to use instead of those written in JavaScript. */
  readonly codecs?: Compressors;
  /** Called before a page takes memory; throws to refuse it. */
  readonly checkPage?: (values: number, bytes: number) => void;
}

type Library = typeof Hyparquet &
  typeof Columns &
  typeof Conversions &
  typeof DataPages & { readonly crc32: (bytes: Uint8Array) => number };

/** One file. A damaged one makes its methods throw errors of any class. */
export class ParquetReader {
  readonly columns: readonly ParquetColumn[];
  readonly groups: readonly RowGroupInfo[];
  readonly #file: ByteRanges;
  readonly #library: Library;
  readonly #footer: FileMetaData;
  readonly #options: ReaderOptions;

  private constructor(
    file: ByteRanges,
    library: Library,
    footer: FileMetaData,
    options: ReaderOptions,
  ) {
    this.#file = file;
    this.#library = library;
    this.#footer = footer;
    this.#options = options;
    this.columns = leavesUnder([library.parquetSchema(footer)]).map((path, index) => {
      const leaf = path.at(-1)!;
      return { index, name: leaf.path.join('.'), element: leaf.element, path };
    });
    this.groups = footer.row_groups.map(({ num_rows: rows, columns }, index) => {
      let storedBytes = 0;
      let expandedBytes = 0;
      for (const { meta_data: chunk } of columns) {
        storedBytes += Number(chunk?.total_compressed_size ?? 0);
        expandedBytes += Number(chunk?.total_uncompressed_size ?? 0);
      }
      return { index, rows: Number(rows), storedBytes, expandedBytes };
    });
  }

  /** Loads the library and reads the footer. */
  static async open(file: ByteRanges, options: ReaderOptions = {}): Promise<ParquetReader> {
    const library: Library = {
      ...(await import('hyparquet')),
      ...(await import('hyparquet/src/column.js')),
      ...(await import('hyparquet/src/convert.js')),
      ...(await import('hyparquet/src/datapage.js')),
      crc32: await loadCrc32(),
    };
    const footer = await library.parquetMetadataAsync(
      { byteLength: file.size, slice: (from, to = file.size) => file.read(from, to) },
      { geoparquet: false },
    );
    return new ParquetReader(file, library, footer, options);
  }

  /** Reads a column of a row group, which must not be in a list. Its pages are decoded as they are taken. */
  async pages(group: RowGroupInfo, column: ParquetColumn): Promise<Generator<Page, void>> {
    const chunk = this.#footer.row_groups[group.index]!.columns[column.index]?.meta_data;
    if (chunk === undefined) throw new Error(`a row group lacks column ${column.name}`);
    const { codecs = {} } = this.#options;
    const decoder: ColumnDecoder = {
      type: chunk.type,
      codec: chunk.codec,
      pathInSchema: chunk.path_in_schema,
      schemaPath: column.path,
      element: withExactConversions(column.element),
      compressors: chunk.codec in codecs ? codecs : await loadCodec(chunk.codec),
      parsers: { ...this.#library.DEFAULT_PARSERS, timestampFromNanoseconds: (nanos) => nanos },
      utf8: false,
    };
    return this.#decode(await this.#bytesOf(chunk), decoder, group.rows);
  }

  #bytesOf(chunk: ColumnMetaData): Promise<ArrayBuffer> {
    const from = Number(chunk.dictionary_page_offset ?? 0) || Number(chunk.data_page_offset);
    const to = from + Number(chunk.total_compressed_size);
    if (to > this.#file.size) throw new Error('the file ends too early');
    return this.#file.read(from, to);
  }

  *#decode(bytes: ArrayBuffer, decoder: ColumnDecoder, groupRows: number): Generator<Page, void> {
    const { parquetHeader, readPage, convert, crc32 } = this.#library;
    const input = { view: new DataView(bytes), offset: 0 };
    let dictionary: DecodedArray = [];
    for (let rowsLeft = groupRows; rowsLeft > 0;) {
      const header = parquetHeader(input);
      const content =
        header.data_page_header_v2 ?? header.data_page_header ?? header.dictionary_page_header;
      if (content === undefined)
        throw new Error(`a page of column ${decoder.element.name} has no valid header`);
      const { num_values: rows, encoding } = content;
      this.#options.checkPage?.(rows, header.uncompressed_page_size);
      const body = new Uint8Array(bytes, input.offset, header.compressed_page_size);
      if (header.crc !== undefined && header.crc !== crc32(body))
        throw new Error(`a page of column ${decoder.element.name} has a wrong checksum`);
      if (header.type === 'DICTIONARY_PAGE') {
        const { data = [] } = readPage(input, header, decoder, undefined, 0);
        dictionary = convert(data, decoder);
        continue;
      }
      if (rows > rowsLeft)
        throw new Error(
          `a page of column ${decoder.element.name} has more rows than its row group`,
        );
      input.offset += body.length;
      rowsLeft -= rows;
      const { dataPage, definitionLevels } = this.#dataOf(body, header, decoder);
      yield {
        rows,
        ...(encoding.endsWith('_DICTIONARY')
          ? { values: dictionary, indexes: dataPage as number[] }
          : { values: convert(dataPage, decoder) }),
        ...(dataPage.length < rows && { levels: flatLevels(definitionLevels, decoder.schemaPath) }),
      };
    }
  }

  #dataOf(body: Uint8Array, header: PageHeader, decoder: ColumnDecoder): DataPage {
    const { decompressPage, readDataPage, readDataPageV2 } = this.#library;
    if (header.data_page_header === undefined) return readDataPageV2(body, header, decoder);
    const page = decompressPage(
      body,
      header.uncompressed_page_size,
      decoder.codec,
      decoder.compressors,
    );
    return readDataPage(page, header.data_page_header, decoder);
  }
}

function leavesUnder(path: SchemaTree[]): SchemaTree[][] {
  return path
    .at(-1)!
    .children.flatMap((child) =>
      child.children.length === 0 ? [[...path, child]] : leavesUnder([...path, child]),
    );
}

/** Hides the annotations under which hyparquet would change a value. */
function withExactConversions(element: SchemaElement): SchemaElement {
  const { converted_type: converted = '', logical_type: logical, ...plain } = element;
  const isExact =
    converted.startsWith('UINT') || ['INTEGER', 'FLOAT16', 'UUID'].includes(logical?.type ?? '');
  return isExact ? element : plain;
}

/** A definition level counts the optional fields on the path that are present. A value needs all. */
function flatLevels(levels: Levels, [, ...fields]: readonly SchemaTree[]): Levels {
  const optional = fields.filter(({ element }) => element.repetition_type !== 'REQUIRED').length;
  return optional === 1 ? levels : levels.map((level) => Number(level === optional));
}
