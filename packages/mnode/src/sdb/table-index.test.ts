import { expect, test } from 'vitest';
import { TableIndex } from './table-index.ts';

const bytes = (name: string): Uint8Array => new TextEncoder().encode(name);

test('finds and removes tables, and reuses their rows', () => {
  const index = new TableIndex();
  index.add(bytes('a'), { uid: 1, vgId: 2, schema: 0, created: 5 });
  index.add(bytes('b'), { uid: 9_007_199_254_740_991, vgId: 3, schema: 1, created: 6 });
  const b = index.find(bytes('b'));
  expect([index.uid(b), index.vgId(b), index.schema(b), index.created(b)]).toEqual([
    9_007_199_254_740_991, 3, 1, 6,
  ]);
  const a = index.findText('a');
  expect(index.remove(bytes('a'))).toBe(true);
  expect(index.remove(bytes('a'))).toBe(false);
  expect(index.findText('a')).toBe(-1);
  index.add(bytes('名'), { uid: 4, vgId: 2, schema: 0, created: 7 });
  expect(index.findText('名')).toBe(a);
  expect(index.size).toBe(2);
});

test('removeWhere removes the tables of one schema, and their rows are reused', () => {
  const index = new TableIndex();
  for (let i = 0; i < 1000; i++)
    index.add(bytes(`t${i}`), { uid: i, vgId: 2, schema: i % 3, created: 0 });
  index.removeWhere((ordinal) => index.schema(ordinal) === 1);
  expect(index.size).toBe(667);
  for (let i = 0; i < 1000; i++) expect(index.findText(`t${i}`) >= 0).toBe(i % 3 !== 1);
  for (let i = 0; i < 333; i++) {
    index.add(bytes(`u${i}`), { uid: i, vgId: 2, schema: 0, created: 0 });
    expect(index.findText(`u${i}`)).toBeLessThan(1000);
  }
});

test('a million tables take at most 120 bytes each', () => {
  const index = new TableIndex();
  for (let i = 0; i < 1_000_000; i++)
    index.add(bytes(`device_${i}`), { uid: i, vgId: 2, schema: 0, created: 0 });
  expect(index.byteSize / 1_000_000).toBeLessThanOrEqual(120);
});
