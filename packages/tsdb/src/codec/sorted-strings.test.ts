/** Columns of strings in segment format 4: what they return, their size, and what damage does to them. */
import { SqlType, seededRandom, type CodedColumn } from '@tdnode/common';
import { expect, test } from 'vitest';
import { stringVector, valuesOf } from '../../test/string-vector.ts';
import { AlignedBytes } from './aligned-bytes.ts';
import { decodeColumn, decodeDictionary } from './column-decoder.ts';
import { ColumnEncoder } from './column-encoder.ts';
import { Encoding, UnknownEncoding } from './column-format.ts';
import { ColumnScratch } from './column-scratch.ts';
import { isDeflated } from './deflate.ts';
import { MAX_VALUE_BYTES } from './front-coding.ts';

type Text = string | null;

const ROWS = 4096;
const encoder = new ColumnEncoder();
const scratch = new ColumnScratch();
let random = seededRandom(0);

const below = (limit: number): number => Math.floor(random.next() * limit);
const pick = <T>(values: readonly T[]): T => values[below(values.length)]!;
const skewed = (limit: number): number => Math.floor(random.next() ** 4 * limit);
const hex = (length: number): string =>
  Array.from({ length }, () => below(16).toString(16)).join('');
const address = (n: number): string => `10.${n >> 16}.${(n >> 8) & 255}.${n & 255}`;

function encode(values: readonly Text[], comp: 1 | 2 = 2, mayUseSorted = true): AlignedBytes {
  const out = new AlignedBytes(0);
  const job = { type: SqlType.BINARY, rows: values.length, comp, mayUseSorted };
  encoder.encode(out, stringVector(values), job);
  return out;
}

function decode(source: AlignedBytes, rows: number): unknown[] {
  const shape = { type: SqlType.BINARY, rows, nullCount: -1 };
  return valuesOf(decodeColumn(source, 0, shape, scratch), rows);
}

function coded(values: readonly Text[]): CodedColumn {
  return decodeDictionary(encode(values), 0, values.length, scratch)!;
}

/** Values of few letters, so that they share prefixes of every length, and some are prefixes of others. */
function someValues(count: number, maxLength: number): Text[] {
  const letters = pick(['a', 'ab', '\0a\u00ff', '0123456789']).split('');
  const values: Text[] = [pick(['', null, 'a'])];
  while (values.length < count) {
    const base = pick(values) ?? '';
    const stem = base.slice(0, pick([base.length, below(base.length)]));
    const ending = pick(letters).repeat(pick([1, 1, below(maxLength)])) + pick(letters);
    values.push((stem + ending).slice(0, maxLength));
  }
  return values;
}

/** Stretches of random rows, of one value, and of rows that repeat earlier ones. */
function someRows(values: readonly Text[], rows: number): Text[] {
  const column: Text[] = [pick(values)];
  const longest = pick([1, 8, 100, rows]);
  while (column.length < rows) {
    const distance = pick([0, 1, 1 + below(column.length), Math.min(3, column.length)]);
    for (let left = 1 + below(longest); left > 0; left--)
      column.push(distance === 0 ? pick(values) : column.at(-distance)!);
  }
  return column.slice(0, rows);
}

test('any column round-trips, and its dictionary has its distinct values in order', () => {
  let sortedColumns = 0;
  for (let seed = 1; seed <= 300; seed++) {
    random = seededRandom(seed);
    const rows = pick([
      1 + below(100),
      1 + below(1000),
      1 + below(1000),
      pick([4096, 4097, 10_000]),
    ]);
    const values = someValues(pick([1, 2, 20, 600, rows]), pick([3, 20, 40, 300]));
    const column = someRows(values, rows);
    const source = encode(column, pick([1, 2] as const));
    expect(decode(source, rows), `seed ${seed}`).toEqual(column);
    const dictionary = decodeDictionary(source, 0, rows, scratch);
    if (dictionary === undefined) continue;
    sortedColumns++;
    const texts: Text[] = [...new Set(column)].filter((value) => value !== null).toSorted();
    const expected = column.includes(null) ? [...texts, null] : texts;
    expect(valuesOf(dictionary.values, dictionary.size), `seed ${seed}`).toEqual(expected);
  }
  expect(sortedColumns).toBeGreaterThan(150);
});

test.each([
  [MAX_VALUE_BYTES, Encoding.SORTED],
  [MAX_VALUE_BYTES + 1, Encoding.STRINGS],
])('values of %i bytes round-trip', (length, encoding) => {
  const column = Array.from({ length: 40 }, (_, i) => String(i % 10).padStart(length, 'x'));
  const source = encode(column);
  expect(source.bytes[0]).toBe(encoding);
  expect(decode(source, column.length)).toEqual(column);
});

test('thousands of values that are each a prefix of the next are sorted', () => {
  const column = Array.from({ length: 3000 }, (_, i) => 'a'.repeat((i * 7) % 3000));
  const source = encode(column);
  expect(source.bytes[0]).toBe(Encoding.SORTED);
  expect(decode(source, column.length)).toEqual(column);
});

const message = (i: number): string =>
  `request from ${address(below(300_000))} took ${below(10 ** (1 + (i % 7)))} ms${' and was retried'.repeat(below(3))}`;
const path = (n: number): string => `/api/${['items', 'users', 'orders'][n % 3]}/${n}`;

test.each<[string, 'sorted' | 'deflated' | 'both', number, (row: number) => Text]>([
  ['paths', 'sorted', 3.7, () => path(skewed(20_000))],
  ['addresses', 'sorted', 4.5, () => address(skewed(300_000))],
  ['a constant', 'sorted', 0.02, () => 'ok'],
  ['states that last', 'sorted', 0.1, (row) => ['run', 'idle', 'fault'][(row >> 6) % 3]!],
  ['a cycle', 'sorted', 0.1, (row) => `sensor ${row % 37}`],
  ['rare values between NULLs', 'sorted', 0.15, () => (below(50) === 0 ? 'alarm' : null)],
  ['long values that repeat', 'both', 1.6, () => `${below(200)} is not a known code of an error`],
  ['log messages', 'deflated', 13, message],
  ['JSON', 'deflated', 9, (row) => JSON.stringify({ row, user: `u${below(10_000)}`, isNew: true })],
  ['UUIDs', 'deflated', 22, () => [8, 4, 4, 4, 12].map(hex).join('-')],
  ['random digits', 'deflated', 3.5, () => String(below(1e6))],
])('%s are %s, and take under %d bytes a row', (_, form, most, valueAt) => {
  random = seededRandom(1);
  const source = encode(Array.from({ length: ROWS }, (_value, row) => valueAt(row)));
  expect(source.bytes[0]).toBe(form === 'deflated' ? Encoding.STRINGS : Encoding.SORTED);
  expect(isDeflated(source, 0)).toBe(form !== 'sorted');
  expect(source.size / ROWS).toBeLessThan(most);
});

test('log messages are deflated in earlier formats too', () => {
  random = seededRandom(1);
  const messages = Array.from({ length: ROWS }, (_, row) => message(row));
  expect(encode(messages, 2, false).size / ROWS).toBeLessThan(13);
});

test('blocks share a short dictionary exactly if their values are the same', () => {
  const columnOf = (values: readonly Text[]): Text[] =>
    Array.from({ length: 300 }, (_, row) => values[row % values.length]!);
  const first = coded(columnOf(['run', 'idle'])).values;
  expect(coded(columnOf(['run', 'idle', null])).values).not.toBe(first);
  expect(coded(columnOf(['run', 'idly'])).values).not.toBe(first);
  expect(coded(columnOf(['idle', 'idle', 'run'])).values).toBe(first);
  expect(valuesOf(first, 2)).toEqual(['idle', 'run']);
});

test.each<[string, boolean, (row: number) => Text]>([
  ['sorted paths', true, () => (below(9) === 0 ? null : path(skewed(300)))],
  ['sorted runs and cycles', true, (row) => `s${row < 200 ? row >> 4 : row % 7}`],
  ['a deflated dictionary', true, () => `${below(50)} is not a known code of an error`],
  ['an unsorted dictionary', false, () => (below(9) === 0 ? null : hex(1))],
  ['plain strings', true, () => String.fromCharCode(below(256), below(256))],
])(
  'any damaged byte of %s is refused, or gives strings of a bounded size',
  (_, isSorted, valueAt) => {
    random = seededRandom(1);
    const rows = 400;
    const column = Array.from({ length: rows }, (_value, row) => valueAt(row));
    const source = encode(column, isSorted ? 2 : 1, isSorted);
    let refusals = 0;
    for (let at = 0; at < source.size; at++) {
      for (const flipped of [0x01, 0x80, 0xff]) {
        source.bytes[at]! ^= flipped;
        try {
          const shape = { type: SqlType.BINARY, rows, nullCount: -1 };
          const vector = decodeColumn(source, 0, shape, scratch);
          expect(vector.kind === 'str' && vector.offsets[rows]).toBeLessThan(
            rows * source.capacity,
          );
        } catch (error) {
          if (!(error instanceof UnknownEncoding)) throw error;
          refusals++;
        }
        source.bytes[at]! ^= flipped;
      }
    }
    expect(refusals).toBeGreaterThan(10);
    expect(decode(source, rows)).toEqual(column);
  },
);
