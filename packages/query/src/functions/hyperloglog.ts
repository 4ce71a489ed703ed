/**
 * `hyperloglog(column)`: the approximate number of distinct values, in bounded memory.
 *
 * A value's hash selects one of 2¹⁴ registers, which keeps the longest run of leading zeros seen in
 * the remaining bits. A slot starts as a sparse map of registers, since low cardinalities are
 * common, and switches to a dense array. The standard error is 0.8 %. Low cardinalities use linear
 * counting of the empty registers, which is nearly exact.
 */
import { SqlType } from '@tdnode/common';
import type { Vector } from '@tdnode/common';
import type { Aggregator, FunctionDefinition, RowRange } from './aggregator.ts';
import { fitsDouble, isNull, stringVector, wideValue } from './cells.ts';

const BITS = 14;
const REGISTERS = 1 << BITS;
const SPARSE_MAX = 1024;
const SCALE = 0.7213 / (1 + 1.079 / REGISTERS);

class Sketch {
  #sparse: Map<number, number> | undefined = new Map();
  #dense: Uint8Array | undefined;

  get isEmpty(): boolean {
    return this.#sparse?.size === 0;
  }

  get heldBytes(): number {
    return this.#dense?.length ?? this.#sparse!.size * 32;
  }

  set(register: number, rank: number): void {
    if (this.#dense !== undefined) {
      if (rank > this.#dense[register]!) this.#dense[register] = rank;
      return;
    }
    const sparse = this.#sparse!;
    if (rank > (sparse.get(register) ?? 0)) sparse.set(register, rank);
    if (sparse.size <= SPARSE_MAX) return;
    this.#dense = new Uint8Array(REGISTERS);
    for (const [at, known] of sparse) this.#dense[at] = known;
    this.#sparse = undefined;
  }

  /** Dense: all registers. Sparse: three bytes per non-empty register. */
  encode(): Uint8Array {
    if (this.#dense !== undefined) return this.#dense;
    const bytes = new Uint8Array(this.#sparse!.size * 3);
    let at = 0;
    for (const [register, rank] of this.#sparse!) {
      bytes[at++] = register & 255;
      bytes[at++] = register >> 8;
      bytes[at++] = rank;
    }
    return bytes;
  }

  merge(bytes: Uint8Array): void {
    if (bytes.length === REGISTERS) {
      for (let i = 0; i < REGISTERS; i++) if (bytes[i]! > 0) this.set(i, bytes[i]!);
      return;
    }
    for (let i = 0; i < bytes.length; i += 3)
      this.set(bytes[i]! | (bytes[i + 1]! << 8), bytes[i + 2]!);
  }

  estimate(): number {
    const ranks = this.#dense ?? [...this.#sparse!.values()];
    let empty = REGISTERS - ranks.length;
    let sum = empty;
    for (const rank of ranks) {
      if (rank === 0) empty++;
      sum += 2 ** -rank;
    }
    const raw = (SCALE * REGISTERS * REGISTERS) / sum;
    const isFew = raw <= 2.5 * REGISTERS && empty > 0;
    return Math.round(isFew ? REGISTERS * Math.log(REGISTERS / empty) : raw);
  }
}

const scratch = new DataView(new ArrayBuffer(8));

/** The MurmurHash3 finalizer, which mixes all 32 bits. */
function mixed(value: number): number {
  let hash = value;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

/**
 * Adds a value given as two 32-bit words. Of its 64-bit hash, 14 bits choose the register and 50
 * give the leading zeros.
 */
function addHash(sketch: Sketch, a: number, b: number): void {
  const high = mixed(a ^ Math.imul(b, 0x9e3779b1));
  const low = mixed(b ^ Math.imul(high, 0x27d4eb2f));
  const rest = high >>> BITS;
  const zeros = rest !== 0 ? Math.clz32(rest) - BITS : 32 - BITS + Math.clz32(low);
  sketch.set(high & (REGISTERS - 1), zeros + 1);
}

class HyperLogLog implements Aggregator {
  readonly #sketches: Sketch[] = [];
  #held = 0;

  grow(slots: number): void {
    while (this.#sketches.length < slots) this.#sketches.push(new Sketch());
  }

  add(slot: number, input: Vector, { from, to }: RowRange): void {
    const sketch = this.#sketches[slot]!;
    this.#held -= sketch.heldBytes;
    for (let i = from; i < to; i++) if (!isNull(input, i)) this.#addRow(sketch, input, i);
    this.#held += sketch.heldBytes;
  }

  #addRow(sketch: Sketch, input: Vector, row: number): void {
    if (input.kind === 'str') {
      let a = 0x811c9dc5;
      let b = 0;
      for (let at = input.offsets[row]!; at < input.offsets[row + 1]!; at++) {
        a = Math.imul(a ^ input.bytes[at]!, 0x01000193);
        b = Math.imul(b + input.bytes[at]! + 1, 0x5bd1e995);
      }
      return addHash(sketch, a, b);
    }
    // An integer hashes alike in f64 and i64 vectors. One that a double cannot represent is hashed
    // by its 64 bits.
    const exact =
      input.kind === 'f64' ? input.data[row]! : wideValue(input.data[row]!, input.unsigned);
    if (typeof exact === 'number' || fitsDouble(exact)) scratch.setFloat64(0, Number(exact) + 0);
    else scratch.setBigUint64(0, BigInt.asUintN(64, exact));
    addHash(sketch, scratch.getInt32(0), scratch.getInt32(4));
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    return [
      stringVector(
        this.#sketches.slice(0, slots).map((sketch) => sketch.encode()),
        slots,
      ),
    ];
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [states] = partial;
    if (states?.kind !== 'str') return false;
    const sketch = this.#sketches[slot]!;
    this.#held -= sketch.heldBytes;
    sketch.merge(states.bytes.subarray(states.offsets[row], states.offsets[row + 1]));
    this.#held += sketch.heldBytes;
    return false;
  }

  hasResult(slot: number): boolean {
    return !this.#sketches[slot]!.isEmpty;
  }

  result(slots: number): Vector {
    const data = Float64Array.from(this.#sketches.slice(0, slots), (sketch) => sketch.estimate());
    return { kind: 'f64', data, nullCount: 0 };
  }

  heldBytes(): number {
    return this.#held;
  }
}

export const hyperloglog: FunctionDefinition = {
  name: 'hyperloglog',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onSupertables: 'yes',
  order: 'any',
  seesNull: false,
  ofNoRows: 0,
  carries: false,
  splits: 'no',
  doc: {
    usage: 'hyperloglog(column)',
    description: 'Approximate number of distinct values, usually within 1 %. Uses 16 KB per group.',
    statistics: 'none',
    example: 'select hyperloglog(a) from st',
  },
  partialColumns: 1,
  accepts: () => true,
  result: () => ({ type: SqlType.BIGINT, bytes: 8 }),
  create: () => new HyperLogLog(),
};
