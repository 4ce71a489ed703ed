/**
 * What the text of a FLOAT or DOUBLE in a REST response says about the value. Pure.
 *
 * TDengine prints 5 or 9 decimals, with an exponent above 1e10. Multiplying by a power of two loses
 * no bits, and between 2²³ and 1e10, nine decimals tell all doubles apart. So each value has a
 * *scale*, the exponent of such a power, at which its product is printed exactly.
 */
import { SqlType } from '@tdnode/common';

/** Brings every FLOAT but zero above 1e10, where it is printed with ten digits. */
const FLOAT_SCALE = 200;
/** Makes the least DOUBLE visible, and overflows none that was printed as zero. */
const ZERO_SCALE = 1050;
/** Scales are multiples of this, so that values of similar size share one. */
const SCALE_STEP = 10;
/** Products are aimed at 2^23.1 to 2^33.1, which leaves a margin at both ends. */
const LEAST_LOG2 = 23.1;

/** An expression for a column at a scale. It has two factors, because 2¹⁰⁵⁰ is not a double. */
export function scaledSql(column: string, scale: number): string {
  const factor = (2 ** (scale / 2)).toExponential();
  return `${column} * ${factor} * ${factor}`;
}

/** The value of the type that is nearest to `text`, which was printed at `scale`. */
export function nearestValue(text: string, type: SqlType, scale = 0): number {
  return roundTo(type, unscaled(numberOf(text), scale));
}

/** Whether only one value of the type is printed as `text`. */
export function isExact(text: string, type: SqlType, scale = 0): boolean {
  const value = nearestValue(text, type, scale);
  const error = unscaled(roundingError(text, scale === 0 ? type : SqlType.DOUBLE), scale);
  return roundTo(type, value - error) === value && roundTo(type, value + error) === value;
}

/** Whether `value` agrees with the unscaled `text`, to one unit of its last digit. */
export function agreesWith(value: number, text: string, type: SqlType): boolean {
  return Math.abs(value - numberOf(text)) <= 2 * roundingError(text, type);
}

/** The scale to try for a value whose `text` at `scale` is not exact. */
export function nextScale(text: string, type: SqlType, scale = 0): number {
  if (type === SqlType.FLOAT) return FLOAT_SCALE;
  const steps = Math.ceil((LEAST_LOG2 - Math.log2(Math.abs(numberOf(text)))) / SCALE_STEP);
  return Math.min(ZERO_SCALE, scale + steps * SCALE_STEP);
}

/** Half a unit of the last digit. 0 for other numbers of decimals, from a server that prints all digits. */
function roundingError(text: string, type: SqlType): number {
  const decimals = type === SqlType.FLOAT ? 5 : 9;
  const e = text.indexOf('e');
  if (text[(e < 0 ? text.length : e) - decimals - 1] !== '.') return 0;
  return 0.5 * 10 ** ((e < 0 ? 0 : Number(text.slice(e + 1))) - decimals);
}

/** The greatest DOUBLE is printed rounded up, beyond the type's range. */
function numberOf(text: string): number {
  return Math.max(-Number.MAX_VALUE, Math.min(Number.MAX_VALUE, Number(text)));
}

function unscaled(number: number, scale: number): number {
  const factor = 2 ** (scale / 2);
  return number / factor / factor;
}

function roundTo(type: SqlType, number: number): number {
  return type === SqlType.FLOAT ? Math.fround(number) : number;
}
