/**
 * Finds the order of `packed-integers.ts` that needs the fewest bits, and computes its residuals,
 * the numbers that are packed. The first few values of each mini-block give a lower bound of each
 * order's size, so usually only one order is computed in full.
 */
import { MINI_BLOCK, bitWidth, miniBlocks } from './bit-packing.ts';

/** The values of each mini-block from which the bounds are computed. */
const SAMPLE_ROWS = 12;

/** Writes the residuals of rows `[from, to)` to `out`, and returns their bitwise OR. */
type Transform = (
  values: Float64Array,
  from: number,
  to: number,
  out: Int32Array,
  origin: number,
) => number;

/** The residuals of one order, and the bit width of each mini-block. */
export interface Residuals {
  readonly order: number;
  readonly residuals: Int32Array;
  readonly widths: Uint8Array;
}

class Candidate implements Residuals {
  readonly order: number;
  residuals = new Int32Array(0);
  widths = new Uint8Array(0);
  /** The size of the packed residuals; a lower bound unless `isComplete`. */
  bits = 0;
  isComplete = false;
  readonly #transform: Transform;

  constructor(order: number, transform: Transform) {
    this.order = order;
    this.#transform = transform;
  }

  complete(values: Float64Array, rows: number, origin: number): void {
    if (this.residuals.length < rows) {
      this.residuals = new Int32Array(2 * rows);
      this.widths = new Uint8Array(miniBlocks(2 * rows));
    }
    this.bits = 0;
    for (let from = 0, block = 0; from < rows; from += MINI_BLOCK, block++) {
      const to = Math.min(from + MINI_BLOCK, rows);
      const width = bitWidth(this.#transform(values, from, to, this.residuals, origin));
      this.widths[block] = width;
      this.bits += (to - from) * width;
    }
    this.isComplete = true;
  }
}

const order0 = new Candidate(0, distances);
const order1 = new Candidate(1, deltas);
const order2 = new Candidate(2, secondDeltas);

/** The result is valid until the next call. Ties go to the lower order, which decodes faster. */
export function smallestResiduals(values: Float64Array, rows: number, origin: number): Residuals {
  setBounds(values, rows, origin);
  for (;;) {
    let best = order1.bits < order0.bits ? order1 : order0;
    if (order2.bits < best.bits) best = order2;
    if (best.isComplete) return best;
    best.complete(values, rows, origin);
  }
}

function setBounds(values: Float64Array, rows: number, origin: number): void {
  order0.bits = order1.bits = order2.bits = 0;
  order0.isComplete = order1.isComplete = order2.isComplete = false;
  for (let from = 0; from + SAMPLE_ROWS <= rows; from += MINI_BLOCK) {
    let previous = (values[from + 1]! - origin) | 0;
    let delta = (values[from + 1]! - values[from]!) | 0;
    let or0 = previous;
    let or1 = zigzag(delta);
    let or2 = 0;
    for (let i = from + 2, end = from + SAMPLE_ROWS; i < end; i++) {
      const distance = (values[i]! - origin) | 0;
      const next = (distance - previous) | 0;
      or0 |= distance;
      or1 |= zigzag(next);
      or2 |= zigzag((next - delta) | 0);
      previous = distance;
      delta = next;
    }
    const count = Math.min(MINI_BLOCK, rows - from);
    order0.bits += count * bitWidth(or0);
    order1.bits += count * bitWidth(or1);
    order2.bits += count * bitWidth(or2);
  }
}

function zigzag(value: number): number {
  return (value << 1) ^ (value >> 31);
}

function distances(
  values: Float64Array,
  from: number,
  to: number,
  out: Int32Array,
  origin: number,
): number {
  let bits = 0;
  for (let i = from | 0; i < to; i++) bits |= out[i] = (values[i]! - origin) | 0;
  return bits;
}

/** Value 0 has no delta, which counts as zero. */
function deltas(values: Float64Array, from: number, to: number, out: Int32Array): number {
  let bits = 0;
  let previous = values[Math.max(0, from - 1)]!;
  for (let i = from | 0; i < to; i++) {
    const value = values[i]!;
    bits |= out[i] = zigzag((value - previous) | 0);
    previous = value;
  }
  return bits;
}

/** Values 0 and 1 have no second-order delta, which counts as zero. */
function secondDeltas(values: Float64Array, from: number, to: number, out: Int32Array): number {
  let bits = 0;
  out[0] = out[1] = 0;
  for (let i = Math.max(2, from); i < to; i++) {
    const previous = values[i - 1]!;
    bits |= out[i] = zigzag((values[i]! - previous - (previous - values[i - 2]!)) | 0);
  }
  return bits;
}
