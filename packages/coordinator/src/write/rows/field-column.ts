/**
 * One field (a named value of a point, stored as a column) while a request is parsed: one value per
 * row, in arrays that grow, with NULL where a row lacks the field. Numbers are doubles, and
 * integers beyond ±2⁵³ are also kept exactly.
 */
import { SqlType, lengthAs, widensExactly, grown, type Column } from '@tdnode/common';
import { kindOf, newColumnTypes, type FieldKind } from './field-kind.ts';
import type { WriteMemory } from './write-memory.ts';

/** A name and its equals sign, packed into little-endian 32-bit words. */
export interface SentName {
  readonly length: number;
  readonly words: Int32Array;
  /** Which bits of the last word count. */
  readonly lastMask: number;
}

/** The memory charged per cell: 8 bytes here and 8 in the submit payload. */
const CELL_BYTES = 16;

/** The values of one field. It is reused for the next request after `truncate(0)`. */
export class FieldColumn {
  readonly name: string;
  readonly nameBytes: Uint8Array;
  /** `name=` as line protocol spells it, to recognize the field quickly; undefined if that needs backslashes. */
  readonly sent: SentName | undefined;
  readonly kind: FieldKind;
  /** The column that it goes into; undefined while there is none. */
  readonly column: Column | undefined;
  /** Values of the rows up to `filled`; NaN is NULL. Unused by strings. */
  numbers = new Float64Array(0);
  /** Integers that a double would round, by row. */
  readonly exact = new Map<number, bigint>();
  /**
   * For strings: row i is `text[offsets[i], offsets[i + 1])`, or NULL if bit i of `nulls` is set.
   */
  offsets = new Uint32Array(1);
  nulls = new Uint8Array(0);
  text = new Uint8Array(0);
  /** An upper bound of the byte length of the request's strings. */
  maxTextBytes = 0;
  /** The number of rows that have a value or NULL; 0 if the request does not have this field. */
  filled = 0;
  /** Whether a NULL was sent, which needs a column as much as a value does. */
  hasSentNull = false;
  /** The type that the request's values name, as in `3i32`. */
  #declared: SqlType | undefined;
  readonly #memory: WriteMemory;

  constructor(name: string, kind: FieldKind, column: Column | undefined, memory: WriteMemory) {
    this.name = name;
    this.nameBytes = Buffer.from(name);
    this.sent = /[,= \\\n]/u.test(name) ? undefined : sentName(this.nameBytes);
    this.kind = column === undefined ? kind : kindOf(column);
    this.column = column;
    this.#memory = memory;
  }

  /** The type of its column, or of the one that will be created. */
  get type(): SqlType {
    return this.column?.type ?? this.#declared ?? newColumnTypes[this.kind];
  }

  /** Notes the type that a value of the field's kind names. A new column gets the widest. */
  declare(type: SqlType): void {
    if (this.#declared === undefined || widensExactly(this.#declared, type)) this.#declared = type;
  }

  /**
   * Whether a protocol whose values carry a type may store a value of this kind here. A TIMESTAMP
   * column accepts any numeric kind.
   */
  accepts(kind: FieldKind): boolean {
    if (kind === this.kind) return true;
    if (this.column === undefined) return false;
    // The column may have been widened under its writers. `checkNumbers` refuses what does not fit.
    if (kind === 'integer' && this.kind === 'float') return true;
    if (kind === 'unsigned' && (this.kind === 'integer' || this.kind === 'float')) return true;
    return this.type === SqlType.TIMESTAMP && kind !== 'string' && kind !== 'boolean';
  }

  /** Sets a number, or 1 or 0 for a boolean. */
  setNumber(row: number, value: number): void {
    if (row !== this.filled || row >= this.numbers.length) this.#prepareRow(row);
    this.numbers[row] = value;
    this.filled = row + 1;
  }

  /** Sets the numbers of the rows from `row` on. */
  setNumbers(row: number, values: Float64Array): void {
    const end = row + values.length;
    if (end > this.numbers.length) this.#grow(Math.max(end, row * 2));
    this.#fillNulls(row);
    this.numbers.set(values, row);
    this.filled = end;
  }

  /** Sets an integer that a double may not represent exactly. */
  setExact(row: number, value: bigint): void {
    const number = Number(value);
    this.setNumber(row, number);
    if (!Number.isSafeInteger(number)) this.exact.set(row, value);
  }

  /** Sets a string from the bytes `[from, to)`. */
  setText(row: number, bytes: Uint8Array, from: number, to: number): void {
    if (row !== this.filled || row + 1 >= this.offsets.length) this.#prepareRow(row);
    const start = this.offsets[row]!;
    const length = to - from;
    const end = start + length;
    if (end > this.text.length) this.#growText(end * 2 + 256);
    const { text } = this;
    if (length > SHORT) text.set(bytes.subarray(from, to), start);
    else for (let i = 0; i < length; i++) text[start + i] = bytes[from + i]!;
    if (length > this.maxTextBytes) this.maxTextBytes = length;
    this.offsets[row + 1] = end;
    this.nulls[row >> 3]! &= ~(1 << (row & 7));
    this.filled = row + 1;
  }

  /** Sets a NULL that the sender wrote explicitly, such as a Prometheus staleness marker. */
  setNull(row: number): void {
    this.#prepareRow(row);
    this.filled = row;
    this.#fillNulls(row + 1);
    this.hasSentNull = true;
  }

  /** Removes the rows from `row` on. */
  truncate(row: number): void {
    if (row === 0) {
      this.maxTextBytes = 0;
      this.hasSentNull = false;
      this.#declared = undefined;
    }
    if (this.exact.size > 0) for (let at = row; at < this.filled; at++) this.exact.delete(at);
    if (this.filled > row) this.filled = row;
  }

  /** Pads with NULLs up to `rows`, if the request has the field at all. */
  complete(rows: number): void {
    if (this.filled === 0 || this.filled >= rows) return;
    if (rows > this.#capacity) this.#grow(rows);
    this.#fillNulls(rows);
  }

  /** Whether the row lacks a value. */
  isNull(row: number): boolean {
    if (row >= this.filled) return true;
    if (this.kind === 'string') return ((this.nulls[row >> 3]! >> (row & 7)) & 1) === 1;
    return this.numbers[row] !== this.numbers[row];
  }

  /** The length of a row's string as its column counts it: characters for NCHAR, else bytes. */
  lengthOf(row: number): number {
    return lengthAs(this.type, this.text, this.offsets[row], this.offsets[row + 1]);
  }

  get #capacity(): number {
    return this.kind === 'string' ? this.offsets.length - 1 : this.numbers.length;
  }

  /**
   * Prepares for a value that is not in the next row, or needs more capacity. If a row has a field
   * twice, the last value wins.
   */
  #prepareRow(row: number): void {
    if (row >= this.#capacity) this.#grow(Math.max(16, row * 2));
    this.#fillNulls(row);
    if (this.exact.size > 0) this.exact.delete(row);
  }

  #fillNulls(end: number): void {
    if (this.filled >= end) return;
    if (this.kind === 'string')
      for (let row = this.filled; row < end; row++) {
        this.offsets[row + 1] = this.offsets[row]!;
        this.nulls[row >> 3]! |= 1 << (row & 7);
      }
    else this.numbers.fill(NaN, this.filled, end);
    this.filled = end;
  }

  #grow(rows: number): void {
    this.#memory.take((rows - this.#capacity) * CELL_BYTES);
    if (this.kind === 'string') {
      this.offsets = grown(this.offsets, new Uint32Array(rows + 1));
      this.nulls = grown(this.nulls, new Uint8Array((rows + 7) >> 3));
    } else this.numbers = grown(this.numbers, new Float64Array(rows));
  }

  #growText(bytes: number): void {
    this.#memory.take(bytes - this.text.length);
    this.text = grown(this.text, new Uint8Array(bytes));
  }
}

function sentName(name: Uint8Array): SentName {
  const length = name.length + 1;
  const bytes = new Uint8Array((length + 3) & ~3);
  bytes.set(name);
  bytes[name.length] = 61;
  const view = new DataView(bytes.buffer);
  const words = Int32Array.from({ length: bytes.length / 4 }, (_, i) => view.getInt32(i * 4, true));
  return { length, words, lastMask: (-1 >>> (8 * (bytes.length - length))) | 0 };
}

/** Up to this many bytes, a loop copies faster than a call. */
const SHORT = 48;
