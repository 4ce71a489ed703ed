/**
 * A query result in memory. Each column is a typed array that grows by doubling, so a million rows
 * stay compact and fast to draw. Integers that a double cannot represent are also kept as strings.
 */
import type { TimeZone } from '@tdnode/common';
import { timeText } from './time-text.ts';

/** How a column's values are stored. */
export type ColumnKind = 'number' | 'time' | 'text';

/** TDengine's type code for BOOL, whose values are 0 and 1. */
export const BOOL = 1;
/** TDengine's type code for TIMESTAMP. */
const TIMESTAMP = 9;
/** The type whose values are shown and exported as JSON text. */
export const JSON_TYPE = 15;
/** The type whose values are shown and exported as `\x7F82`. */
export const VARBINARY = 16;
const TEXTS: ReadonlySet<number> = new Set([8, 10, JSON_TYPE, VARBINARY]);
const MS_DIGITS = 3;

/** The values of one result column. */
export class Column {
  readonly name: string;
  readonly kind: ColumnKind;
  /** TDengine's type code. */
  readonly type: number;
  /** Numbers, or Unix time in ms; NaN is NULL. */
  numbers = new Float64Array(0);
  /** Nanoseconds within the millisecond, for timestamps that have them. */
  nanos = new Int32Array(0);
  readonly texts: (string | null)[] = [];
  /** Exact digits of integers beyond ±2⁵³, by row. */
  readonly exact = new Map<number, string>();
  /** Fractional digits with which timestamps are printed. */
  digits = MS_DIGITS;
  /** The zone in which the statement ran, and in which times are printed. */
  readonly zone: TimeZone;
  /**
   * Whether the server and the browser have different rules for the zone at any of its times. They
   * are then printed with their offset.
   */
  hasForeignOffset = false;

  constructor(name: string, type: number, zone: TimeZone) {
    this.zone = zone;
    this.name = name;
    this.type = type;
    this.kind = type === TIMESTAMP ? 'time' : TEXTS.has(type) ? 'text' : 'number';
  }

  /** Ensures capacity for this many rows. */
  reserve(rows: number): void {
    if (this.kind === 'text' || rows <= this.numbers.length) return;
    const size = Math.max(1024, rows, this.numbers.length * 2);
    const numbers = new Float64Array(size);
    numbers.set(this.numbers);
    this.numbers = numbers;
    if (this.digits <= MS_DIGITS) return;
    const nanos = new Int32Array(size);
    nanos.set(this.nanos);
    this.nanos = nanos;
  }

  /** A copy without the rows before `start`. */
  from(start: number): Column {
    const copy = new Column(this.name, this.type, this.zone);
    copy.numbers = this.numbers.slice(start);
    copy.nanos = this.nanos.slice(start);
    for (const text of this.texts.slice(start)) copy.texts.push(text);
    for (const [row, digits] of this.exact) if (row >= start) copy.exact.set(row - start, digits);
    copy.digits = this.digits;
    copy.hasForeignOffset = this.hasForeignOffset;
    return copy;
  }

  /** The same values, shared and not copied, printed in another zone. */
  inZone(zone: TimeZone): Column {
    return Object.assign(new Column(this.name, this.type, zone), this, { zone });
  }

  /** Approximate memory used by `rows` rows, excluding string contents. */
  bytesOf(rows: number): number {
    const WORD = 8;
    const PER_EXACT = 80;
    return rows * WORD * (this.digits > MS_DIGITS ? 1.5 : 1) + this.exact.size * PER_EXACT;
  }

  isNull(row: number): boolean {
    return this.kind === 'text' ? this.texts[row] === null : Number.isNaN(this.numbers[row]!);
  }

  /** A value as text; '' for NULL. `withOffset` applies to times. */
  textAt(row: number, withOffset = false): string {
    if (this.kind === 'text') return this.texts[row] ?? '';
    const value = this.numbers[row]!;
    if (Number.isNaN(value)) return '';
    if (this.kind === 'time')
      return timeText(value, this.zone, {
        digits: this.digits,
        nanos: this.nanos[row] ?? 0,
        withOffset: withOffset || this.hasForeignOffset,
      });
    return this.exact.get(row) ?? String(value);
  }
}

/** Columns of equal length. */
export interface Table {
  readonly columns: readonly Column[];
  readonly rows: number;
}

/** A row of a small result, by column name. */
export type Row = Readonly<Record<string, string | number | null>>;
