import type { Batch, Precision } from '@tdnode/common';
import { csvHeader } from '../formats/json/csv-format.ts';
import { JSON_TYPE, resultPrefix, resultPrefix3, resultSuffix } from '../formats/json/envelope.ts';
import { RowEncoder, type RowSyntax } from '../formats/json/row-encoder.ts';
import { requireUtf8 } from '../formats/require-utf8.ts';
import type { RowFormat, RowsResult, TimeOptions } from '../formats/row-format.ts';

/** Formats that are free for reuse, by their columns: the runs of a cached plan share that array. */
const lastUsed = new WeakMap<RowsResult['columns'], TextRows | undefined>();

/** The text row formats: JSON as in TDengine 2.1.2 or 3, and CSV. */
export class TextRows implements RowFormat {
  readonly contentType: string;
  readonly prefix: string;
  readonly #encoder: RowEncoder;
  readonly #syntax: RowSyntax;
  readonly #times: TimeOptions;
  readonly #precision: Precision;
  readonly #columns: RowsResult['columns'];

  /** A format for one result. After its `suffix`, it may be reused for another. */
  static of(result: RowsResult, times: TimeOptions, syntax: RowSyntax): TextRows {
    const last = lastUsed.get(result.columns);
    if (
      last !== undefined &&
      last.#syntax === syntax &&
      last.#precision === result.precision &&
      last.#times.form === times.form &&
      last.#times.zone === times.zone
    ) {
      lastUsed.set(result.columns, undefined);
      return last;
    }
    return new TextRows(result, times, syntax);
  }

  private constructor({ columns, precision }: RowsResult, times: TimeOptions, syntax: RowSyntax) {
    this.#encoder = new RowEncoder(columns, precision, times, syntax);
    this.#syntax = syntax;
    this.#times = times;
    this.#precision = precision;
    this.#columns = columns;
    this.contentType = syntax === 'csv' ? 'text/csv;charset=utf-8' : JSON_TYPE;
    if (syntax === 'csv') this.prefix = csvHeader(columns.map(({ name }) => name));
    else this.prefix = syntax === 'json2' ? resultPrefix(columns) : resultPrefix3(columns);
  }

  begin(batch: Batch): void {
    if (this.#syntax === 'csv') requireUtf8(this.#columns, batch);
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

  suffix(rows: number, truncated: boolean, warning?: string): string {
    this.#encoder.reset();
    lastUsed.set(this.#columns, this);
    return this.#syntax === 'csv' ? '' : resultSuffix(rows, truncated, warning);
  }
}
