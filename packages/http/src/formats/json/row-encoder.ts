import type { Batch, I64Vector, Precision, StrVector, Vector } from '@tdnode/common';
import {
  MAX_TIMESTAMP_BYTES,
  SqlType,
  TimestampFormatter,
  isNullString,
  sqlTypes,
} from '@tdnode/common';
import type { SqlResultColumn } from '@tdnode/coordinator';
import type { TimeOptions } from '../row-format.ts';
import { putHexField, putHexString, putVerbatim, type PutBytes } from './bytes-format.ts';
import { putCsvText } from './csv-format.ts';
import {
  MAX_NUMBER_BYTES,
  SHORT_INTEGERS,
  putAscii,
  putBigInteger,
  putDouble,
  putFloat,
  putInteger,
  putNull,
  putComputed,
  shortLengths,
  shortTexts,
} from './number-format.ts';
import { findRepeatedStrings, type RepeatedStrings } from './repeated-strings.ts';
import { MAX_ESCAPED_BYTES, putString } from './string-format.ts';

/** `json2`: BOOL is 0 or 1; `json3`: it is true or false, as in `csv`. `objects`: `json3` with named values. */
export type RowSyntax = 'json2' | 'json3' | 'objects' | 'csv';

const COMMA = 44;
const OPEN = 91;
const CLOSE = 93;
const OPEN_OBJECT = 123;
const CLOSE_OBJECT = 125;
const QUOTE = 34;
const RETURN = 13;
const NEWLINE = 10;
const TRUE = Buffer.from('true');
const FALSE = Buffer.from('false');
const NULL_TIMESTAMP = -(2n ** 63n);

/** How a column's values are written; chosen once per batch. */
const Form = {
  INTEGER: 0,
  FLOAT: 1,
  DOUBLE: 2,
  COMPUTED: 3,
  TIME: 4,
  WIDE: 5,
  WIDE_TIME: 6,
  STRING: 7,
  WORD: 8,
} as const;

const noNumbers = new Float64Array(0);
const NO_ROWS: Batch = { rows: 0, columns: [] };

/** The latest output buffer, and a view of it for 32-bit stores. */
const output: { bytes: Uint8Array; view: DataView } = {
  bytes: new Uint8Array(0),
  view: new DataView(new ArrayBuffer(0)),
};

function stringWriterOf(type: SqlType, isCsv: boolean): PutBytes {
  if (type === SqlType.VARBINARY) return isCsv ? putHexField : putHexString;
  if (isCsv) return putCsvText;
  return type === SqlType.JSON ? putVerbatim : putString;
}

/**
 * Encodes the batches of one result directly into the caller's buffer, with no string per value and
 * no object per row. JSON is `[v,v,…],[v,v,…]`. CSV (RFC 4180) writes NULL as an empty field and
 * the empty string as `""`.
 *
 * Rows are atomic: `encode` stops before the first row that might not fit.
 */
export class RowEncoder {
  readonly #columns: readonly SqlResultColumn[];
  readonly #times: readonly (TimestampFormatter | undefined)[];
  /** How each column's strings are written. */
  readonly #stringWriters: readonly PutBytes[];
  readonly #fixedRowBytes: number;
  readonly #forms: Uint8Array;
  /**
   * For each integer column except the first column, the end of its run of adjacent integer
   * columns; otherwise 0.
   */
  readonly #integersTo: Uint16Array;
  readonly #syntax: RowSyntax;
  readonly #isCsv: boolean;
  /** For `objects`: `"name":` of each column. Such rows are written value by value, not in runs. */
  readonly #keys: readonly Buffer[] | undefined;
  #numbers: Float64Array[] = [];
  #batch: Batch = NO_ROWS;
  #strings: StrVector[] = [];
  #repeated: RepeatedStrings | undefined;
  /**
   * Position of the previous row's repeated strings in the current buffer. `#textTo` is 0 if they
   * are not there.
   */
  #textFrom = 0;
  #textTo = 0;
  #row = 0;
  #anyRow = false;

  constructor(
    columns: readonly SqlResultColumn[],
    precision: Precision,
    { form, zone }: TimeOptions,
    syntax: RowSyntax = 'json2',
  ) {
    this.#columns = columns;
    this.#syntax = syntax;
    this.#isCsv = syntax === 'csv';
    this.#times = columns.map((column) =>
      column.type === SqlType.TIMESTAMP && form !== 'epoch'
        ? new TimestampFormatter(zone, column.precision ?? precision, form)
        : undefined,
    );
    this.#stringWriters = columns.map(({ type }) => stringWriterOf(type, this.#isCsv));
    this.#forms = new Uint8Array(columns.length);
    this.#integersTo = new Uint16Array(columns.length);
    const columnBytes = columns.map((column) =>
      column.type === SqlType.TIMESTAMP ? MAX_TIMESTAMP_BYTES + 3 : MAX_NUMBER_BYTES + 3,
    );
    this.#keys =
      syntax === 'objects'
        ? columns.map(({ name }) => Buffer.from(`${JSON.stringify(name)}:`))
        : undefined;
    const keyBytes = this.#keys?.map(({ length }) => length) ?? [];
    this.#fixedRowBytes = [...columnBytes, ...keyBytes].reduce((sum, bytes) => sum + bytes, 4);
  }

  /** Sets the batch for the following `encode` calls. */
  begin(batch: Batch, fromRow = 0): void {
    this.#batch = batch;
    this.#row = fromRow;
    this.#strings = [];
    this.#numbers = [];
    for (let c = 0; c < batch.columns.length; c++) {
      const vector = batch.columns[c]!;
      if (vector.kind === 'str') this.#strings.push(vector);
      this.#numbers.push(vector.kind === 'f64' ? vector.data : noNumbers);
      this.#forms[c] = this.#formOf(c, vector);
    }
    if (this.#keys !== undefined) return;
    for (let c = this.#forms.length - 1, end = 0; c > 0; c--) {
      if (this.#forms[c] !== Form.INTEGER) end = 0;
      else if (end === 0) end = c + 1;
      this.#integersTo[c] = end;
    }
    this.#repeated =
      this.#strings.length < 2 ? undefined : findRepeatedStrings(batch.columns, batch.rows);
  }

  /** Releases the last batch, and prepares for another result with the same columns. */
  reset(): void {
    this.begin(NO_ROWS);
    this.#anyRow = false;
  }

  /** Whether rows before index `rows` remain to be encoded. */
  hasMore(rows: number): boolean {
    return this.#row < rows;
  }

  /** Upper bound on the size of the next row; an empty buffer needs at least this capacity. */
  nextRowBytes(): number {
    return this.#bytesOf(this.#row, this.#row + 1);
  }

  /**
   * Writes rows before index `rows` at `p` while they are certain to fit. Returns the end position.
   */
  encode(out: Uint8Array, p: number, rows: number): number {
    if (output.bytes !== out) {
      output.bytes = out;
      output.view = new DataView(out.buffer, out.byteOffset, out.length);
    }
    this.#textTo = 0;
    for (;;) {
      const to = this.#lastFitting(out.length - p, rows);
      if (to === this.#row) return p;
      while (this.#row < to) {
        if (this.#anyRow && !this.#isCsv) out[p++] = COMMA;
        this.#anyRow = true;
        p = this.#putRow(out, p, this.#row++);
      }
    }
  }

  /**
   * Returns the end of a range of rows that is certain to fit. It bounds whole ranges, since
   * measuring each row would cost as much as writing it.
   */
  #lastFitting(freeBytes: number, rows: number): number {
    const from = this.#row;
    for (let count = rows - from; count > 0;) {
      const bytes = this.#bytesOf(from, from + count);
      if (bytes <= freeBytes) return from + count;
      count = Math.min(count - 1, Math.max(1, Math.floor((count * freeBytes) / bytes)));
    }
    return from;
  }

  /** Upper bound on the size of rows `[from, to)`. */
  #bytesOf(from: number, to: number): number {
    let bytes = this.#fixedRowBytes * (to - from);
    for (const { offsets } of this.#strings)
      bytes += (offsets[to]! - offsets[from]!) * MAX_ESCAPED_BYTES;
    return bytes;
  }

  #putRow(out: Uint8Array, p: number, row: number): number {
    const forms = this.#forms;
    const numbers = this.#numbers;
    const isCsv = this.#isCsv;
    const { view } = output;
    const integersTo = this.#integersTo;
    const textFrom = this.#repeated?.from;
    const keys = this.#keys;
    if (!isCsv) out[p++] = keys === undefined ? OPEN : OPEN_OBJECT;
    for (let c = 0; c < forms.length; c++) {
      const end = integersTo[c]!;
      if (end > c) {
        for (; c < end; c++) {
          const value = numbers[c]![row]!;
          const short = value >>> 0;
          if (short === value && short < SHORT_INTEGERS) {
            view.setUint32(p, shortTexts[short]!, true);
            p += shortLengths[short]!;
          } else p = this.#putLong(out, p, value);
        }
        c--;
        continue;
      }
      const form = forms[c]!;
      if (c > 0) out[p++] = COMMA;
      if (keys !== undefined) p += keys[c]!.copy(out, p);
      if (c === textFrom) {
        p = this.#putStringRun(out, p, row);
        c = this.#repeated!.to - 1;
        continue;
      }
      if (form > Form.TIME) {
        p = this.#putOther(out, p, c, row);
        continue;
      }
      const value = numbers[c]![row]!;
      if (value !== value) p = isCsv ? p : putNull(out, p);
      else if (form === Form.INTEGER) p = putInteger(out, p, value);
      else if (isCsv && value - value !== 0) p = putAscii(out, p, String(value));
      else if (form === Form.FLOAT) p = putFloat(out, p, value);
      else if (form === Form.DOUBLE) p = putDouble(out, p, value);
      else if (form === Form.COMPUTED) p = putComputed(out, p, value);
      else if (isCsv) p = this.#times[c]!.write(out, p, value);
      else {
        out[p] = QUOTE;
        p = this.#times[c]!.write(out, p + 1, value);
        out[p++] = QUOTE;
      }
    }
    if (isCsv) {
      out[p++] = RETURN;
      out[p++] = NEWLINE;
    } else out[p++] = keys === undefined ? CLOSE : CLOSE_OBJECT;
    return p;
  }

  /** Writes a comma and then NULL or an integer that is not in the lookup table. */
  #putLong(out: Uint8Array, p: number, value: number): number {
    out[p++] = COMMA;
    if (value === value) return putInteger(out, p, value);
    return this.#putNull(out, p);
  }

  /** Writes the run of string columns, copying the previous row's bytes if they repeat. */
  #putStringRun(out: Uint8Array, p: number, row: number): number {
    const { from, to, isRepeated } = this.#repeated!;
    const start = p;
    if (isRepeated[row] === 1 && this.#textTo > 0) {
      out.copyWithin(p, this.#textFrom, this.#textTo);
      p += this.#textTo - this.#textFrom;
    } else {
      for (let c = from; c < to; c++) {
        if (c > from) out[p++] = COMMA;
        p = this.#putOther(out, p, c, row);
      }
    }
    this.#textFrom = start;
    this.#textTo = p;
    return p;
  }

  /** Writes a string, a 64-bit value, or BOOL as `true` or `false`. */
  #putOther(out: Uint8Array, p: number, c: number, row: number): number {
    const vector = this.#batch.columns[c]!;
    if (vector.kind === 'f64') return this.#putWord(out, p, vector.data[row]!);
    if (vector.kind === 'str') {
      if (isNullString(vector, row)) return this.#putNull(out, p);
      const put = this.#stringWriters[c]!;
      return put(out, p, vector.bytes, vector.offsets[row]!, vector.offsets[row + 1]!);
    }
    const value = (vector as I64Vector).data[row]!;
    if ((vector as I64Vector).unsigned) {
      if (value === -1n) return this.#putNull(out, p);
      return putBigInteger(out, p, BigInt.asUintN(64, value));
    }
    if (value === NULL_TIMESTAMP) return this.#putNull(out, p);
    if (this.#forms[c] === Form.WIDE) return putBigInteger(out, p, value);
    if (this.#isCsv) return this.#times[c]!.writeWide(out, p, value);
    out[p] = QUOTE;
    p = this.#times[c]!.writeWide(out, p + 1, value);
    out[p] = QUOTE;
    return p + 1;
  }

  #putNull(out: Uint8Array, p: number): number {
    return this.#isCsv ? p : putNull(out, p);
  }

  #putWord(out: Uint8Array, p: number, value: number): number {
    if (Number.isNaN(value)) return this.#putNull(out, p);
    const word = value === 0 ? FALSE : TRUE;
    out.set(word, p);
    return p + word.length;
  }

  #formOf(c: number, vector: Vector): number {
    const type = this.#columns[c]!.type;
    const isTime = this.#times[c] !== undefined;
    if (vector.kind === 'str') return Form.STRING;
    if (vector.kind === 'i64') return isTime ? Form.WIDE_TIME : Form.WIDE;
    switch (sqlTypes[type].family) {
      case 'timestamp':
        return isTime ? Form.TIME : Form.INTEGER;
      case 'bool':
        return this.#syntax === 'json2' ? Form.INTEGER : Form.WORD;
      case 'signed':
      case 'unsigned':
        return Form.INTEGER;
      case 'float':
        if (type === SqlType.FLOAT) return Form.FLOAT;
        return this.#columns[c]!.isComputed === true ? Form.COMPUTED : Form.DOUBLE;
      case 'string':
      case 'bytes':
      case 'json':
        return Form.DOUBLE; // the vector holds numbers, whatever the column declares
    }
  }
}
