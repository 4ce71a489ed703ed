/**
 * Tests packed integers against a range without materializing them, producing one bit per row.
 * Order 0 packs values and order 1 their deltas (`packed-integers.ts`). One function per bit width
 * and order is generated on first use, as in `unpackers.ts`.
 */
import { compileFunction, valueSource, wordsSource } from './unpackers.ts';

/**
 * Tests the values packed in `words[at, wordsEnd)`, a multiple of 32, and writes their bits
 * starting at `bits[to]`. A value's distance is the value minus the range's lower bound, and the
 * value matches if that is at most `span` as an unsigned number. For order 1, `distance` is that of
 * the preceding value, and the last distance is returned. For order 0, it is the distance of a
 * packed 0.
 */
type RangeTester = (
  words: Int32Array,
  at: number,
  bits: Int32Array,
  to: number,
  distance: number,
  range: { readonly wordsEnd: number; readonly span: number },
) => number;

/** By order and width. */
const testers: readonly (RangeTester | undefined)[][] = [[], []];

/** Returns the tester for a bit width from 1 to 32. */
export function rangeTesterOf(order: 0 | 1, width: number): RangeTester {
  return (testers[order]![width] ??= makeTester(order, width));
}

/**
 * Generates the function. Each iteration reads 32 values from `width` words and writes one word of
 * bits.
 */
function makeTester(order: 0 | 1, width: number): RangeTester {
  const lines = ['at |= 0; to |= 0; distance |= 0; let x = 0; let passes = 0;'];
  lines.push('const { wordsEnd, span } = range;');
  lines.push(`for (; at < wordsEnd; at += ${width}, to++) {`);
  lines.push(wordsSource(width), 'passes = 0;');
  for (let i = 0; i < 32; i++) {
    lines.push(`x = ${valueSource(i * width, width)};`);
    if (order === 1) lines.push('distance = (distance + ((x >>> 1) ^ -(x & 1))) | 0;');
    const tested = order === 1 ? 'distance' : '(distance + x)';
    lines.push(`passes |= ((${tested} >>> 0) <= span) << ${i};`);
  }
  lines.push('bits[to] = passes;', '}', 'return distance;');
  const names = ['words', 'at', 'bits', 'to', 'distance', 'range'];
  return compileFunction(names, lines) as RangeTester;
}
