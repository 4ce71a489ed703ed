/**
 * Sums packed integers without materializing them. As in `packed-integers.ts`, a distance is a
 * value minus the block's minimum; order 0 packs the distances and order 1 their deltas.
 *
 * One function per bit width and order is generated on first use, as in `unpackers.ts`. Narrow
 * deltas, typical of slowly changing values, are looked up several at a time in a table, which
 * takes a third of the time of unpacking and adding.
 */
import { compileFunction, valueSource, wordsSource } from './unpackers.ts';

/**
 * Adds the distances packed in `words[at, wordsEnd)`, a multiple of 32 values, to `total[0]`. For
 * order 1, `distance` is that of the preceding value, and the last distance is returned.
 */
type Summer = (
  words: Int32Array,
  at: number,
  wordsEnd: number,
  distance: number,
  total: Float64Array,
  steps: Int32Array,
) => number;

/** By order, the maximum bit width at which the sum over 32 values fits in 32 bits. */
const MAX_WIDTHS = [26, 20] as const;
/** The maximum number of bits per table lookup. */
const TABLE_BITS = 12;

const summers: readonly (Summer | undefined)[][] = [[], []];
const tables: (Int32Array | undefined)[] = [];
const noTable = new Int32Array(0);

/** Whether `addRounds` supports this order and bit width. */
export function isSummable(order: 0 | 1, width: number): boolean {
  return width <= MAX_WIDTHS[order];
}

/** Sums a multiple of 32 values; see `Summer`. `width` must be at least 1. */
export function addRounds(
  packed: { readonly words: Int32Array; readonly order: 0 | 1; readonly width: number },
  at: number,
  wordsEnd: number,
  distance: number,
  total: Float64Array,
): number {
  const { words, order, width } = packed;
  const add = (summers[order]![width] ??= makeSummer(order, width));
  return add(words, at, wordsEnd, distance, total, order === 0 ? noTable : stepsOf(width));
}

/** The number of deltas of this width that one lookup covers. */
function deltasPerLookup(width: number): number {
  let count = 8;
  while (count > 1 && count * width > TABLE_BITS) count /= 2;
  return count;
}

/**
 * The lookup table for a width, indexed by the bits of a few consecutive deltas. The low 16 bits of
 * an entry are the sum of the deltas, and the high 16 bits are the sum of their prefix sums.
 */
function stepsOf(width: number): Int32Array {
  return (tables[width] ??= makeSteps(width));
}

function makeSteps(width: number): Int32Array {
  const count = deltasPerLookup(width);
  if (count === 1) return noTable;
  const steps = new Int32Array(1 << (count * width));
  for (let bits = 0; bits < steps.length; bits++) {
    let above = 0;
    let sum = 0;
    for (let i = 0; i < count; i++) {
      const x = (bits >>> (i * width)) & ((1 << width) - 1);
      above += (x >>> 1) ^ -(x & 1);
      sum += above;
    }
    steps[bits] = (sum << 16) | (above & 0xffff);
  }
  return steps;
}

/** Generates the function. Each iteration reads 32 values from `width` words. */
function makeSummer(order: 0 | 1, width: number): Summer {
  const lines = ['at |= 0; distance |= 0; let above = 0; let part = 0; let x = 0; let sum = 0;'];
  lines.push(`for (; at < wordsEnd; at += ${width}) {`);
  lines.push(wordsSource(width), 'above = 0; part = 0;');
  const count = order === 0 ? 1 : deltasPerLookup(width);
  for (let i = 0; i < 32; i += count) {
    lines.push(`x = ${valueSource(i * width, count * width)};`);
    if (order === 0) lines.push('part = (part + x) | 0;');
    else if (count === 1)
      lines.push('above = (above + ((x >>> 1) ^ -(x & 1))) | 0; part = (part + above) | 0;');
    else {
      lines.push(`x = steps[x]; part = (part + ${count} * above + (x >> 16)) | 0;`);
      lines.push('above = (above + ((x << 16) >> 16)) | 0;');
    }
  }
  if (order === 0) lines.push('sum += part;');
  else lines.push('sum += 32 * (distance >>> 0) + part; distance = (distance + above) | 0;');
  lines.push('}', 'total[0] += sum;', 'return distance;');
  return compileFunction(
    ['words', 'at', 'wordsEnd', 'distance', 'total', 'steps'],
    lines,
  ) as Summer;
}
