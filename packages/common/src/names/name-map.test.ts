import fc from 'fast-check';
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

test('reserve allocates the same capacity as inserting one by one', () => {
  const [grown, reserved] = [new NameMap(), new NameMap()];
  set(reserved, 'first', 0);
  reserved.reserve(2999);
  const { byteSize } = reserved;
  set(grown, 'first', 0);
  for (let i = 1; i < 3000; i++) for (const map of [grown, reserved]) set(map, `t${i}`, i);
  expect(find(reserved, 'first')).toBe(0);
  expect(find(reserved, 't2999')).toBe(2999);
  expect(reserved.byteSize).toBe(grown.byteSize);
  expect(reserved.byteSize - byteSize).toBeLessThan(64 * 1024); // the names themselves
});

test('visits names in order of insertion', () => {
  const map = new NameMap();
  for (const [i, name] of ['b', 'a', 'c'].entries()) set(map, name, i);
  map.delete(bytes('a'), 0, 1);
  const seen: string[] = [];
  map.forEach((name, value) => seen.push(`${new TextDecoder().decode(name)}=${value}`));
  expect(seen).toEqual(['b=0', 'c=2']);
});

test('behaves like a Map under any sequence of set, delete, deleteWhere and find', () => {
  const name = fc.stringMatching(/^[a-zA-Z0-9_]{0,6}$/);
  const step = fc.oneof(
    fc.record({ op: fc.constant('set' as const), name, value: fc.nat(1e6) }),
    fc.record({ op: fc.constant('delete' as const), name, value: fc.constant(0) }),
    fc.record({
      op: fc.constant('deleteWhere' as const),
      name,
      value: fc.integer({ min: 2, max: 5 }),
    }),
  );
  fc.assert(
    fc.property(fc.array(step, { maxLength: 400 }), (steps) => {
      const map = new NameMap();
      const model = new Map<string, number>();
      for (const { op, name, value } of steps) {
        const key = name;
        const before = model.get(key) ?? -1;
        if (op === 'set') {
          expect(set(map, name, value)).toBe(before);
          model.set(key, value);
        } else if (op === 'deleteWhere') {
          map.deleteWhere((one) => one % value === 0);
          for (const [other, one] of model) if (one % value === 0) model.delete(other);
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

test('addAll and findCommon agree with single operations, also after deletions', () => {
  const names = fc.uniqueArray(fc.stringMatching(/^[a-f]{1,4}$/), { maxLength: 150, size: 'max' });
  const mapOf = (all: readonly string[], deleted: number): NameMap => {
    const map = new NameMap();
    all.forEach((name, value) => set(map, name, value));
    for (const name of all.slice(0, deleted)) map.delete(bytes(name), 0, name.length);
    return map;
  };
  fc.assert(
    fc.property(names, names, fc.nat(40), (own, others, deleted) => {
      const map = mapOf(own, deleted);
      const live = own.slice(deleted);
      const common = map.findCommon(mapOf(others, deleted));
      const shared = others.slice(deleted).filter((name) => live.includes(name));
      expect(shared.length > 0 ? shared : [undefined]).toContain(
        common && Buffer.from(common).toString(),
      );
      const added = others.filter((name) => !live.includes(name));
      map.addAll(mapOf(added, deleted), 1000);
      const valuesOf = (all: readonly string[]): number[] => all.map((name) => find(map, name));
      expect(valuesOf(live)).toEqual(live.map((_, at) => deleted + at));
      expect(valuesOf(added)).toEqual(added.map((_, at) => (at < deleted ? -1 : 1000 + at)));
      expect(map.size).toBe(live.length + added.slice(deleted).length);
    }),
  );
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
