/** Converts fields for a numeric or BOOL column. A value is exact, refused, or counted as changed. */
import {
  SqlType,
  holdsNumber,
  integerRangeOf,
  isFloatType,
  sqlTypes,
  typeName,
  type IntegerRange,
} from '@tdnode/common';
import { shown } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';
import type { StoredAs } from '../read/record-reader.ts';
import { narrowed, type BadValue, type Converter, type Value } from './converters.ts';
import { NumberSpelling, type NumberStyle } from './number-spelling.ts';
import { SHORT_LENGTH, exactInteger, keepsDigits, shortDecimal } from './numbers.ts';

/** What happens to a fraction in an integer column. Under `widen` it is returned as it is. */
export type FractionRule = NonNullable<ImportOptions['fractions']>;

/** A FLOAT keeps every number of up to this many characters. */
const SHORT_FLOAT_LENGTH = 7;

/** The converter of one column. Its type follows the column's, if the import widens that. */
export class NumberConverter implements Converter {
  reduced = 0;
  readonly spelling: NumberSpelling;
  #type: SqlType;
  /** Undefined for FLOAT and DOUBLE. */
  #range: IntegerRange | undefined;
  #fractions: FractionRule;
  /** Why fractions are refused, and the remedy. */
  #fractionAdvice = "fractions='round' rounds it";
  #hasLargeInteger = false;
  #isWidened = false;

  constructor(type: SqlType, style: NumberStyle, fractions: FractionRule) {
    const family = type === SqlType.BOOL ? 'bool' : isFloatType(type) ? 'float' : 'integer';
    this.spelling = new NumberSpelling(family, style);
    this.#type = type;
    this.#range = integerRangeOf(type);
    this.#fractions = fractions;
  }

  get type(): SqlType {
    return this.#type;
  }

  get missing(): number {
    return this.spelling.missing;
  }

  get reduction(): string {
    if (this.#type === SqlType.BOOL) return 'numbers other than 0 and 1, and stored as true';
    return `rounded to ${this.#range === undefined ? typeName(this.#type) : 'integers'}`;
  }

  get isInteger(): boolean {
    return this.#range !== undefined && this.#type !== SqlType.BOOL;
  }

  /** Whether `convert` may return a fraction although the column has integers. */
  get mayWiden(): boolean {
    return this.#fractions === 'widen' && this.isInteger;
  }

  /** Records that the column has become DOUBLE. */
  widen(): void {
    this.#type = SqlType.DOUBLE;
    this.#range = undefined;
    this.#isWidened = true;
  }

  /** Records why the column cannot become DOUBLE, and returns what `convert` now says of a fraction. */
  refuseFractions(cause: string, fraction: number): BadValue {
    this.#fractions = 'refuse';
    this.#fractionAdvice = `it cannot become DOUBLE (${cause}), but fractions='round' rounds the value`;
    return this.#noFractions(String(fraction));
  }

  convert(field: string, storedAs?: StoredAs): Value | BadValue {
    const isStored = storedAs === 'number';
    const longest = this.#type === SqlType.FLOAT ? SHORT_FLOAT_LENGTH : SHORT_LENGTH;
    // Nearly all fields are short decimals that fit.
    if (field.length <= longest && this.spelling.readsPlainly(isStored)) {
      const value = shortDecimal(field);
      if (this.#range === undefined && !Number.isNaN(value)) return value;
      if (Number.isInteger(value) && this.#range!.includes(value)) return value + 0;
    }
    const literal = this.spelling.literalOf(field, isStored);
    if (typeof literal !== 'string') return literal;
    if (this.#type === SqlType.BOOL) return this.#toBool(literal);
    return this.#range === undefined ? this.#toFloat(literal) : this.#toInteger(literal);
  }

  #toBool(literal: string): number {
    if (literal === 'false' || Number(literal) === 0) return 0;
    if (literal !== 'true' && Number(literal) !== 1) this.reduced++;
    return 1;
  }

  #toFloat(literal: string): number | BadValue {
    if (literal.endsWith("Infinity'")) return Number(literal.slice(1, -1));
    const value = Number(literal);
    const stored = this.#type === SqlType.FLOAT ? Math.fround(value) : value;
    if (!Number.isFinite(stored))
      return { reason: `${shown(literal)} is too large for ${typeName(this.#type)}` };
    if (keepsDigits(literal, stored, this.#type === SqlType.FLOAT)) return value;
    // The column could store this integer exactly before the import widened it, so refuse to round
    // it.
    if (this.#isWidened && exactInteger(literal) !== undefined)
      return { reason: `${shown(literal)} would be rounded, since the column has become DOUBLE` };
    this.reduced++;
    return value;
  }

  #toInteger(literal: string): number | bigint | BadValue {
    const exact = exactInteger(literal);
    if (exact !== undefined) return this.#inRange(exact, literal);
    const value = Number(literal);
    if (!(Math.abs(value) < Number.MAX_SAFE_INTEGER)) return this.#noFractions(literal);
    if (this.#fractions === 'round') {
      const rounded = this.#inRange(
        BigInt(Math.sign(value) * Math.round(Math.abs(value))),
        literal,
      );
      if (typeof rounded !== 'object') this.reduced++;
      return rounded;
    }
    if (this.#fractions === 'widen' && this.#hasLargeInteger)
      return this.refuseFractions('that would round integers of this file', value);
    // A fraction that is too small for a double would pass for an integer.
    return this.#fractions === 'refuse' || Number.isInteger(value)
      ? this.#noFractions(literal)
      : value;
  }

  #inRange(integer: bigint, literal: string): number | bigint | BadValue {
    if (!holdsNumber(this.#type, integer, 'identical')) {
      const { name, range } = sqlTypes[this.#type];
      return {
        reason: `${shown(literal)} overflows ${name}, which takes ${range![0]} to ${range![1]}`,
      };
    }
    const value = narrowed(integer);
    this.#hasLargeInteger ||= typeof value === 'bigint';
    return value;
  }

  #noFractions(literal: string): BadValue {
    return {
      reason: `${shown(literal)} has a fraction, and the column is ${typeName(this.#type)}; ${this.#fractionAdvice}`,
    };
  }
}
