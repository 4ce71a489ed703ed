import { systemRandom } from '@tdnode/common';

/** The 32-bit words of a digest. */
export const DIGEST_WORDS = 4;
const BLOCK_BYTES = DIGEST_WORDS * 4;

/** Random, so that a sender cannot choose keys with the same digest. */
const SEED = Int32Array.from({ length: DIGEST_WORDS }, () => systemRandom.next() * 2 ** 32);

/** Pads a key that is shorter than a block. */
const short = new Uint8Array(BLOCK_BYTES);
const shortView = new DataView(short.buffer);

/** Hashes series keys to 128 bits, which stand for keys of typically ten times that size. */
export class KeyDigest {
  /** The result of the last `compute`. */
  readonly words = new Int32Array(DIGEST_WORDS);
  /** The keys of a request share their bytes, and so one view. */
  #bytes: Uint8Array = short;
  #view: DataView = shortView;

  compute(bytes: Uint8Array, from: number, to: number): void {
    if (to - from < BLOCK_BYTES) {
      for (let i = 0; i < BLOCK_BYTES; i++) short[i] = from + i < to ? bytes[from + i]! : 0;
      this.#hash(shortView, 0, 0);
      return;
    }
    if (bytes !== this.#bytes) {
      this.#bytes = bytes;
      this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    }
    this.#hash(this.#view, from, to - BLOCK_BYTES);
  }

  /** Lets go of the last request's bytes. */
  release(): void {
    this.#bytes = short;
    this.#view = shortView;
  }

  /** The last block may overlap the one before, so only keys of one length may be compared. */
  #hash(view: DataView, first: number, last: number): void {
    let a = SEED[0]!;
    let b = SEED[1]!;
    let c = SEED[2]!;
    let d = SEED[3]!;
    for (let next = first; next < last + BLOCK_BYTES; next += BLOCK_BYTES) {
      const at = Math.min(next, last);
      a = scrambled(a ^ view.getInt32(at, true));
      b = scrambled(b ^ view.getInt32(at + 4, true));
      c = scrambled(c ^ view.getInt32(at + 8, true));
      d = scrambled(d ^ view.getInt32(at + 12, true));
      // Mix each word into all four, reversibly, so that a difference in one word cannot be
      // cancelled by one word of the next block.
      a = (a + b + c + d) | 0;
      b = (b + a) | 0;
      c = (c + b) | 0;
      d = (d + c) | 0;
    }
    const { words } = this;
    words[0] = a;
    words[1] = b;
    words[2] = c;
    words[3] = d;
  }
}

function scrambled(word: number): number {
  const once = Math.imul(word, 0x85ebca6b);
  const twice = Math.imul(once ^ (once >>> 15), 0xc2b2ae35);
  return twice ^ (twice >>> 16);
}
