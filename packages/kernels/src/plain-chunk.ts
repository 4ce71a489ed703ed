import { CHUNK_VALUES, MINI_BLOCK, type Chunk, type Scaling } from './chunk.ts';

/** A chunk with plain loops, for processors without vector instructions. Tests compare the two. */
export class PlainChunk implements Chunk {
  readonly integers = new Int32Array(CHUNK_VALUES);
  readonly widths = new Uint8Array(CHUNK_VALUES / MINI_BLOCK);

  unpack(words: Int32Array, count: number): void {
    const { integers, widths } = this;
    for (let from = 0, bit = 0; from < count; from += MINI_BLOCK) {
      const width = widths[from / MINI_BLOCK]!;
      const mask = width === 32 ? -1 : ~(-1 << width);
      const to = Math.min(count, from + MINI_BLOCK);
      for (let i = from; i < to; i++, bit += width) {
        const at = bit >>> 5;
        const low = at < words.length ? words[at]! : 0;
        const high = at + 1 < words.length ? words[at + 1]! : 0;
        // Shift in two steps, because JavaScript treats a shift by 32 as a shift by 0.
        integers[i] = ((low >>> bit) | ((high << 1) << ~bit)) & mask;
      }
    }
  }

  addUp(count: number, start: number, isZigzag: boolean): number {
    const { integers } = this;
    let sum = start;
    for (let i = 0; i < count; i++) {
      const x = integers[i]!;
      sum = (sum + (isZigzag ? (x >>> 1) ^ -(x & 1) : x)) | 0;
      integers[i] = sum;
    }
    return sum;
  }

  toDoubles(from: number, to: number, scaling: Scaling, out: Float64Array, at: number): void {
    const { integers } = this;
    const { origin, by, isFloat } = scaling;
    for (let i = from; i < to; i++) {
      const integer = origin + (integers[i]! >>> 0);
      out[at + i] = isFloat ? Math.fround(integer * by) : integer / by;
    }
  }

  testRange(count: number, least: number, span: number, bits: Int32Array, at: number): void {
    const { integers } = this;
    bits.fill(0, at, at + ((count + 31) >> 5));
    for (let i = 0; i < count; i++)
      bits[at + (i >> 5)]! |= +((integers[i]! - least) >>> 0 <= span) << (i & 31);
  }

  sum(from: number, to: number): number {
    const { integers } = this;
    let sum = 0;
    for (let i = from; i < to; i++) sum += integers[i]! >>> 0;
    return sum;
  }
}
