/**
 * Encodes FLOAT and DOUBLE values as scaled integers (after ALP: Afroozeh and Boncz, SIGMOD 2024).
 * Sensors report short decimals, and a decimal with d places is an integer divided by 10^d.
 *
 * A DOUBLE is decoded as i / 10^d, which is correctly rounded and so equals the parsed literal. A
 * FLOAT is decoded as fround(i · 10^-d): multiplying is faster, and its error is far below half a
 * FLOAT's ulp. A value that does not round-trip bit for bit (-0, infinities, long fractions) is
 * stored unchanged as an exception.
 */

/** The scaling parameters of a floating-point type. */
export interface DecimalKind {
  readonly isFloat: boolean;
  /** The maximum number of decimal places to try. */
  readonly maxPlaces: number;
}

/** FLOAT: a 24-bit significand cannot use more than 8 places. */
export const FLOAT_DECIMALS: DecimalKind = { isFloat: true, maxPlaces: 8 };
/** DOUBLE: a 53-bit significand cannot use more than 15 places. */
export const DOUBLE_DECIMALS: DecimalKind = { isFloat: false, maxPlaces: 15 };

/** Exact powers of ten, and the doubles nearest to their inverses. */
const POWERS = Float64Array.from({ length: 16 }, (_, d) => Number(`1e${d}`));
const INVERSES = Float64Array.from({ length: 16 }, (_, d) => Number(`1e-${d}`));

/**
 * Adding and subtracting this rounds a double below 2⁵¹ to the nearest integer, faster than
 * Math.round.
 */
const ROUNDER = 1.5 * 2 ** 52;
const LARGEST = 2 ** 51;

const SAMPLES = 48;
const GOLDEN = (Math.sqrt(5) - 1) / 2;
/** Positions as fractions of a column. They are aperiodic, so that a periodic column cannot bias the sample. */
const SAMPLE_AT = Float64Array.from({ length: SAMPLES }, (_, k) => (k * GOLDEN) % 1);
/** At most one value in this many may be an exception. With more, other encodings are smaller. */
const EXCEPTION_SHARE = 16;

/** The output of `scale`. In `scaled`, an exception repeats the preceding integer. */
export interface Scaled {
  readonly scaled: Float64Array;
  /** Rows of the exceptions. */
  readonly exceptions: Uint16Array;
  exceptionCount: number;
  min: number;
  max: number;
}

/**
 * The smallest number of decimal places, from `least` up, that gives the fewest exceptions in a
 * sample. Returns -1 if all give too many.
 */
export function guessPlaces(
  values: Float64Array,
  rows: number,
  kind: DecimalKind,
  least = 0,
): number {
  const samples = Math.min(rows, SAMPLES);
  let best = -1;
  let fewest = Math.floor(samples / EXCEPTION_SHARE) + 1;
  for (let places = least; places <= kind.maxPlaces && fewest > 0; places++) {
    let misses = 0;
    for (let k = 0; k < samples && misses < fewest; k++) {
      const value = values[Math.floor(SAMPLE_AT[k]! * rows)]!;
      if (!Object.is(roundTrip(value, places, kind.isFloat), value)) misses++;
    }
    if (misses < fewest) [best, fewest] = [places, misses];
  }
  return best;
}

function roundTrip(value: number, places: number, isFloat: boolean): number {
  const q = value * POWERS[places]! + ROUNDER - ROUNDER;
  if (!(Math.abs(q) <= LARGEST)) return NaN;
  return isFloat ? Math.fround(q * INVERSES[places]!) : q / POWERS[places]!;
}

/** Values without NULLs, and their range. */
export interface DecimalColumn {
  readonly values: Float64Array;
  readonly rows: number;
  readonly isFloat: boolean;
  readonly min: number;
  readonly max: number;
}

/** Scales all values. Returns false if there are too many exceptions. */
export function scale(column: DecimalColumn, places: number, into: Scaled): boolean {
  return scaleExactly(column, places, into) || scaleWithExceptions(column, places, into);
}

/** Returns false at the first exception. Without any, the range of the integers follows from that of the values. */
function scaleExactly(column: DecimalColumn, places: number, into: Scaled): boolean {
  const { values, rows, isFloat } = column;
  const { scaled } = into;
  const power = POWERS[places]!;
  const inverse = INVERSES[places]!;
  const rounder = ROUNDER; // a bundle would load the module's constant in each iteration
  into.exceptionCount = 0;
  into.min = column.min * power + rounder - rounder;
  into.max = column.max * power + rounder - rounder;
  if (into.min < -LARGEST || into.max > LARGEST) return false;
  for (let i = 0; i < rows; i++) {
    const value = values[i]!;
    const q = value * power + rounder - rounder;
    const back = isFloat ? Math.fround(q * inverse) : q / power;
    if (back !== value || Object.is(value, -0)) return false;
    scaled[i] = q;
  }
  return true;
}

function scaleWithExceptions(
  { values, rows, isFloat }: DecimalColumn,
  places: number,
  into: Scaled,
): boolean {
  const { scaled, exceptions } = into;
  const power = POWERS[places]!;
  const inverse = INVERSES[places]!;
  const allowed = Math.min(exceptions.length, 1 + Math.floor(rows / EXCEPTION_SHARE));
  let count = 0;
  let last = firstScaled(values, rows, places, isFloat);
  let min = last;
  let max = last;
  for (let i = 0; i < rows; i++) {
    const value = values[i]!;
    const q = value * power + ROUNDER - ROUNDER;
    const back = isFloat ? Math.fround(q * inverse) : q / power;
    if (back === value && q <= LARGEST && q >= -LARGEST && (q !== 0 || 1 / value > 0)) {
      if (q < min) min = q;
      if (q > max) max = q;
      last = q;
    } else {
      if (count === allowed) return false;
      exceptions[count++] = i;
    }
    scaled[i] = last;
  }
  into.exceptionCount = count;
  into.min = min;
  into.max = max;
  return true;
}

/**
 * The scaled form of the first value that round-trips. Exceptions before it repeat this integer.
 */
function firstScaled(values: Float64Array, rows: number, places: number, isFloat: boolean): number {
  for (let i = 0; i < rows; i++) {
    if (Object.is(roundTrip(values[i]!, places, isFloat), values[i]!)) {
      return values[i]! * POWERS[places]! + ROUNDER - ROUNDER;
    }
  }
  return 0;
}

/** The factor (FLOAT) or divisor (DOUBLE) that reverses the scaling. */
export function unscaler(places: number, isFloat: boolean): number {
  return isFloat ? INVERSES[places]! : POWERS[places]!;
}

/** Undoes `scale` in place, for rows `[from, to)`. */
export function unscaleDoubles(
  values: Float64Array,
  from: number,
  to: number,
  places: number,
  isFloat: boolean,
): void {
  const by = unscaler(places, isFloat);
  if (isFloat) for (let i = from; i < to; i++) values[i] = Math.fround(values[i]! * by);
  else for (let i = from; i < to; i++) values[i]! /= by;
}
