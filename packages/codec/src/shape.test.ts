/**
 * Shapes round-trip their values, enforce their limits, and never accept a truncated or extended
 * message.
 */
import { TaosError } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { list, recursive } from './containers.ts';
import { decode, encode } from './encode.ts';
import { blob, bool, count, f64, oneOf, text, u8 } from './primitives.ts';
import type { Shape } from './shape.ts';
import { optional, struct, structOf, trailing } from './struct.ts';
import { union, variant } from './union.ts';

interface Item {
  readonly id: number;
  readonly ratio: number;
  readonly name: string;
  readonly flag: boolean;
  readonly color: 'red' | 'green';
  readonly note?: string;
  readonly bytes: Uint8Array;
}

test('a trailing field takes no bytes when it has no value', () => {
  const old = struct({ id: count });
  const later = struct({ id: count, note: trailing(text(10)) });
  expect(encode(later, { id: 7 })).toEqual(encode(old, { id: 7 }));
  expect(decode(later, encode(old, { id: 7 }))).toStrictEqual({ id: 7 });
  expect(decode(later, encode(later, { id: 7, note: 'x' }))).toEqual({ id: 7, note: 'x' });
  expect(() => decode(old, encode(later, { id: 7, note: 'x' }))).toThrow(TaosError);
  expect(() => struct({ note: trailing(u8), id: count })).toThrow('the last one');
});

test('nesting is limited', () => {
  const nested = recursive(3, (self) => list(self));
  expect(decode(nested, encode(nested, [[[[]]]]))).toEqual([[[[]]]]);
  expect(() => decode(nested, encode(nested, [[[[[]]]]]))).toThrow(TaosError);
  expect(() => decode(nested, new Uint8Array(1_000_000).fill(1))).toThrow(TaosError);
});

const item = structOf<Item>({
  id: count,
  ratio: f64,
  name: text(400),
  flag: bool,
  color: oneOf('red', 'green'),
  note: optional(text(400)),
  bytes: blob(100),
});

type Command =
  | { readonly kind: 'one'; readonly item: Item }
  | { readonly kind: 'none'; readonly why: number };

const command = union({ one: variant(0, { item }), none: variant(1, { why: u8 }) });
const commands = list(command, 20);

const anyItem: fc.Arbitrary<Item> = fc.record(
  {
    id: fc.maxSafeNat(),
    ratio: fc.double(),
    name: fc.string({ unit: 'binary', maxLength: 100 }),
    flag: fc.boolean(),
    color: fc.constantFrom('red' as const, 'green' as const),
    note: fc.string({ maxLength: 20 }),
    bytes: fc.uint8Array({ maxLength: 100 }),
  },
  { requiredKeys: ['id', 'ratio', 'name', 'flag', 'color', 'bytes'] },
);
const anyCommands: fc.Arbitrary<Command[]> = fc.array(
  fc.oneof(
    fc.record({ kind: fc.constant('one' as const), item: anyItem }),
    fc.record({ kind: fc.constant('none' as const), why: fc.nat(255) }),
  ),
  { maxLength: 20 },
);

test('values round-trip, and blobs are 8-byte aligned', async () => {
  await fc.assert(
    fc.property(anyCommands, (values) => {
      const back = decode(commands, encode(commands, values));
      expect(back).toEqual(values);
      for (const value of back)
        if (value.kind === 'one') expect(value.item.bytes.byteOffset % 8).toBe(0);
    }),
  );
});

test('a truncated message, or one with a trailing byte, is rejected', () => {
  const whole = encode(commands, [
    {
      kind: 'one',
      item: {
        id: 300,
        ratio: 0.5,
        name: 'ä',
        flag: true,
        color: 'green',
        note: 'n',
        bytes: new Uint8Array(9),
      },
    },
    { kind: 'none', why: 3 },
  ]);
  for (let end = 0; end < whole.length; end++)
    expect(() => decode(commands, whole.subarray(0, end)), `${end}`).toThrow(TaosError);
  expect(() => decode(commands, new Uint8Array([...whole, 0]))).toThrow(TaosError);
});

test('arbitrary bytes give a value or a TaosError, and a false length allocates nothing', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      try {
        decode(commands, bytes);
      } catch (error) {
        expect(error).toBeInstanceOf(TaosError);
      }
    }),
  );
  const claim = new Uint8Array([0xff, 0xff, 0xff, 0x7f]); // 268 million
  for (const shape of [text(10), blob(10), list(u8, 10)])
    expect(() => decode(shape as Shape<unknown>, claim)).toThrow(TaosError);
});

test('an oversized value is rejected when encoding', () => {
  expect(() => encode(text(3), 'four')).toThrow(TaosError);
  expect(() => encode(blob(3), new Uint8Array(4))).toThrow(TaosError);
  expect(() => encode(list(u8, 3), [1, 2, 3, 4])).toThrow(TaosError);
});
