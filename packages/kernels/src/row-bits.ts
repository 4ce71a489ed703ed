/**
 * Tests of rows that give one bit each. Many rows go to a kernel, and few to a plain loop, which
 * does not branch on values: `+(a >= b)` compiles to a flag.
 */
import { CHUNK_VALUES } from './chunk.ts';
import { runningInstance, type Instance } from './instance.ts';
import { MIN_STAGED_ROWS, addressOfRows } from './staging.ts';

/**
 * The rows `[from, to)` that a test covers. It sets bit `row & 31` of `bits[row >> 5]` for each row
 * that passes, and clears it for each that fails. The bits of rows outside the range are
 * unspecified.
 */
export interface RowBits {
  readonly bits: Int32Array;
  readonly from: number;
  readonly to: number;
}

/** The most values whose bits fit in one 128-bit vector. */
const MAX_KERNEL_CODES = 128;

/** The words that hold the bits of so many rows. */
export function wordsOf(rows: number): number {
  return (rows + 31) >> 5;
}

function instanceFor({ from, to }: RowBits): Instance | undefined {
  return to - from < MIN_STAGED_ROWS || to > CHUNK_VALUES ? undefined : runningInstance();
}

/** Copies the words that a kernel has written for the rows from `first`, a multiple of 32. */
function takeBits({ staging }: Instance, { bits, to }: RowBits, first: number): void {
  const written = staging.bits;
  const firstWord = first >> 5;
  const words = wordsOf(to) - firstWord;
  for (let i = 0; i < words; i++) bits[firstWord + i] = written[i]!;
}

/** Marks the rows whose value lies in the closed range. NaN never does. */
export function markRange(data: Float64Array, low: number, high: number, rows: RowBits): void {
  const { bits, from, to } = rows;
  const own = instanceFor(rows);
  if (own !== undefined) {
    const first = from & ~31;
    const at = addressOfRows(own.staging, 0, data, first, to);
    own.kernels.markRange(at, at + 8 * (to - first), own.staging.bits.byteOffset, low, high);
    takeBits(own, rows, first);
    return;
  }
  for (let row = from; row < to;) {
    const at = row >> 5;
    const end = Math.min(to, (at + 1) << 5);
    let word = 0;
    for (; row < end; row++) word |= (+(data[row]! >= low) & +(data[row]! <= high)) << row;
    bits[at] = word;
  }
}

/** Marks the rows whose code, which is below `size`, has its bit set in `wanted`. */
export function markCodes(
  codes: Int32Array,
  wanted: Int32Array,
  size: number,
  rows: RowBits,
): void {
  const { bits, from, to } = rows;
  const own = size > MAX_KERNEL_CODES ? undefined : instanceFor(rows);
  if (own !== undefined) {
    const { integers, bits: written } = own.staging;
    const first = from & ~31;
    let at = codes.byteOffset + 4 * first;
    if (codes.buffer !== own.buffer) {
      integers.set(codes.subarray(first, to));
      at = integers.byteOffset;
    }
    // The kernel reads the wanted bits before it writes over them.
    for (let i = 0; i < wordsOf(size); i++) written[i] = wanted[i]!;
    own.kernels.markCodes(at, at + 4 * (to - first), written.byteOffset, written.byteOffset);
    takeBits(own, rows, first);
    return;
  }
  for (let row = from; row < to;) {
    const at = row >> 5;
    const end = Math.min(to, (at + 1) << 5);
    let word = 0;
    for (; row < end; row++) {
      const code = codes[row]!;
      word |= ((wanted[code >> 5]! >>> code) & 1) << row;
    }
    bits[at] = word;
  }
}

/** Writes the numbers of the bits that are set in the first `words` words to `into`; returns how many. */
export function listBits(bits: Int32Array, words: number, into: Uint32Array): number {
  const own = instanceFor({ bits, from: 0, to: 32 * words });
  if (own !== undefined) {
    const { integers, bits: copy } = own.staging;
    for (let i = 0; i < words; i++) copy[i] = bits[i]!;
    // The kernel reads two words at a time.
    copy[words] = 0;
    const at = copy.byteOffset;
    const end = own.kernels.listBits(at, at + 4 * words, integers.byteOffset);
    const count = (end - integers.byteOffset) >> 2;
    into.set(integers.subarray(0, count));
    return count;
  }
  let count = 0;
  for (let i = 0; i < words; i++)
    for (let word = bits[i]!; word !== 0; word &= word - 1)
      into[count++] = i * 32 + 31 - Math.clz32(word & -word);
  return count;
}
