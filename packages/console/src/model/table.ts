/**
 * A query result in memory. Each column is a typed array that grows by doubling, so a million rows
 * stay compact and fast to draw. Integers that a double cannot represent are also kept as strings.
 */

/** How a column's values are stored. */
export type ColumnKind = 'number' | 'time' | 'text';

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
  /** Whether the browser's zone differs from the server's at any of its times. */
  hasForeignOffset = false;

  constructor(name: string, type: number) {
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
    const copy = new Column(this.name, this.type);
    copy.numbers = this.numbers.slice(start);
    copy.nanos = this.nanos.slice(start);
    for (const text of this.texts.slice(start)) copy.texts.push(text);
    for (const [row, digits] of this.exact) if (row >= start) copy.exact.set(row - start, digits);
    copy.digits = this.digits;
    copy.hasForeignOffset = this.hasForeignOffset;
    return copy;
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

  /** A value as text; '' for NULL. Times are in the browser's zone. */
  textAt(row: number): string {
    if (this.kind === 'text') return this.texts[row] ?? '';
    const value = this.numbers[row]!;
    if (Number.isNaN(value)) return '';
    if (this.kind === 'time') return timeText(value, this.nanos[row] ?? 0, this.digits);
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

/** `2026-12-18 17:05`, in the browser's zone. */
export function minuteText(ms: number): string {
  return timeText(ms, 0, 0).slice(0, 16);
}

/** `2026-12-18 17:05:09.123`, with `digits` fractional digits, in the browser's zone. */
export function timeText(ms: number, nanos: number, digits: number): string {
  const at = new Date(ms);
  const two = (n: number): string => (n < 10 ? `0${n}` : String(n));
  const fraction = `${String(at.getMilliseconds()).padStart(3, '0')}${String(nanos).padStart(6, '0')}`;
  return (
    `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())} ` +
    `${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())}.${fraction.slice(0, digits)}`
  );
}
