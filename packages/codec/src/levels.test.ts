/**
 * A build with a newer declaration must exchange and store exactly the same bytes as an older one,
 * until a value needs the addition.
 */
import { ByteWriter, CorruptionError } from '@tdnode/common';
import { expect, test } from 'vitest';
import { list } from './containers.ts';
import { decode, decodeStored, encode, withOwnLevel } from './encode.ts';
import { nameFrom, string, u8 } from './primitives.ts';
import type { Shape } from './shape.ts';
import { advisory, since, struct } from './struct.ts';
import { union, variant } from './union.ts';

const older = union({ put: variant(1, { items: list(struct({ id: u8 })), name: string }) });
const newer = union({
  put: variant(1, {
    items: list(struct({ scale: since(40, u8), id: u8, hint: advisory(41, u8) })),
    name: string,
  }),
  drop: variant(2, { id: u8 }, { since: 42 }),
});

const plain = { kind: 'put', items: [{ id: 1 }, { id: 2 }], name: 'n' };
const scaled = { ...plain, items: [{ id: 1 }, { id: 2, scale: 0 }] };
const hinted = { ...plain, items: [{ id: 1, hint: 5 }, { id: 2 }] };
const dropped = { kind: 'drop', id: 1 };

function stored(shape: Shape<unknown>, value: unknown): Uint8Array {
  const writer = new ByteWriter();
  withOwnLevel(shape).write(writer, value, 0);
  return writer.copy();
}

test('below its level, an addition changes neither bytes nor fingerprint', () => {
  expect(newer.levels).toEqual([40, 41, 42]);
  expect(newer.describe(39)).toBe(older.describe(39));
  expect(new Set([39, 40, 41, 42].map((level) => newer.describe(level))).size).toBe(4);
  expect(encode(newer, plain, 39)).toEqual(encode(older, plain, 39));
  expect(decode(newer, encode(older, plain, 39), 39)).toStrictEqual(plain);
});

test.each([
  [scaled, 40],
  [dropped, 42],
])('a value that needs an addition is rejected below its level', (value, level) => {
  expect(newer.levelOf(value)).toBe(level);
  expect(() => encode(newer, value, level - 1)).toThrow(
    expect.objectContaining({ code: 256, detail: expect.stringContaining(`level ${level}`) }),
  );
  for (const at of [level, 42]) expect(decode(newer, encode(newer, value, at), at)).toEqual(value);
});

test('writing a field below its level without the check fails instead of losing it', () => {
  expect(() => newer.write(new ByteWriter(), scaled, 39)).toThrow('at its level or above');
});

test('an advisory field is dropped below its level', () => {
  expect(decode(newer, encode(newer, hinted, 40), 40)).toStrictEqual(plain);
  expect(decode(newer, encode(newer, hinted, 41), 41)).toStrictEqual(hinted);
});

test('stored values have the bytes of the oldest level that can hold them', () => {
  expect(stored(newer, plain)).toEqual(stored(older, plain));
  for (const value of [plain, scaled, dropped])
    expect(decodeStored(withOwnLevel(newer), stored(newer, value), 'record')).toStrictEqual(value);
  const read = (): unknown => decodeStored(withOwnLevel(older), stored(newer, scaled), 'record');
  expect(read).toThrow(CorruptionError);
  expect(read).toThrow('written by a newer release, at feature level 40');
});

test('a name has the level of its list, and an unlisted name has none', () => {
  const names = nameFrom({ 35: ['abs'], 40: ['cbrt'] });
  expect(['abs', 'cbrt', 'other'].map((name) => names.levelOf(name))).toEqual([35, 40, Infinity]);
  expect(() => encode(names, 'cbrt', 35)).toThrow(expect.objectContaining({ code: 256 }));
  expect(() => encode(names, 'other', 40)).toThrow(expect.objectContaining({ code: 14 }));
  expect(() => decode(names, encode(names, 'cbrt', 40), 35)).toThrow(
    expect.objectContaining({ code: 14 }),
  );
});

test('two variants cannot share a tag', () => {
  expect(() => union({ a: variant(1, {}), b: variant(1, {}) })).toThrow('its own tag');
});
