/** Converts fields to SQL literals by the type of their column. Ranges are left to the server. */
import { INVALID_HEX, jsonTagOf, varbinaryOf, varbinaryText } from '@tdnode/common';
import { shown } from '../import-error.ts';
import type { Decimal } from '../options.ts';
import { ambiguousNumberReason } from './column-format.ts';
import { utf8Length } from './column-profile.ts';
import { SQL_NUMBER, infinityLiteral, isMissing, numberLiteral } from './numbers.ts';
import { exponentBetween, quantityOf, scaled, type Quantity } from './units.ts';

/** A field cannot be converted. Returned rather than thrown: a file may have millions. */
export interface BadValue {
  readonly reason: string;
}

/** The converter of one column. */
export interface Converter {
  /** Returns an SQL literal. */
  convert(field: string): string | BadValue;
  /** Values that were stored with less detail than the file has. */
  readonly reduced?: number;
  /** Words such as `n/a` that became NULL. */
  readonly missing?: number;
  /** Local times that a change of clocks repeats or skips. */
  readonly atClockChange?: number;
}

/** The literal of a missing value. */
export const NULL = 'NULL';

/** Text as an SQL literal. */
export function stringLiteral(text: string): string {
  return `'${/['\\]/.test(text) ? text.replaceAll(/['\\]/g, '\\$&') : text}'`;
}

/** For BINARY, whose width is in bytes, and NCHAR, whose width is in characters. */
export function stringConverter(type: 'binary' | 'nchar', width: number): Converter {
  return {
    convert(field) {
      if (field.length * 3 > width) {
        const length = type === 'binary' ? utf8Length(field) : Array.from(field).length;
        const unit = type === 'binary' ? 'bytes' : 'characters';
        if (length > width)
          return {
            reason: `${shown(field)} has ${length} ${unit}, too many for ${type}(${width})`,
          };
      }
      return stringLiteral(field);
    },
  };
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** For VARBINARY: `\x` and hexadecimal digits, or text. Equal bytes give equal literals, which name child tables. */
export function varbinaryConverter(width: number): Converter {
  return {
    convert(field) {
      const bytes = varbinaryOf(encoder.encode(field));
      if (bytes === undefined) return { reason: `${shown(field)} is ${INVALID_HEX}` };
      if (bytes.length <= width) return stringLiteral(varbinaryText(bytes));
      return {
        reason: `${shown(field)} has ${bytes.length} bytes, too many for varbinary(${width})`,
      };
    },
  };
}

/** For a JSON tag. Equal objects give equal literals, which name child tables. */
export const jsonConverter: Converter = {
  convert(field) {
    const json = jsonTagOf(encoder.encode(field));
    if (json.reason !== undefined) return { reason: `${shown(field)}: ${json.reason}` };
    return json.value === null ? NULL : stringLiteral(decoder.decode(json.value));
  },
};

/** For numeric columns and BOOL. As in SQL, an integer column rounds fractions. */
export class NumberConverter implements Converter {
  reduced = 0;
  missing = 0;
  readonly #isBool: boolean;
  readonly #isInteger: boolean;
  readonly #decimal: Decimal | undefined;
  readonly #unit: string | undefined;
  readonly #statedUnit: string | undefined;

  constructor(type: string, decimal: Decimal | undefined, unit?: string, statedUnit?: string) {
    this.#statedUnit = statedUnit;
    this.#unit = unit;
    this.#isBool = type === 'bool';
    this.#isInteger = type.includes('int');
    this.#decimal = decimal;
  }

  convert(given: string): string | BadValue {
    const field = this.#withStatedUnit(given);
    const isPlain = SQL_NUMBER.test(field) && (this.#decimal !== ',' || !field.includes('.'));
    const literal = isPlain ? field : this.#convertOther(field.trim());
    if (this.#isInteger && typeof literal === 'string' && literal.includes('.')) {
      if (/^[+-]?\d+\.0+$/.test(literal)) return literal.slice(0, literal.indexOf('.'));
      if (!Number.isInteger(Number(literal))) this.reduced++;
    }
    return literal;
  }

  #withStatedUnit(field: string): string {
    if (this.#statedUnit === undefined) return field;
    const text = field.trim();
    const isBare = /\d/.test(text) && quantityOf(text) === undefined;
    return isBare ? `${text} ${this.#statedUnit}` : field;
  }

  #convertQuantity(text: string, { number, unit }: Quantity): string | BadValue {
    if (this.#unit === undefined)
      return {
        reason: `${shown(text)} is not a number; if ${unit} is its unit, set units='<column> ${unit}'`,
      };
    const exponent = exponentBetween(unit, this.#unit);
    if (exponent === undefined)
      return { reason: `${shown(text)} cannot be converted to ${this.#unit}` };
    const literal = this.#convertOther(number);
    return typeof literal === 'string' ? scaled(literal, exponent) : literal;
  }

  #convertOther(text: string): string | BadValue {
    if (isMissing(text)) {
      if (text !== '') this.missing++;
      return NULL;
    }
    if (this.#isBool && /^(?:true|t|yes|y|on)$/i.test(text)) return 'true';
    if (this.#isBool && /^(?:false|f|no|n|off)$/i.test(text)) return 'false';
    if (/^0x[\da-f]+$/i.test(text)) return text;
    const infinity = this.#isBool || this.#isInteger ? undefined : infinityLiteral(text);
    if (infinity !== undefined) return infinity;
    const point = numberLiteral(text, '.');
    const comma = numberLiteral(text, ',');
    if (
      this.#decimal === undefined &&
      text.includes(',') &&
      point !== undefined &&
      comma !== undefined
    )
      return { reason: ambiguousNumberReason(text) };
    const literal =
      this.#decimal === '.' ? point : this.#decimal === ',' ? comma : (point ?? comma);
    if (literal !== undefined) return literal;
    const quantity = this.#isBool ? undefined : quantityOf(text);
    if (quantity !== undefined) return this.#convertQuantity(text, quantity);
    if ((point ?? comma) === undefined)
      return { reason: `${shown(text)} is not ${this.#isBool ? 'true or false' : 'a number'}` };
    return {
      reason: `${shown(text)} does not have the column's decimal mark, decimal='${this.#decimal}'`,
    };
  }
}
