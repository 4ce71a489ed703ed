/** What the values of one column of a file have in common. Memory is constant, so a profile can cover a whole file. */
import { utf8Length } from '@tdnode/common';
import type { Example } from '../import-error.ts';
import type { TimeUnit } from '../options.ts';
import type { StoredAs } from '../read/record-reader.ts';
import { DateOrderEvidence, PeriodEvidence } from './date-evidence.ts';
import {
  COMPACT_DATE,
  NOW,
  msOfDay,
  needsOrder,
  parseDate,
  parseTimeOfDay,
  type DateTime,
} from './dates.ts';
import { DistinctShare } from './distinct-share.ts';
import { NumberStrings } from './number-strings.ts';
import { SQL_NUMBER, fitsDouble, infinityLiteral, isMissing, numberLiteral } from './numbers.ts';
import { isMarkedNumber, quantityOf } from './units.ts';

/** The type that a file states for a column. */
export type DeclaredType =
  | 'bool'
  | 'integer'
  | 'float'
  | 'double'
  | 'decimal'
  | 'timestamp'
  | 'text'
  | 'bytes';

/** The unit in which this many digits are a time between 2001 and 2286. */
const EPOCH_UNITS: ReadonlyMap<number, TimeUnit> = new Map([
  [10, 's'],
  [13, 'ms'],
  [16, 'us'],
  [19, 'ns'],
]);
const MAX_INT64 = 2n ** 63n - 1n;
const SAFE_DIGITS = 15;
const COMPACT_DAY_DIGITS = 8;
const PROVEN_TEXT = 1000;
const ONE_PM_MS = 13 * 3_600_000;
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
  /** AM and PM. */
  halvesOfDay = 0;
  /** The longest value in UTF-8. */
  maxBytes = 0;
  /** The most digits after the second in a date, and after the point in a number. */
  secondDigits = 0;
  decimalDigits = 0;
  hasClock = false;
  /** Some date or time has no offset. */
  hasLocalTime = false;
  /** The wall clock of the last date. */
  lastLocalMs = 0;
  /** Two consecutive values are equal. */
  hasEqualNeighbours = false;
  hasNegative = false;
  /** Some number, such as `00123`, would lose characters as a number. */
  hasLeadingZero = false;
  /** The largest magnitude among integers that a double may not hold. */
  largestInteger = 0n;
  firstText: Example | undefined;
  /** A number such as `1,234`, whose value depends on the decimal mark. */
  ambiguousNumber: Example | undefined;
  /** A declared decimal with more digits than a double keeps. */
  longDecimal: Example | undefined;
  /**
   * The first number with a unit or other marks, such as `980 W` or `(12)`. `markedLead` is the
   * count of such values minus that of the other text that was examined.
   */
  firstMarked: Example | undefined;
  markedLead = 0;
  /** From the option `units`. Numbers with a unit then count as numbers. */
  unit: string | undefined;
  /** Only with `unit`: a different unit that the file states for numbers that have none. */
  statedUnit: string | undefined;
  /** The number of values that the file stores as times, and the first date that it has as text. */
  storedTimes = 0;
  firstDateText: Example | undefined;
  readonly numberStrings = new NumberStrings();
  readonly dateOrder = new DateOrderEvidence();
  readonly periods = new PeriodEvidence();
  readonly #unitCounts = new Map<TimeUnit, number>();
  readonly #distinct = new DistinctShare();
  #previous = '';
  /** Some number such as 202401310800 has a time of day. */
  #hasCompactClock = false;
  /** Some time is after 12:59, or has AM, PM or an offset. */
  #hasCompleteClock = false;
  readonly #isDecimal: boolean;

  constructor(declared?: DeclaredType) {
    this.#isDecimal = declared === 'decimal';
  }

  add(field: string | null, line: number, storedAs?: StoredAs): void {
    if (field === null) return;
    if (field.length * 3 > this.maxBytes)
      this.maxBytes = Math.max(this.maxBytes, utf8Length(field));
    let text = field.trim();
    if (this.unit !== undefined) text = quantityOf(text)?.number ?? text;
    if (isMissing(text)) {
      this.missing++;
      return;
    }
    this.hasEqualNeighbours ||= text === this.#previous;
    this.#previous = text;
    if (text.length <= 4 && /^(?:[ap]\.?m\.?|上午|下午)$/i.test(text)) this.halvesOfDay++;
    // Parsing more values of a column that has had only text could not make it anything else.
    if (
      ++this.values > PROVEN_TEXT &&
      this.pointNumbers + this.commaNumbers + this.dates + this.timesOfDay + this.booleans === 0
    )
      return;
    if (/\p{Nd}/u.test(text)) {
      if (this.#addNumber(text, line, storedAs) || this.#addDate(text, line, storedAs)) return;
      const clock = parseTimeOfDay(text);
      if (clock !== undefined) {
        this.timesOfDay++;
        this.#addClock(clock, text, line);
      }
    } else if (infinityLiteral(text) !== undefined) {
      this.pointNumbers++;
      this.commaNumbers++;
      return;
    } else if (/^(?:true|false)$/i.test(text)) this.booleans++;
    const isMarked = isMarkedNumber(text);
    this.markedLead += isMarked ? 1 : -1;
    if (isMarked) this.firstMarked ??= { text, line };
    if (NOW.test(text)) this.dates++;
    this.firstText ??= { text, line };
  }

  /** An estimate of how many different numbers and times there are. */
  get distinctValues(): number {
    return this.#distinct.among(this.values);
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

  /** Whether the values are dates without a time of day. */
  get isDay(): boolean {
    return this.isDate ? !this.hasClock : this.isCompactDate && !this.#hasCompactClock;
  }

  /** Whether the values may be from a 12-hour clock, with AM and PM elsewhere. */
  get mayLackHalfOfDay(): boolean {
    return this.hasClock && !this.#hasCompleteClock;
  }

  #addNumber(text: string, line: number, storedAs: StoredAs | undefined): boolean {
    const isPlain = SQL_NUMBER.test(text);
    if (isPlain && storedAs === 'text') this.numberStrings.add(text, line);
    // These are the same number under either decimal mark.
    const isNeutral = isPlain && (storedAs === 'number' || !text.includes('.'));
    const point = isPlain ? text : numberLiteral(text, '.');
    // With a decimal comma, a point can only group thousands.
    const mayHaveComma = isPlain ? /\.\d{3}$/.test(text) : !IP_ADDRESS.test(text);
    const comma = isNeutral ? text : mayHaveComma ? numberLiteral(text, ',') : undefined;
    const literal = point ?? comma;
    if (literal === undefined) return false;
    this.#distinct.add(Number(literal));
    if (point !== undefined) this.pointNumbers++;
    if (comma !== undefined) this.commaNumbers++;
    const isAmbiguous = point !== undefined && comma !== undefined && point !== comma;
    if (isAmbiguous) this.ambiguousNumber ??= { text, line };
    const [, sign, whole = '', fraction, exponent] = /^([+-]?)(\d*)(?:\.(\d+))?(e)?/i.exec(
      literal,
    )!;
    if (this.#isDecimal && !fitsDouble(literal)) this.longDecimal ??= { text, line };
    this.hasNegative ||= sign === '-';
    this.hasLeadingZero ||= whole.length > 1 && whole.startsWith('0') && fraction === undefined;
    if (exponent !== undefined) return true;
    this.decimalDigits = Math.max(this.decimalDigits, fraction?.length ?? 0);
    if (fraction === undefined && !isAmbiguous) this.integers++;
    if (fraction === undefined && whole.length > SAFE_DIGITS && BigInt(whole) > this.largestInteger)
      this.largestInteger = BigInt(whole);
    if (COMPACT_DATE.test(text) && parseDate(text, 'ymd') !== undefined) {
      this.compactDates++;
      this.#hasCompactClock ||= text.length > COMPACT_DAY_DIGITS;
    }
    const unit = EPOCH_UNITS.get(whole.length);
    if (unit !== undefined && sign === '')
      this.#unitCounts.set(unit, (this.#unitCounts.get(unit) ?? 0) + 1);
    return true;
  }

  #addDate(text: string, line: number, storedAs: StoredAs | undefined): boolean {
    const date = needsOrder(text) ? this.dateOrder.add(text, line) : parseDate(text, 'ymd');
    if (date === undefined) return false;
    this.dates++;
    if (storedAs === 'time') this.storedTimes++;
    else this.firstDateText ??= { text, line };
    this.lastLocalMs = date.localMs;
    this.#addClock(date, text, line);
    this.firstText ??= { text, line };
    return true;
  }

  #addClock(time: DateTime, text: string, line: number): void {
    const { localMs, fraction, offsetMs } = time;
    this.#distinct.add(localMs + Number(`0.${fraction}`) * 1000);
    this.hasClock ||= msOfDay(localMs) !== 0;
    this.hasLocalTime ||= offsetMs === undefined;
    this.#hasCompleteClock ||=
      msOfDay(localMs) >= ONE_PM_MS || offsetMs !== undefined || /m\.?$|午/i.test(text);
    this.periods.add(time, text, line);
    if (fraction.length > this.secondDigits)
      this.secondDigits = Math.max(this.secondDigits, fraction.replace(/(?<!0)0+$/, '').length);
  }

  /** The integer type that holds all values, if there is one. */
  get integerType(): string | undefined {
    if (this.largestInteger <= MAX_INT64) return 'bigint';
    return !this.hasNegative && this.largestInteger <= MAX_INT64 * 2n
      ? 'bigint unsigned'
      : undefined;
  }
}
