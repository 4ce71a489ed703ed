import type { Batch } from '@tdnode/common';
import { csvHeader } from './json/csv-format.ts';
import { JSON_TYPE, resultPrefix, resultPrefix3, resultSuffix } from './json/envelope.ts';
import { RowEncoder, type RowSyntax } from './json/row-encoder.ts';
import type { RowFormat, RowsResult, TimeOptions } from './row-format.ts';

/**
 * A small cache of result prefixes, keyed by identity: a repeated query has the same column array.
 */
const MAX_CACHED_PREFIXES = 16;
const cachedPrefixes: { readonly columns: RowsResult['columns']; readonly text: string }[] = [];
let nextSlot = 0;

function cachedPrefixOf(columns: RowsResult['columns']): string {
  for (const entry of cachedPrefixes) if (entry.columns === columns) return entry.text;
  const text = resultPrefix(columns);
  cachedPrefixes[nextSlot] = { columns, text };
  nextSlot = (nextSlot + 1) % MAX_CACHED_PREFIXES;
  return text;
}

/** The text row formats: JSON as in TDengine 2.1.2 or 3, and CSV. */
export class TextRows implements RowFormat {
  readonly contentType: string;
  readonly prefix: string;
  readonly #encoder: RowEncoder;
  readonly #isCsv: boolean;

  constructor({ columns, precision }: RowsResult, times: TimeOptions, syntax: RowSyntax) {
    this.#encoder = new RowEncoder(columns, precision, times, syntax);
    this.#isCsv = syntax === 'csv';
    this.contentType = this.#isCsv ? 'text/csv;charset=utf-8' : JSON_TYPE;
    if (this.#isCsv) this.prefix = csvHeader(columns.map(({ name }) => name));
    else this.prefix = syntax === 'json3' ? resultPrefix3(columns) : cachedPrefixOf(columns);
  }

  begin(batch: Batch): void {
    this.#encoder.begin(batch);
  }

  hasMore(rows: number): boolean {
    return this.#encoder.hasMore(rows);
  }

  nextRowBytes(): number {
    return this.#encoder.nextRowBytes();
  }

  encode(out: Uint8Array, p: number, rows: number): number {
    return this.#encoder.encode(out, p, rows);
  }

  suffix(rows: number, truncated: boolean): string {
    return this.#isCsv ? '' : resultSuffix(rows, truncated);
  }
}
