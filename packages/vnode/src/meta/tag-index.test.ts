import type { TagValue } from '@tdnode/common';
import type { TagTest } from '@tdnode/query';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { bytesOfTagValue } from './tag-codec.ts';
import { TagIndex } from './tag-index.ts';

const encoder = new TextEncoder();

/** Few distinct values, so that tables share them. */
const values = fc.oneof(
  fc.constant(null),
  fc.integer({ min: -3, max: 3 }),
  fc.constantFrom(1n << 60n, -(1n << 60n)),
  fc.constantFrom('', 'a', 'b', 'ab').map((text) => encoder.encode(text)),
);

function same(a: TagValue, b: TagValue): boolean {
  return a instanceof Uint8Array && b instanceof Uint8Array ? Buffer.compare(a, b) === 0 : a === b;
}

test('equality lookups and predicates find exactly the tables with a value', async () => {
  await fc.assert(
    fc.property(fc.array(values, { maxLength: 200 }), values, (tags, wanted) => {
      const index = new TagIndex();
      for (const value of tags) index.add(bytesOfTagValue(value));
      const passes: TagTest['passes'] = (value) => same(value, wanted);
      const positions = tags.map((_, position) => position);
      const right = positions.filter((position) => same(tags[position]!, wanted));
      expect(positions.filter(index.test({ passes }))).toEqual(right);
      expect(positions.filter(index.test({ passes, equal: [wanted] }))).toEqual(right);
      expect([...index.positionsOf([wanted])]).toEqual(right);
    }),
  );
});

test('lookups are correct with many distinct values', () => {
  const index = new TagIndex();
  const of = (i: number): Uint8Array => encoder.encode(`device ${i}`);
  for (let i = 0; i < 20_000; i++) index.add(bytesOfTagValue(of(i % 15_000)));
  expect([...index.positionsOf([of(14_999), of(4321), of(4321), of(-1)])]).toEqual([
    4321, 14_999, 19_321,
  ]);
  const isFound = index.test({ equal: [of(4321), of(14_999)], passes: () => false });
  const found = Array.from({ length: index.count }, (_, position) => position).filter(isFound);
  expect(found).toEqual([4321, 14_999, 19_321]);
});
