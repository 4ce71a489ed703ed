/**
 * Numbers the different keys of one block without hashing them. That is possible if every key
 * column has few values: the codes of a dictionary, or integers of a short range. A row's codes are
 * then the digits of an index into a small array.
 *
 * For example, with 3 codes for `site` and 5 for `status`, a row has the index `site + 3 * status`
 * in an array of 15.
 */
import { maxNumber, minNumber } from '@tdnode/kernels';
import { NO_INTS, scratchInts } from '../../functions/short-arrays.ts';
import type { KeyVector } from '../../operators/key-table.ts';
import { MAX_KEY_COMBINATIONS } from '../../tuning/thresholds.ts';

/**
 * With more rows per key than this, new keys are rare, and a loop with a branch for them is faster
 * than the branchless one.
 */
const ROWS_PER_RARE_KEY = 16;
/** Serial numbers start again before they leave V8's small integers. */
const LAST_SERIAL = 2 ** 29;

/** A code for each row, below `size`. Rows with equal codes have equal keys. */
interface RowCodes {
  readonly codes: Int32Array;
  readonly size: number;
}

let digits = NO_INTS;
let combined = NO_INTS;
/**
 * The serial number that each code got last. Serial numbers go on from block to block, so the array
 * need not be cleared: any number from before the current window is outdated.
 */
let serials = NO_INTS;
let nextSerial = 1;
let hasRareKeys = true;

/**
 * Numbers the pairs of key and window from 0, in order of appearance. Window w has the rows
 * `[bounds[w], bounds[w + 1])`. Writes each row's number to `numbers`, and the first row of each
 * number to `firsts`. Returns how many there are, or 0 if the keys must be hashed.
 */
export function numberKeys(
  keys: readonly KeyVector[],
  bounds: Int32Array,
  windows: number,
  numbers: Int32Array,
  firsts: Int32Array,
): number {
  const from = bounds[0]!;
  const to = bounds[windows]!;
  const rowCodes = combineKeys(keys, from, to);
  if (rowCodes === undefined) return 0;
  serials = scratchInts(serials, rowCodes.size);
  if (nextSerial > LAST_SERIAL) {
    serials.fill(0);
    nextSerial = 1;
  }
  const number = hasRareKeys ? numberRareKeys : numberFrequentKeys;
  let count = 0;
  for (let w = 0; w < windows; w++)
    count = number(rowCodes.codes, bounds[w]!, bounds[w + 1]!, count, numbers, firsts);
  nextSerial += count;
  hasRareKeys = count * ROWS_PER_RARE_KEY < to - from;
  return count;
}

/** Goes on numbering from `first`, and returns the next number. */
function numberRareKeys(
  codes: Int32Array,
  from: number,
  to: number,
  first: number,
  numbers: Int32Array,
  firsts: Int32Array,
): number {
  const known = serials;
  const base = nextSerial;
  let count = first;
  for (let row = from; row < to; row++) {
    const code = codes[row]!;
    let number = (known[code]! - base) | 0;
    if (number < first) {
      number = count++;
      known[code] = base + number;
      firsts[number] = row;
    }
    numbers[row] = number;
  }
  return count;
}

/** The same without a branch, since any row may have a new key. */
function numberFrequentKeys(
  codes: Int32Array,
  from: number,
  to: number,
  first: number,
  numbers: Int32Array,
  firsts: Int32Array,
): number {
  const known = serials;
  const base = nextSerial;
  let count = first;
  for (let row = from; row < to; row++) {
    const code = codes[row]!;
    const before = (known[code]! - base) | 0;
    // All bits are set for a new key, and none for a known one.
    const newMask = (before - first) >> 31;
    const number = before ^ ((before ^ count) & newMask);
    known[code] = base + number;
    numbers[row] = number;
    firsts[count] = row;
    count = (count - newMask) | 0;
  }
  return count;
}

/** Undefined if the keys have too many combinations. */
function combineKeys(keys: readonly KeyVector[], from: number, to: number): RowCodes | undefined {
  const limit = MAX_KEY_COMBINATIONS.value;
  let result: RowCodes | undefined;
  for (const key of keys) {
    if (key === undefined) continue;
    digits = scratchInts(digits, to);
    combined = scratchInts(combined, to);
    const maxSize = limit / (result?.size ?? 1);
    let own: RowCodes | undefined;
    if (key.kind === 'coded') own = key;
    else if (key.kind === 'f64')
      own = codesOfIntegers(key.data, from, to, maxSize, result === undefined ? combined : digits);
    if (own === undefined || own.size > maxSize) return undefined;
    result = result === undefined ? own : appendDigits(result, own, from, to);
  }
  return result;
}

function appendDigits(low: RowCodes, high: RowCodes, from: number, to: number): RowCodes {
  const { codes: lows, size } = low;
  const highs = high.codes;
  const codes = combined;
  for (let row = from; row < to; row++) codes[row] = lows[row]! + Math.imul(highs[row]!, size);
  return { codes, size: size * high.size };
}

/** NULL gets 0, and the least value 1. Undefined unless the values are integers of a short range. */
function codesOfIntegers(
  data: Float64Array,
  from: number,
  to: number,
  maxSize: number,
  codes: Int32Array,
): RowCodes | undefined {
  // A quick test: the first and the last value already rule out most unsuitable columns.
  const distance = data[to - 1]! - data[from]!;
  if (distance === distance && (Math.abs(distance) > maxSize || !Number.isInteger(distance)))
    return undefined;
  const least = minNumber(data, from, to);
  const size = maxNumber(data, from, to) - least + 2;
  if (!Number.isSafeInteger(least - 1) || !(size <= maxSize)) return undefined;
  const base = least - 1;
  for (let row = from; row < to; row++) {
    const value = data[row]!;
    const code = (value - base) | 0;
    if (code + base !== value && value === value) return undefined;
    codes[row] = code;
  }
  return { codes, size };
}
