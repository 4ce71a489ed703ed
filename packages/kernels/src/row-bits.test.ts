/** Tests of many rows, which go to kernels, and of few, which go to plain loops, agree with a test of each row. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { CHUNK_VALUES } from './chunk.ts';
import { ownInstance } from './instance.ts';
import { MAX_LITERAL_BYTES, markLiteral, type Anchor } from './literal-search.ts';
import { listBits, markCodes, markRange, wordsOf, type RowBits } from './row-bits.ts';
import { TEXT_BYTES } from './staging.ts';

const RUNS = { seed: 13, numRuns: 200 };
ownInstance();

const ranges = fc
  .tuple(fc.constantFrom(0, 0, 5, 32, 70), fc.constantFrom(1, 20, 63, 64, 333, CHUNK_VALUES))
  .map(([from, rows]) => ({ from, to: from + rows }));

function expectMarks(
  { from, to }: Omit<RowBits, 'bits'>,
  mark: (rows: RowBits) => void,
  passes: (row: number) => boolean,
): void {
  const bits = new Int32Array(wordsOf(to)).fill(0x5a5a5a5a);
  mark({ bits, from, to });
  const wrong: number[] = [];
  for (let row = from; row < to; row++)
    if (((bits[row >> 5]! >>> row) & 1) !== Number(passes(row))) wrong.push(row);
  expect(wrong).toEqual([]);
}

test('ranges', async () => {
  const number = fc.constantFrom(-Infinity, -1, -0, 0, 0.5, 2, Infinity);
  const values = fc.array(fc.oneof(number, fc.constant(NaN)), { minLength: 1, maxLength: 37 });
  await fc.assert(
    fc.property(values, number, number, ranges, (some, low, high, range) => {
      const data = new Float64Array(range.to).map((_, i) => some[i % some.length]!);
      expectMarks(
        range,
        (rows) => markRange(data, low, high, rows),
        (row) => data[row]! >= low && data[row]! <= high,
      );
    }),
    RUNS,
  );
});

test('codes', async () => {
  const sizes = fc.constantFrom(1, 7, 33, 128, 129, 300);
  const words = fc.int32Array({ minLength: 10, maxLength: 10 });
  await fc.assert(
    fc.property(sizes, words, fc.nat(999), ranges, (size, wanted, seed, range) => {
      const codes = new Int32Array(range.to).map((_, i) => (seed + i + ((i * i) >> 3)) % size);
      expectMarks(
        range,
        (rows) => markCodes(codes, wanted, size, rows),
        (row) => (wanted[codes[row]! >> 5]! & (1 << codes[row]!)) !== 0,
      );
    }),
    RUNS,
  );
});

test('lists of bits', async () => {
  const words = fc.array(fc.oneof(fc.integer(), fc.constantFrom(0, -1)), {
    maxLength: 130,
    size: 'max',
  });
  await fc.assert(
    fc.property(words, (bits) => {
      const into = new Uint32Array(32 * bits.length);
      const count = listBits(Int32Array.of(...bits, -1), bits.length, into);
      const expected = [...into.keys()].filter((row) => (bits[row >> 5]! & (1 << row)) !== 0);
      expect(into.subarray(0, count).join()).toBe(expected.join());
    }),
    RUNS,
  );
});

const HAS: Record<Anchor, (text: string, literal: string) => boolean> = {
  start: (text, literal) => text.startsWith(literal),
  end: (text, literal) => text.endsWith(literal),
  whole: (text, literal) => text === literal,
  anywhere: (text, literal) => text.includes(literal),
};
const anchors = fc.constantFrom<Anchor>('start', 'end', 'whole', 'anywhere');

function stringsOf(texts: readonly string[]): { offsets: Uint32Array; bytes: Uint8Array } {
  const offsets = new Uint32Array(texts.length + 1).fill(1);
  for (const [i, text] of texts.entries()) offsets[i + 1] = offsets[i]! + text.length;
  return { offsets, bytes: Buffer.from(`a${texts.join('')}`, 'latin1') };
}

test('literals', async () => {
  // Only letters may match the byte that differs in the bit of case.
  const unit = fc.constantFrom('a', 'a', 'A', 'b', '@', '`', '\xe1', '\xc1', 'ab'.repeat(7));
  const text = fc.string({ unit, maxLength: 5 });
  const texts = fc.array(text, { minLength: 1, maxLength: 41, size: 'max' });
  const literals = fc.string({ unit, maxLength: 3 }).map((one) => one.slice(0, MAX_LITERAL_BYTES));
  await fc.assert(
    fc.property(
      texts,
      literals,
      anchors,
      fc.boolean(),
      ranges,
      (some, literal, anchor, ignoresCase, range) => {
        const all = Array.from(
          { length: range.to },
          (_, i) => some[i % (some.length + 1)] ?? literal,
        );
        const bytes = Buffer.from(literal, 'latin1');
        const folded = (one: string): string => (ignoresCase ? one.replaceAll('A', 'a') : one);
        expectMarks(
          range,
          (rows) => markLiteral(stringsOf(all), { bytes, anchor, ignoresCase }, rows),
          (row) => HAS[anchor](folded(all[row]!), folded(literal)),
        );
      },
    ),
    { ...RUNS, numRuns: 400 },
  );
});

test.each(Object.keys(HAS) as Anchor[])('more text than is searched at a time: %s', (anchor) => {
  const lengths = [0, 30, 0, 90, 40];
  const texts = Array.from({ length: CHUNK_VALUES }, (_, i) => {
    const filler = 'n'.repeat(i === 700 || i === 3001 ? TEXT_BYTES : lengths[i % lengths.length]!);
    return [`${filler}needle`, `needle${filler}`, `${filler}nee`, `dle${filler}`][i % 4]!;
  });
  const literal = { bytes: Buffer.from('needle'), anchor, ignoresCase: false };
  expectMarks(
    { from: 0, to: texts.length },
    (rows) => markLiteral(stringsOf(texts), literal, rows),
    (row) => HAS[anchor](texts[row]!, 'needle'),
  );
});
