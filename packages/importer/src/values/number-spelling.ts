/** Reads the ways in which files write a number, and gives its plain decimal digits. */
import { shown } from '../import-error.ts';
import { ambiguousNumberReason, type DecimalMark } from './column-format.ts';
import type { ColumnProfile } from './column-profile.ts';
import type { BadValue } from './converters.ts';
import { SQL_NUMBER, infinityLiteral, isMissing, numberLiteral } from './numbers.ts';
import { exponentBetween, quantityOf, scaled, type Quantity } from './units.ts';

/** What is known of how one column is written. */
export interface NumberStyle extends DecimalMark, Pick<ColumnProfile, 'unit' | 'statedUnit'> {}

/** The spelling of one numeric or BOOL column. */
export class NumberSpelling {
  /** Words such as `n/a` that were read. */
  missing = 0;
  readonly #family: 'bool' | 'integer' | 'float';
  readonly #style: NumberStyle;

  constructor(family: 'bool' | 'integer' | 'float', style: NumberStyle) {
    this.#family = family;
    this.#style = style;
  }

  /** Whether a field such as `-12.5` is that number. `isStored`: the file stores it as a number. */
  readsPlainly(isStored: boolean): boolean {
    return this.#style.statedUnit === undefined && (isStored || this.#style.decimal !== ',');
  }

  /** Returns the field as an SQL literal, such as `1234.5`, `0x1F`, `true` or `'Infinity'`. */
  literalOf(field: string, isStored: boolean): string | null | BadValue {
    const { statedUnit } = this.#style;
    const text = field.trim();
    const isBare = statedUnit !== undefined && /\d/.test(text) && quantityOf(text) === undefined;
    if (isBare)
      return this.#ofQuantity(
        `${text} ${statedUnit}`,
        { number: text, unit: statedUnit },
        isStored,
      );
    const literal = this.#ofBare(text, isStored);
    if (literal !== undefined) return literal;
    const quantity = this.#family === 'bool' ? undefined : quantityOf(text);
    return quantity === undefined
      ? this.#unreadable(text)
      : this.#ofQuantity(text, quantity, false);
  }

  #ofQuantity(
    text: string,
    { number, unit }: Quantity,
    isStored: boolean,
  ): string | null | BadValue {
    const wanted = this.#style.unit;
    if (wanted === undefined)
      return {
        reason: `${shown(text)} is not a number; if ${unit} is its unit, set units='<column> ${unit}'`,
      };
    const exponent = exponentBetween(unit, wanted);
    if (exponent === undefined)
      return { reason: `${shown(text)} cannot be converted to ${wanted}` };
    const literal = this.#ofBare(number, isStored);
    if (literal === undefined) return this.#unreadable(number);
    return typeof literal === 'string' ? scaled(literal, exponent) : literal;
  }

  /** Undefined if the text is not a number without a unit. */
  #ofBare(text: string, isStored: boolean): string | null | BadValue | undefined {
    const { decimal, isStrict } = this.#style;
    if (SQL_NUMBER.test(text) && (isStored || decimal !== ',' || !text.includes('.'))) return text;
    if (isMissing(text)) {
      if (text !== '') this.missing++;
      return null;
    }
    if (this.#family === 'bool' && /^(?:true|t|yes|y|on)$/i.test(text)) return 'true';
    if (this.#family === 'bool' && /^(?:false|f|no|n|off)$/i.test(text)) return 'false';
    if (/^0x[\da-f]+$/i.test(text)) return text;
    const infinity = this.#family === 'float' ? infinityLiteral(text) : undefined;
    if (infinity !== undefined) return infinity;
    const point = numberLiteral(text, '.');
    const comma = numberLiteral(text, ',');
    if (decimal === undefined) {
      const isAmbiguous = text.includes(',') && point !== undefined && comma !== undefined;
      return isAmbiguous ? { reason: ambiguousNumberReason(text) } : (point ?? comma);
    }
    const [own, other] = decimal === '.' ? [point, comma] : [comma, point];
    return isStrict ? own : (own ?? other);
  }

  #unreadable(text: string): BadValue {
    if ((numberLiteral(text, '.') ?? numberLiteral(text, ',')) !== undefined)
      return {
        reason: `${shown(text)} does not have the column's decimal mark, decimal='${this.#style.decimal}'`,
      };
    const wanted = this.#family === 'bool' ? 'true or false' : 'a number';
    return { reason: `${shown(text)} is not ${wanted}` };
  }
}
