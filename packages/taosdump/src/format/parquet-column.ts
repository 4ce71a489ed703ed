/**
 * Decodes one column of a row group with hyparquet's page readers. Its general reader supports nested columns and builds an array
 * of boxed values for each, which takes a quarter of a restore's time. Pure.
 */
import { gunzipSync } from 'node:zlib';
import type { ColumnMetaData, DecodedArray, SchemaElement, SchemaTree } from 'hyparquet';
import { parquetHeader, readPage } from 'hyparquet/src/column.js';
import { DEFAULT_PARSERS, convert } from 'hyparquet/src/convert.js';
import { readDataPageV2 } from 'hyparquet/src/datapage.js';
import type { Cell, Cells } from './cell.ts';

/** The values of a data page. */
interface Page {
  readonly rows: number;
  /** Those that are not NULL, or a dictionary. */
  readonly values: DecodedArray;
  /** With a dictionary, the entry of each row that is not NULL. */
  readonly indexes?: ArrayLike<number>;
  /** 0 for each row that is NULL; undefined if none is. */
  readonly levels?: ArrayLike<number>;
}

const compressors = {
  // One buffer for a whole page, within limits, since a damaged header may state any size.
  GZIP: (input: Uint8Array, size: number): Uint8Array =>
    gunzipSync(input, { chunkSize: Math.min(Math.max(size + 1, 64), 2 << 20) }),
};

/** `schemaPath` is the file's schema and the column's. Throws if the bytes do not hold that many rows. */
export function decodeColumn(
  bytes: ArrayBuffer,
  metadata: ColumnMetaData,
  schemaPath: [SchemaTree, SchemaTree],
  rows: number,
): Cells {
  const element = withoutConversion(schemaPath[1].element);
  const pages = readPages(bytes, metadata, schemaPath, element, rows);
  const isFull = pages.every(({ levels }) => levels === undefined);
  const { type } = metadata;
  if (isFull && (type === 'INT32' || type === 'FLOAT' || type === 'DOUBLE'))
    return joinNumbers(pages, rows);
  const isSigned = type === 'INT64' && element.converted_type !== 'UINT_64';
  return isFull && isSigned ? joinIntegers(pages, rows) : joinCells(pages, rows);
}

/** Strings stay bytes, and timestamps integers. */
function withoutConversion(element: SchemaElement): SchemaElement {
  const { converted_type: converted, logical_type: logical, ...plain } = element;
  return converted === 'UTF8' || logical?.type === 'TIMESTAMP' ? plain : element;
}

function readPages(
  bytes: ArrayBuffer,
  { type, codec, path_in_schema: pathInSchema }: ColumnMetaData,
  schemaPath: SchemaTree[],
  element: SchemaElement,
  rows: number,
): Page[] {
  const column = { type, codec, pathInSchema, schemaPath, element };
  const decoder = { ...column, compressors, parsers: DEFAULT_PARSERS, utf8: false };
  const reader = { view: new DataView(bytes), offset: 0 };
  const pages: Page[] = [];
  let dictionary: DecodedArray | undefined;
  for (let read = 0; read < rows;) {
    const header = parquetHeader(reader);
    const { data_page_header_v2: v2, compressed_page_size: size } = header;
    if (v2 === undefined) {
      const { data = [] } = readPage(reader, header, decoder, dictionary, undefined, 0);
      if (header.type === 'DICTIONARY_PAGE') dictionary = convert(data, decoder);
      else pages.push(pageOfCells(data));
      read += header.type === 'DICTIONARY_PAGE' ? 0 : data.length;
    } else if (v2.num_values <= rows - read) {
      const body = new Uint8Array(bytes, reader.offset, size);
      const { dataPage, definitionLevels } = readDataPageV2(body, header, decoder);
      pages.push({
        rows: v2.num_values,
        ...(v2.encoding.endsWith('_DICTIONARY')
          ? { values: dictionary!, indexes: dataPage as number[] }
          : { values: convert(dataPage, decoder) }),
        ...(v2.num_nulls > 0 && { levels: definitionLevels! }),
      });
      reader.offset += size;
      read += v2.num_values;
    } else throw new Error(`a page of column ${element.name} has more rows than its row group`);
  }
  return pages;
}

/** A page of Parquet's first format, which hyparquet returns with its NULLs. */
function pageOfCells(data: DecodedArray): Page {
  const cells = Array.from(data as ArrayLike<Cell>);
  const levels = cells.map((cell) => Number(cell !== null));
  return { rows: cells.length, values: cells.filter((cell) => cell !== null), levels };
}

function joinNumbers(pages: readonly Page[], total: number): Float64Array {
  const cells = new Float64Array(total);
  let at = 0;
  for (const { rows, values, indexes } of pages) {
    if (indexes === undefined) cells.set(values as ArrayLike<number>, at);
    else {
      const entries = new Float64Array(values as ArrayLike<number>);
      for (let i = 0; i < rows; i++) cells[at + i] = entries[indexes[i]!]!;
    }
    at += rows;
  }
  return cells;
}

function joinIntegers(pages: readonly Page[], total: number): BigInt64Array {
  const cells = new BigInt64Array(total);
  let at = 0;
  for (const { rows, values, indexes } of pages) {
    const entries = values as BigInt64Array;
    if (indexes === undefined) cells.set(entries, at);
    else for (let i = 0; i < rows; i++) cells[at + i] = entries[indexes[i]!]!;
    at += rows;
  }
  return cells;
}

function joinCells(pages: readonly Page[], total: number): Cell[] {
  const cells = new Array<Cell>(total); // oxlint-disable-line unicorn/no-new-array
  let at = 0;
  for (const { rows, values, indexes, levels } of pages) {
    for (let i = 0, next = 0; i < rows; i++) {
      if (levels?.[i] === 0) cells[at++] = null;
      else
        cells[at++] = (values[indexes === undefined ? next++ : indexes[next++]!] ?? null) as Cell;
    }
  }
  return cells;
}
