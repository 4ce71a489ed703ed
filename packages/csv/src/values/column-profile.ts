/** What the values of one column of a file have in common. Memory is constant, so a profile can cover a whole file. */
import type { DateOrder, TimeUnit } from '../options.ts';
import { COMPACT_DATE, DATE_ORDERS, NOW, needsOrder, parseDate, parseTimeOfDay } from './dates.ts';
import { SQL_NUMBER, infinityLiteral, isMissing, numberLiteral } from './numbers.ts';

/** A value and where it is. */
export interface Example {
  readonly text: string;
  readonly line: number;
}

/** The unit in which this many digits are a time between 2001 and 2286. */
const EPOCH_UNITS: ReadonlyMap<number, TimeUnit> = new Map([
  [10, 's'],
  [13, 'ms'],
  [16, 'us'],
  [19, 'ns'],
]);
const MAX_INT64 = 2n ** 63n - 1n;
const SAFE_DIGITS = 15;
const PROVEN_TEXT = 1000;
const IP_ADDRESS = /^\d+(?:\.\d+){3}$/;

/** Counts of the kinds of values; a value may be of several kinds. */
export class ColumnProfile {
  /** Values that are neither NULL nor a word such as `n/a`. */
  values = 0;
  /** Empty strings and words such as `n/a`. */
  missing = 0;
  booleans = 0;
  integers = 0;
  /** Numbers if the decimal mark is a point, and if it is a comma. */
  pointNumbers = 0;
  commaNumbers = 0;
  dates = 0;
  compactDates = 0;
  timesOfDay = 0;
  /** The longest value in UTF-8. */
  maxBytes = 0;
  /** The most digits after the second in a date, and after the point in a number. */
  secondDigits = 0;
  decimalDigits = 0;
  hasClock = false;
  hasNegative = false;
  /** Some number, such as `00123`, would lose characters as a number. */
  hasLeadingZero = false;
  /** The largest magnitude among integers that a double may not hold. */
  largestInteger = 0n;
  firstText: Example | undefined;
  /** A number such as `1,234`, whose value depends on the decimal mark. */
  ambiguousNumber: Example | undefined;
  readonly #unitCounts = new Map<TimeUnit, number>();
  readonly #orderCounts = { dmy: 0, mdy: 0, ymd: 0 };
  /** For two orders, a date that they read differently. */
  readonly #disagreements = new Map<string, Example>();

  add(field: string | null, line: number): void {
    if (field === null) return;
    if (field.length * 3 > this.maxBytes)
      this.maxBytes = Math.max(this.maxBytes, utf8Length(field));
    const text = field.trim();
    if (isMissing(text)) {
      this.missing++;
      return;
    }
    // Parsing more values of a column that has had only text could not make it anything else.
    if (
      ++this.values > PROVEN_TEXT &&
      this.pointNumbers + this.commaNumbers + this.dates + this.timesOfDay + this.booleans === 0
    )
      return;
    if (/\p{Nd}/u.test(text)) {
      if (this.#addNumber(text, line) || this.#addDate(text, line)) return;
      const clock = parseTimeOfDay(text);
      if (clock !== undefined) this.timesOfDay++;
      this.#addFraction(clock?.fraction ?? '');
    } else if (infinityLiteral(text) !== undefined) {
      this.pointNumbers++;
      this.commaNumbers++;
      return;
    } else if (/^(?:true|false)$/i.test(text)) this.booleans++;
    if (NOW.test(text)) this.dates++;
    this.firstText ??= { text, line };
  }

  /** Whether most values are dates. */
  get isDate(): boolean {
    return this.dates > 0 && this.dates * 2 >= this.values;
  }

  /** Whether all numbers are dates such as 20240131. */
  get isCompactDate(): boolean {
    return this.compactDates > 0 && this.compactDates === this.pointNumbers;
  }

  /** The unit in which most values are present-day times since 1970, if there is one. */
  get epochUnit(): TimeUnit | undefined {
    for (const [unit, count] of this.#unitCounts) if (count * 2 >= this.values) return unit;
    return undefined;
  }

  /** The orders under which the most dates are valid. */
  get dateOrders(): DateOrder[] {
    const most = Math.max(...Object.values(this.#orderCounts));
    return DATE_ORDERS.filter((order) => this.#orderCounts[order] === most);
  }

  /** A date on which those orders disagree. */
  get ambiguousDate(): Example | undefined {
    const orders = this.dateOrders;
    const pairs = orders.flatMap((a) => orders.map((b) => this.#disagreements.get(a + b)));
    return pairs.find((example) => example !== undefined);
  }

  #addNumber(text: string, line: number): boolean {
    const isPlain = SQL_NUMBER.test(text);
    const isDigits = isPlain && !text.includes('.');
    const point = isPlain ? text : numberLiteral(text, '.');
    // With a decimal comma, a point can only group thousands.
    const mayHaveComma = isPlain ? /\.\d{3}$/.test(text) : !IP_ADDRESS.test(text);
    const comma = isDigits ? text : mayHaveComma ? numberLiteral(text, ',') : undefined;
    const literal = point ?? comma;
    if (literal === undefined) return false;
    if (point !== undefined) this.pointNumbers++;
    if (comma !== undefined) this.commaNumbers++;
    const isAmbiguous = point !== undefined && comma !== undefined && point !== comma;
    if (isAmbiguous) this.ambiguousNumber ??= { text, line };
    const [, sign, whole = '', fraction, exponent] = /^([+-]?)(\d*)(?:\.(\d+))?(e)?/i.exec(
      literal,
    )!;
    this.hasNegative ||= sign === '-';
    this.hasLeadingZero ||= whole.length > 1 && whole.startsWith('0') && fraction === undefined;
    if (exponent !== undefined) return true;
    this.decimalDigits = Math.max(this.decimalDigits, fraction?.length ?? 0);
    if (fraction === undefined && !isAmbiguous) this.integers++;
    if (fraction === undefined && whole.length > SAFE_DIGITS && BigInt(whole) > this.largestInteger)
      this.largestInteger = BigInt(whole);
    if (COMPACT_DATE.test(text) && parseDate(text, 'ymd') !== undefined) this.compactDates++;
    const unit = EPOCH_UNITS.get(whole.length);
    if (unit !== undefined && sign === '')
      this.#unitCounts.set(unit, (this.#unitCounts.get(unit) ?? 0) + 1);
    return true;
  }

  #addDate(text: string, line: number): boolean {
    const date = needsOrder(text) ? this.#vote(text, line) : parseDate(text, 'ymd');
    if (date === undefined) return false;
    this.dates++;
    this.hasClock ||= date.localMs % 86_400_000 !== 0;
    this.#addFraction(date.fraction);
    this.firstText ??= { text, line };
    return true;
  }

  #addFraction(digits: string): void {
    if (digits.length > this.secondDigits)
      this.secondDigits = Math.max(this.secondDigits, digits.replace(/(?<!0)0+$/, '').length);
  }

  #vote(text: string, line: number): ReturnType<typeof parseDate> {
    const readings = DATE_ORDERS.flatMap((order) => {
      const date = parseDate(text, order);
      return date === undefined ? [] : [{ order, date }];
    });
    // With dots the day comes first wherever that is possible.
    const isDayFirst = /^\d+\./.test(text) && readings[0]?.order === 'dmy';
    for (const a of isDayFirst ? readings.slice(0, 1) : readings) {
      this.#orderCounts[a.order]++;
      for (const b of readings) {
        if (a.date.localMs !== b.date.localMs && !this.#disagreements.has(a.order + b.order))
          this.#disagreements.set(a.order + b.order, { text, line });
      }
    }
    return readings[0]?.date;
  }

  /** The integer type that holds all values, if there is one. */
  get integerType(): string | undefined {
    if (this.largestInteger <= MAX_INT64) return 'bigint';
    return !this.hasNegative && this.largestInteger <= MAX_INT64 * 2n
      ? 'bigint unsigned'
      : undefined;
  }
}

/** Returns the length of a string in UTF-8 bytes. */
export function utf8Length(text: string): number {
  let bytes = text.length;
  if (!/\P{ASCII}/u.test(text)) return bytes;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code >= 0x80) bytes += code < 0x800 || (code >= 0xd800 && code < 0xe000) ? 1 : 2;
  }
  return bytes;
}
