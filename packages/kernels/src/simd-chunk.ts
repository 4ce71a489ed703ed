import type { Chunk, Scaling } from './chunk.ts';
import type { Instance } from './instance.ts';

/** A chunk in the memory of the WebAssembly kernels. */
export class SimdChunk implements Chunk {
  readonly integers: Int32Array;
  readonly widths: Uint8Array;
  readonly #instance: Instance;
  /** The address of `integers`. */
  readonly #at: number;

  constructor(instance: Instance) {
    this.integers = instance.integers;
    this.widths = instance.widths;
    this.#instance = instance;
    this.#at = instance.integers.byteOffset;
  }

  unpack(words: Int32Array, count: number): void {
    const { kernels, packed } = this.#instance;
    packed.set(words);
    kernels.unpack(packed.byteOffset, this.widths.byteOffset, this.#at, this.#at + 4 * count);
  }

  addUp(count: number, start: number, isZigzag: boolean): number {
    this.#instance.kernels.addUp(this.#at, this.#at + 4 * count, start, isZigzag ? 1 : 0);
    return this.integers[count - 1]!;
  }

  toDoubles(from: number, to: number, scaling: Scaling, out: Float64Array, at: number): void {
    const { kernels, buffer, results } = this.#instance;
    const { origin, by, isFloat } = scaling;
    const isInPlace = out.buffer === buffer;
    const target = isInPlace ? out.byteOffset + 8 * (at + from) : results.byteOffset;
    const first = this.#at + 4 * from;
    const end = this.#at + 4 * to;
    if (isFloat) kernels.toFloats(first, end, target, origin, by);
    else if (by === 1) kernels.toIntegers(first, end, target, origin);
    else kernels.toDoubles(first, end, target, origin, by);
    if (!isInPlace) out.set(results.subarray(0, to - from), at + from);
  }

  testRange(count: number, least: number, span: number, bits: Int32Array, at: number): void {
    const { kernels, bits: own } = this.#instance;
    kernels.testRange(this.#at, this.#at + 4 * count, own.byteOffset, least, span);
    if (count % 32 !== 0) own[count >> 5]! &= ~(-1 << (count % 32));
    bits.set(own.subarray(0, (count + 31) >> 5), at);
  }

  sum(from: number, to: number): number {
    return this.#instance.kernels.sumIntegers(this.#at + 4 * from, this.#at + 4 * to);
  }
}
