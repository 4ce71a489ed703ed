/**
 * Reads the numbers of a row straight into their columns' arrays. Most of an INSERT's time is spent
 * here. V8 checks type, bounds and detachment at every load, so the text is loaded four bytes at a
 * time.
 */
import { POWERS_OF_TEN, SqlType, isExtreme, readDecimal } from '@tdnode/common';
import type { ColumnBuffer } from './column-buffer.ts';
import { isBlank } from './token.ts';

const PLUS = 43;
const MINUS = 45;
const POINT = 46;
const LETTER_E = 101;

/** A number of up to this many bytes is within the range of every floating-point type. */
const MAX_LONG = 32;

/** Reads runs of plain numbers from one text. */
export class NumberReader {
  /** The index of the row's next value. */
  index = 0;
  /** As in `StatementContext`. */
  takesExtremes = false;
  #sql: Uint8Array | undefined;
  #view: DataView = new DataView(new ArrayBuffer(0));
  /** The last position from which four bytes can be loaded. */
  #limit = -1;

  /** Sets the text that positions refer to. */
  use(sql: Uint8Array): void {
    if (sql === this.#sql) return;
    this.#sql = sql;
    this.#view = new DataView(sql.buffer, sql.byteOffset, sql.length);
    this.#limit = sql.length - 4;
  }

  /**
   * Reads values of the form `-123.456`, each with its comma or parenthesis, until the row ends, or
   * a value has another form, does not fit or ends the text. Returns the position of the value at
   * `index`. Mantissas below 2⁵³ and powers of ten are exact, so one division rounds correctly.
   */
  // oxlint-disable-next-line max-lines-per-function -- one loop, with its constants
  read(columns: readonly ColumnBuffer[], row: number, start: number): number {
    // These are local because the bundler turns a module's constants into variables, which cost a
    // load and a check at each use.
    const INT: typeof SqlType.INT = 4;
    const FLOAT: typeof SqlType.FLOAT = 6;
    const DOUBLE: typeof SqlType.DOUBLE = 7;
    const CLOSE = 41;
    const COMMA = 44;
    const DECIMAL_POINT: typeof POINT = 46;
    const ZERO = 48;
    /** XOR with this turns four ASCII digits into their values, and any other byte into more than 9. */
    const ZEROS = 0x30303030;
    const MAX_EXACT = 2 ** 53;
    /** The last power of ten that is an exact double. */
    const MAX_PLACES = 22;
    const powers = POWERS_OF_TEN;
    const view = this.#view;
    const limit = this.#limit | 0;
    const last = columns.length - 1;
    let next = start | 0;
    let index = this.index | 0;
    for (; index <= last; index++) {
      const mark = index === last ? CLOSE : COMMA;
      let pos = next;
      let first = pos; // of the digits before the point, then of those after it
      let hasPoint = false;
      let isNegative = false;
      let mantissa = 0;
      let byte = 0;
      while (pos <= limit) {
        const word = view.getInt32(pos, true) ^ ZEROS;
        const a = word & 255;
        const b = (word >>> 8) & 255;
        const c = (word >>> 16) & 255;
        const d = word >>> 24;
        if (a > 9) {
          byte = a ^ ZERO;
        } else if (b > 9) {
          mantissa = mantissa * 10 + a;
          pos = (pos + 1) | 0;
          byte = b ^ ZERO;
        } else if (c > 9) {
          mantissa = mantissa * 100 + ((a * 10 + b) | 0);
          pos = (pos + 2) | 0;
          byte = c ^ ZERO;
        } else if (d > 9) {
          mantissa = mantissa * 1000 + ((a * 100 + b * 10 + c) | 0);
          pos = (pos + 3) | 0;
          byte = d ^ ZERO;
        } else {
          mantissa = mantissa * 10_000 + ((a * 1000 + b * 100 + c * 10 + d) | 0);
          pos = (pos + 4) | 0;
          continue;
        }
        if (byte === mark || hasPoint) break;
        if (pos > first) {
          if (byte !== DECIMAL_POINT) break;
          hasPoint = true;
        } else if (isNegative) break;
        else if (byte === MINUS) isNegative = true;
        else if (!isBlank(byte)) break;
        first = pos = (pos + 1) | 0;
        byte = 0;
      }
      const places = hasPoint ? (pos - first) | 0 : 0;
      if (pos === first || places > MAX_PLACES || mantissa >= MAX_EXACT) break;
      while (byte !== mark && isBlank(byte) && pos < limit) byte = view.getUint8(++pos);
      if (byte !== mark) break;
      const value = isNegative ? -mantissa : mantissa;
      const column = columns[index]!;
      const { type } = column;
      if (type === FLOAT) column.f32[row] = value / powers[places]!;
      else if (type === DOUBLE) column.f64[row] = value / powers[places]!;
      else if (places > 0) break;
      else if (type === INT && mantissa <= 2_147_483_647) column.i32[row] = value;
      else if (!storeInteger(column, row, value) && !this.#storeExtreme(column, row, value)) break;
      next = (pos + 1) | 0;
    }
    this.index = index;
    return next;
  }

  /** A saturated sensor sends the extreme in every row, so it must not need the general path. */
  #storeExtreme(column: ColumnBuffer, row: number, value: number): boolean {
    if (!this.takesExtremes || !isExtreme(column.type, value)) return false;
    column.setExtreme(row);
    return true;
  }
}

/**
 * Stores an integer in a column of a type other than INT, FLOAT and DOUBLE, if it fits and is not
 * the type's extreme.
 */
function storeInteger(column: ColumnBuffer, row: number, value: number): boolean {
  switch (column.type) {
    case SqlType.TIMESTAMP:
    case SqlType.BIGINT:
      if (column.isBig || column.isNanoseconds) return false;
      column.f64[row] = value + 0;
      return true;
    case SqlType.BOOL:
      column.u8[row] = value === 0 ? 0 : 1;
      return true;
    case SqlType.TINYINT:
      column.i8[row] = value;
      return value <= 127 && value >= -127;
    case SqlType.SMALLINT:
      column.i16[row] = value;
      return value <= 32_767 && value >= -32_767;
    case SqlType.UTINYINT:
      column.u8[row] = value;
      return value >= 0 && value <= 254;
    case SqlType.USMALLINT:
      column.u16[row] = value;
      return value >= 0 && value <= 65_534;
    case SqlType.UINT:
      column.u32[row] = value;
      return value >= 0 && value <= 4_294_967_294;
    case SqlType.UBIGINT:
      if (column.isBig || value < 0) return false;
      column.f64[row] = value + 0;
      return true;
    case SqlType.FLOAT:
    case SqlType.DOUBLE:
    case SqlType.INT:
    case SqlType.BINARY:
    case SqlType.NCHAR:
    case SqlType.VARBINARY:
    case SqlType.JSON:
      return false;
  }
}

/**
 * Reads a number with more digits or an exponent into a FLOAT or DOUBLE column; returns the
 * position after it, or -1.
 */
export function readLongNumber(
  column: ColumnBuffer,
  row: number,
  sql: Uint8Array,
  start: number,
): number {
  const into =
    column.type === SqlType.DOUBLE
      ? column.f64
      : column.type === SqlType.FLOAT
        ? column.f32
        : undefined;
  if (into === undefined) return -1;
  const isNegative = sql[start] === MINUS;
  const first = isNegative ? start + 1 : start;
  let pos = first;
  while ((sql[pos]! - 48) >>> 0 < 10) pos++;
  if (pos === first) return -1;
  if (sql[pos] === POINT) {
    const point = pos++;
    while ((sql[pos]! - 48) >>> 0 < 10) pos++;
    if (pos === point + 1) return -1;
  }
  if (pos - first > MAX_LONG) return -1;
  let end = pos;
  let exponent = 0;
  if ((sql[pos]! | 32) === LETTER_E) {
    const sign = sql[pos + 1];
    const power = sign === MINUS || sign === PLUS ? pos + 2 : pos + 1;
    end = power;
    for (; (sql[end]! - 48) >>> 0 < 10 && end < power + 3; end++)
      exponent = exponent * 10 + sql[end]! - 48;
    if (end === power) return -1;
    if (sign === MINUS) exponent = -exponent;
  }
  const value = readDecimal(sql, first, pos, exponent, end);
  into[row] = isNegative ? -value : value;
  return Number.isFinite(into[row]) ? end : -1;
}
