import {
  ErrorCode3,
  cutText,
  SqlType,
  syntaxError,
  type Precision,
  type TaosError,
} from '@tdnode/common';
import {
  BACKSLASH,
  CLOSE,
  COMMA,
  DOUBLE_QUOTE,
  LETTER_F,
  LETTER_N,
  LETTER_T,
  LOWER_CASE,
  OPEN,
  QUOTE,
} from '../lexer/ascii.ts';
import type { ColumnBuffer } from './column-buffer.ts';
import { readDuration } from './duration-reader.ts';
import { readNanoseconds } from './nanosecond-reader.ts';
import { NumberReader, readLongNumber } from './number-reader.ts';
import type { RowGroup } from './row-group.ts';
import { skipComments, skipSeparators } from './skip.ts';
import { TokenKind, TokenReader, skipBlanks } from './token.ts';
import {
  addOffsets,
  convert,
  takesDuration,
  withCut,
  withoutExtreme,
  type Converted,
  type ValueContext,
} from './value.ts';

/** The part of the value context that is constant throughout a statement. */
export interface StatementContext extends Omit<ValueContext, 'precision'> {
  /** Whether values such as -128 in a TINYINT are stored; see `withoutExtreme`. Default: no. */
  readonly takesExtremes?: boolean;
}

/**
 * Reads `(…) (…), (…)` into a row group. Plain numbers, words and strings are stored straight into
 * the column's array, without an object or string per value; any other value is tokenized and
 * converted. Owned by one parser.
 *
 * Invariant: the statement's last byte is not a digit, letter, comma or quote, so that every scan
 * stops before the end of the array.
 */
export class RowReader {
  readonly token = new TokenReader();
  readonly #numbers = new NumberReader();
  #statement: StatementContext | undefined;
  #context: ValueContext | undefined;

  /**
   * Sets the value context: the statement's context, which is one object per statement, and the
   * timestamp precision.
   */
  begin(statement: StatementContext, precision: Precision): void {
    if (this.#statement === statement && this.#context!.precision === precision) return;
    this.#statement = statement;
    this.#numbers.takesExtremes = statement.takesExtremes === true;
    this.#context = { zone: statement.zone, precision, nowMs: statement.nowMs };
  }

  /** Appends all rows at `start` to the group. Returns the position after the last one. */
  readRows(group: RowGroup, sql: Uint8Array, start: number, end: number): number {
    this.#numbers.use(sql);
    let at = start < end && sql[start] === OPEN ? start : skipComments(sql, start, end);
    if (at >= end || sql[at] !== OPEN) throw syntaxError('no row follows VALUES', start);
    for (;;) {
      if (group.rows === group.capacity) group.grow(group.capacity * 2);
      const pos = this.#readRow(group, sql, at + 1, end);
      group.rows++;
      at = skipSeparators(sql, pos, end);
      if (at >= end || sql[at] !== OPEN) return pos;
    }
  }

  /**
   * Reads a row, starting after its opening parenthesis. Returns the position after the closing
   * one.
   */
  #readRow(group: RowGroup, sql: Uint8Array, start: number, end: number): number {
    const { targets, unbound, rows } = group;
    const numbers = this.#numbers;
    numbers.index = 0;
    let pos = numbers.read(targets, rows, start);
    while (numbers.index < targets.length) {
      pos = this.#readValue(group, numbers.index++, sql, pos, end);
      if (numbers.index < targets.length) pos = numbers.read(targets, rows, pos);
    }
    for (let i = 0; i < unbound.length; i++) unbound[i]!.omit(rows);
    return pos;
  }

  /**
   * Reads a value that is not a plain number, and its delimiter. Returns the position after that.
   */
  #readValue(group: RowGroup, index: number, sql: Uint8Array, start: number, end: number): number {
    const { targets, rows } = group;
    const column = targets[index]!;
    const pos = skipBlanks(sql, start, end - 1);
    const isText =
      column.type === SqlType.BINARY ||
      column.type === SqlType.NCHAR ||
      column.type === SqlType.VARBINARY;
    let next = isText
      ? readPlainText(column, rows, sql, pos, end)
      : readLongNumber(column, rows, sql, pos);
    if (next < 0) next = readWord(column, rows, sql, pos);
    if (next > 0) next = skipBlanks(sql, next, end);
    const mark = index === targets.length - 1 ? CLOSE : COMMA;
    if (next > 0 && next < end && sql[next] === mark) return next + 1;
    return this.#readAny(group, index, sql, pos, end);
  }

  /**
   * The general path: reads a value of any form, and its delimiter. Returns the position after
   * that.
   */
  #readAny(group: RowGroup, index: number, sql: Uint8Array, start: number, end: number): number {
    const column = group.targets[index]!;
    const first = skipBlanks(sql, start, end);
    if (column.isNanoseconds) {
      const next = readNanoseconds(column, group.rows, sql, first);
      if (next > 0 && (sql[next] === COMMA || sql[next] === CLOSE))
        return this.#readEnd(group, index, sql, next, end);
    }
    const context = this.#context!;
    const { token } = this;
    let pos = token.read(sql, first, end);
    const { kind } = token;
    let converted = convert(token, column.column, context);
    if (!this.#numbers.takesExtremes) converted = withoutExtreme(converted, column.type);
    if (
      converted.reason === undefined &&
      converted.value !== null &&
      column.type === SqlType.TIMESTAMP &&
      takesDuration(kind, token.dialect)
    ) {
      const moved = readDuration(sql, pos, end, token.dialect, kind === TokenKind.CURRENT_DATE);
      if (moved !== undefined) {
        const sum = addOffsets(
          converted.value,
          moved,
          { sql, end, dialect: token.dialect },
          context,
        );
        pos = sum.next;
        converted = withCut(sum.converted, converted.cutNanoseconds);
      }
    }
    this.#store(group, column, converted, start);
    return this.#readEnd(group, index, sql, skipBlanks(sql, pos, end), end);
  }

  #store(group: RowGroup, column: ColumnBuffer, converted: Converted, pos: number): void {
    if (converted.reason !== undefined)
      throw this.#error(group, column, converted.reason, pos).withCode3(converted.code3);
    if (converted.value === null && column.isTime)
      throw this.#error(group, column, 'a row without a time', pos);
    column.set(group.rows, converted.value);
    if (column.isTime && converted.cutNanoseconds !== undefined)
      group.noteCut(converted.cutNanoseconds);
  }

  /**
   * Reads a value's delimiter: a comma or, after the last value, an optional comma and the closing
   * parenthesis.
   */
  #readEnd(group: RowGroup, index: number, sql: Uint8Array, at: number, end: number): number {
    const column = group.targets[index]!;
    const byte = at < end ? sql[at]! : 0;
    if (index < group.targets.length - 1) {
      if (byte === COMMA) return at + 1;
      if (byte !== CLOSE) throw this.#error(group, column, 'expected a comma', at);
      const missing = `no value for '${group.targets[index + 1]!.column.name}'`;
      throw this.#error(group, column, missing, at).withCode3(ErrorCode3.PAR_INVALID_COLUMNS_NUM);
    }
    const close = byte === COMMA ? skipBlanks(sql, at + 1, end) : at;
    if (close < end && sql[close] === CLOSE) return close + 1;
    throw this.#error(
      group,
      column,
      'expected a closing parenthesis: more values than columns?',
      at,
    ).withCode3(byte === COMMA ? ErrorCode3.PAR_INVALID_COLUMNS_NUM : undefined);
  }

  #error(group: RowGroup, column: ColumnBuffer, reason: string, pos: number): TaosError {
    const { token } = this;
    const value = cutText(token.text(), 41, 0);
    const row = group.rows - group.rowFrom[group.segments - 1]! + 1;
    return syntaxError(
      `${reason}: value '${value}', column '${column.column.name}', row ${row}`,
      pos,
    );
  }
}

/**
 * Reads `NULL`, `true` or `false`, in any case, if the column accepts it. Returns the position
 * after it, or -1.
 */
function readWord(column: ColumnBuffer, row: number, sql: Uint8Array, pos: number): number {
  const first = sql[pos]! | LOWER_CASE;
  if (first === LETTER_N) {
    if (column.isTime || !isRest(sql, pos, NULL_WORD)) return -1;
    column.setNull(row);
    return pos + 4;
  }
  if (column.type !== SqlType.BOOL || (first !== LETTER_T && first !== LETTER_F)) return -1;
  const isTrue = first === LETTER_T;
  const word = isTrue ? TRUE_WORD : FALSE_WORD;
  if (!isRest(sql, pos, word)) return -1;
  column.u8[row] = isTrue ? 1 : 0;
  return pos + word.length;
}

const NULL_WORD = Buffer.from('null');
const TRUE_WORD = Buffer.from('true');
const FALSE_WORD = Buffer.from('false');

/** Whether the bytes at `pos` match `word` from its second letter on, ignoring case. */
function isRest(sql: Uint8Array, pos: number, word: Uint8Array): boolean {
  for (let i = 1; i < word.length; i++) if ((sql[pos + i]! | LOWER_CASE) !== word[i]) return false;
  return true;
}

/**
 * The fast path for a quoted string that fits the column, has no escapes and, for NCHAR, is ASCII.
 * Returns the position after it, or -1.
 */
function readPlainText(
  column: ColumnBuffer,
  row: number,
  sql: Uint8Array,
  start: number,
  end: number,
): number {
  const quote = sql[start]!;
  if (quote !== QUOTE && quote !== DOUBLE_QUOTE) return -1;
  const limit = Math.min(end, start + column.limit + 2);
  const most = column.type === SqlType.NCHAR ? 127 : 255;
  for (let pos = start + 1; pos < limit; pos++) {
    const byte = sql[pos]!;
    if (byte === quote) {
      if (pos + 1 < end && sql[pos + 1] === quote) return -1;
      column.setText(row, sql, start + 1, pos);
      return pos + 1;
    }
    if (byte === BACKSLASH || byte > most) return -1;
  }
  return -1;
}
