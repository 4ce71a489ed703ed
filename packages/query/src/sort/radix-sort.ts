/** A stable sort of rows by doubles without comparisons: one counting pass for each byte in which they differ. */
import type { Vector } from '@tdnode/common';
import type { SortColumn } from '../physical/nodes.ts';

/** The most rows that are sorted at once. */
export const MAX_RADIX_ROWS = 32_768;

const SIGN_BIT = 1 << 31;

/** A sort key with its values. */
export interface NumberKey extends SortColumn {
  readonly data: Float64Array;
}

/** Undefined unless all keys are doubles. */
export function numberKeys(
  keys: readonly SortColumn[],
  vectors: readonly (Vector | undefined)[],
): NumberKey[] | undefined {
  const numbers = keys.flatMap((key, i) => {
    const vector = vectors[i];
    return vector?.kind === 'f64' ? [{ data: vector.data, ...key }] : [];
  });
  return numbers.length === keys.length ? numbers : undefined;
}

/** The arrays that all sorts of a thread share. */
class Buffers {
  readonly doubles = new Float64Array(MAX_RADIX_ROWS);
  /** The low and the high half of each double. */
  readonly words = new Int32Array(this.doubles.buffer);
  readonly starts = new Int32Array(256);
  /** Positions in the rows: in their current order, and the target of the next pass. */
  order = new Uint32Array(MAX_RADIX_ROWS);
  spare = new Uint32Array(MAX_RADIX_ROWS);
}

let shared: Buffers | undefined;

/** Sorts row numbers in place. */
export function radixSort(rows: Uint32Array, keys: readonly NumberKey[]): void {
  const buffers = (shared ??= new Buffers());
  const count = rows.length;
  for (let i = 0; i < count; i++) buffers.order[i] = i;
  for (const key of keys.toReversed()) {
    encode(rows, key, buffers);
    for (const half of [0, 1]) {
      const differing = differingBits(buffers.words, half, count);
      for (let shift = 0; shift < 32; shift += 8)
        if (((differing >> shift) & 255) !== 0) sortByByte(buffers, half, shift, count);
    }
  }
  const { order, spare } = buffers;
  spare.set(rows);
  for (let i = 0; i < count; i++) rows[i] = spare[order[i]!]!;
}

/** Converts the values to 64 bits whose unsigned order is the key's. */
function encode(rows: Uint32Array, key: NumberKey, { doubles, words }: Buffers): void {
  const { data } = key;
  const reversal = key.descending ? -1 : 0;
  for (let i = 0; i < rows.length; i++) {
    const value = data[rows[i]!]!;
    doubles[i] = value + 0; // normalize -0
    const high = words[2 * i + 1]!;
    const negation = high >> 31;
    if (value === value) {
      words[2 * i]! ^= negation ^ reversal;
      words[2 * i + 1] = high ^ (negation | SIGN_BIT) ^ reversal;
    } else {
      words[2 * i] = reversal;
      words[2 * i + 1] = key.nullsHigh === true ? ~reversal : reversal;
    }
  }
}

function differingBits(words: Int32Array, half: number, count: number): number {
  const first = words[half]!;
  let bits = 0;
  for (let i = 1; i < count; i++) bits |= words[2 * i + half]! ^ first;
  return bits;
}

function sortByByte(buffers: Buffers, half: number, shift: number, count: number): void {
  const { words, starts, order, spare } = buffers;
  starts.fill(0);
  for (let i = 0; i < count; i++) starts[(words[2 * i + half]! >> shift) & 255]!++;
  for (let byte = 0, start = 0; byte < starts.length; byte++) {
    const rows = starts[byte]!;
    starts[byte] = start;
    start += rows;
  }
  for (let i = 0; i < count; i++) {
    const at = order[i]!;
    spare[starts[(words[2 * at + half]! >> shift) & 255]!++] = at;
  }
  buffers.order = spare;
  buffers.spare = order;
}
