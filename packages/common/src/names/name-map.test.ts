import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { NameMap } from './name-map.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

function set(map: NameMap, name: string, value: number): number {
  const raw = bytes(name);
  return map.set(raw, 0, raw.length, value);
}

function find(map: NameMap, name: string): number {
  const raw = bytes(`<${name}>`);
  return map.find(raw, 1, raw.length - 1);
}

function findFolded(map: NameMap, name: string): number {
  const raw = bytes(`<${name}>`);
  return map.findFolded(raw, 1, raw.length - 1);
}

test('finds names byte for byte, folded ones whatever their case, inside a larger buffer', () => {
  const map = new NameMap();
  expect(set(map, 'd1001', 7)).toBe(-1);
  expect(set(map, 'D1001', 9)).toBe(-1);
  expect(find(map, 'd1001')).toBe(7);
  expect(find(map, 'D1001')).toBe(9);
  expect(findFolded(map, 'D1001')).toBe(7);
  expect(findFolded(map, 'd1001')).toBe(7);
  expect(find(map, 'D1001x')).toBe(-1);
  expect(map.delete(bytes('D1001'), 0, 5)).toBe(9);
  expect(findFolded(map, 'D1001')).toBe(7);
  expect(find(map, 'd100')).toBe(-1);
  expect(find(map, 'd10012')).toBe(-1);
  expect(set(map, 'd1001', 8)).toBe(7);
  expect(map.size).toBe(1);
});

test('behaves like a Map under any sequence of set, delete and find', async () => {
  const name = fc.stringMatching(/^[a-zA-Z0-9_]{0,6}$/);
  const step = fc.oneof(
    fc.record({ op: fc.constant('set' as const), name, value: fc.nat(1e6) }),
    fc.record({ op: fc.constant('delete' as const), name, value: fc.constant(0) }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 400 }), (steps) => {
      const map = new NameMap();
      const model = new Map<string, number>();
      for (const { op, name, value } of steps) {
        const key = name;
        const before = model.get(key) ?? -1;
        if (op === 'set') {
          expect(set(map, name, value)).toBe(before);
          model.set(key, value);
        } else {
          expect(map.delete(bytes(name), 0, name.length)).toBe(before);
          model.delete(key);
        }
      }
      expect(map.size).toBe(model.size);
      for (const [key, value] of model) {
        expect(find(map, key)).toBe(value);
        expect(findFolded(map, key)).toBe(model.get(key.toLowerCase()) ?? -1);
      }
    }),
  );
});

test('a hundred thousand names take few bytes each', () => {
  const map = new NameMap();
  for (let i = 0; i < 100_000; i++) set(map, `d${i}`, i);
  for (let i = 0; i < 100_000; i += 997) expect(findFolded(map, `D${i}`)).toBe(i);
  expect(map.byteSize / map.size).toBeLessThan(50);
});

test('memory stays bounded under insertions and deletions', () => {
  const map = new NameMap();
  for (let i = 0; i < 200_000; i++) {
    set(map, `t${i}`, i);
    if (i >= 100) {
      const old = bytes(`t${i - 100}`);
      expect(map.delete(old, 0, old.length)).toBe(i - 100);
    }
  }
  expect(map.size).toBe(100);
  expect(map.byteSize).toBeLessThan(20_000);
});

test('truncate removes the newest names, and leaves the others findable among deleted ones', () => {
  const map = new NameMap();
  const names = Array.from({ length: 3000 }, (_, i) => `t${i}`);
  const isDeleted = (i: number): boolean => i % 7 === 0;
  for (const end of [2000, 100, 2999, 0]) {
    for (const [i, name] of names.entries()) {
      if (find(map, name) < 0) set(map, name, i);
      if (isDeleted(i)) map.delete(bytes(name), 0, name.length);
    }
    map.truncate(end);
    const expected = names.map((_, i) => (i >= end || isDeleted(i) ? -1 : i));
    expect(names.map((name) => find(map, name))).toEqual(expected);
    expect(map.size).toBe(expected.filter((value) => value >= 0).length);
  }
  expect(map.nameBytes).toBe(0);
});
