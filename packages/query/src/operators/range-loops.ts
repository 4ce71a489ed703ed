/**
 * Loops that test doubles against a closed range; NaN (NULL) never lies in one. Nothing branches on a value:
 * `+(a >= b)` compiles to a flag, five times as fast as a branch where the outcome is not predictable.
 */

/** Values of a column and the range that passes; one of the bounds may be infinite. */
export interface NumberRange {
  readonly data: Float64Array;
  readonly low: number;
  readonly high: number;
}

/** Writes the rows of `[from, to)` that pass to `selection`; returns how many. */
export function selectInRange(
  numbers: NumberRange,
  from: number,
  to: number,
  selection: Uint32Array,
): number {
  const { data, low, high } = numbers;
  let count = 0;
  if (high === Infinity) {
    for (let i = from; i < to; i++) {
      selection[count] = i;
      count += +(data[i]! >= low);
    }
  } else if (low === -Infinity) {
    for (let i = from; i < to; i++) {
      selection[count] = i;
      count += +(data[i]! <= high);
    }
  } else {
    for (let i = from; i < to; i++) {
      const value = data[i]!;
      selection[count] = i;
      count += +(value >= low) & +(value <= high);
    }
  }
  return count;
}

/** Keeps those of the first `count` selected rows that pass. Returns how many. */
export function narrowToRange(numbers: NumberRange, selection: Uint32Array, count: number): number {
  const { data, low, high } = numbers;
  let kept = 0;
  for (let i = 0; i < count; i++) {
    const row = selection[i]!;
    const value = data[row]!;
    selection[kept] = row;
    kept += +(value >= low) & +(value <= high);
  }
  return kept;
}

/** How many rows of `[from, to)` pass. */
export function countInRange(numbers: NumberRange, from: number, to: number): number {
  const { data, low, high } = numbers;
  let count = 0;
  for (let i = from; i < to; i++) {
    const value = data[i]!;
    count += +(value >= low) & +(value <= high);
  }
  return count;
}

/** How many rows of `[from, to)` pass both. */
export function countBoth(a: NumberRange, b: NumberRange, from: number, to: number): number {
  if (a.high === Infinity && b.low === -Infinity) return countAboveBelow(a, b, from, to);
  if (b.high === Infinity && a.low === -Infinity) return countAboveBelow(b, a, from, to);
  let count = 0;
  for (let i = from; i < to; i++) {
    const x = a.data[i]!;
    const y = b.data[i]!;
    count += +(x >= a.low) & +(x <= a.high) & +(y >= b.low) & +(y <= b.high);
  }
  return count;
}

function countAboveBelow(above: NumberRange, below: NumberRange, from: number, to: number): number {
  const xs = above.data;
  const ys = below.data;
  const { low } = above;
  const { high } = below;
  let count = 0;
  for (let i = from; i < to; i++) count += +(xs[i]! >= low) & +(ys[i]! <= high);
  return count;
}

/** Bits that are set in the first `words` words. */
export function countBits(bits: Int32Array, words: number): number {
  let count = 0;
  for (let i = 0; i < words; i++) {
    let x = bits[i]!;
    x -= (x >>> 1) & 0x55555555;
    x = (x & 0x33333333) + ((x >>> 2) & 0x33333333);
    x = (x + (x >>> 4)) & 0x0f0f0f0f;
    count += Math.imul(x, 0x01010101) >>> 24;
  }
  return count;
}

/** The row numbers from 0 on. */
let allRows = new Uint32Array(0);

/** Writes the numbers of the bits that are set in the first `words` words to `selection`; returns how many. */
export function selectBits(bits: Int32Array, words: number, selection: Uint32Array): number {
  if (allRows.length < 32 * words) allRows = new Uint32Array(64 * words).map((_, row) => row);
  let count = 0;
  for (let i = 0; i < words;) {
    let end = i;
    while (end < words && bits[end] === -1) end++;
    if (end > i + 1) {
      selection.set(allRows.subarray(32 * i, 32 * end), count);
      count += 32 * (end - i);
      i = end;
      continue;
    }
    for (let word = bits[i]!; word !== 0; word &= word - 1)
      selection[count++] = i * 32 + 31 - Math.clz32(word & -word);
    i++;
  }
  return count;
}
