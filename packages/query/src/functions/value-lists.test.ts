/** Many lists that grow side by side behave like plain arrays, at any length. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { numbersOf, ValueLists } from './value-lists.ts';

const SLOTS = 6;
const step = fc.record({
  slot: fc.nat(SLOTS - 1),
  length: fc.oneof(fc.nat(6), fc.nat(900)),
  isCleared: fc.nat(20).map((n) => n === 0),
});

test('append, clear, read', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const lists = new ValueLists();
      lists.grow(SLOTS);
      const plain: number[][] = Array.from({ length: SLOTS }, () => []);
      for (const [n, { slot, length, isCleared }] of steps.entries()) {
        if (isCleared) {
          lists.clear(slot);
          plain[slot] = [];
        }
        const data = Float64Array.from({ length }, (_, i) => (i % 5 === 4 ? NaN : n * 1000 + i));
        lists.append(slot, data, 0, length);
        plain[slot]!.push(...data.filter((value) => value === value));
      }
      for (const [slot, values] of plain.entries()) {
        expect(lists.length(slot)).toBe(values.length);
        expect([...lists.values(slot)]).toEqual(values);
      }
      const { bytes, offsets } = lists.toVector(SLOTS, new Map([[2, Float64Array.of(7)]]));
      for (const [slot, values] of plain.entries())
        expect([...numbersOf(bytes.subarray(offsets[slot], offsets[slot + 1]))]).toEqual(
          slot === 2 ? [7, ...values] : values,
        );
    }),
  );
});

test('a few values use little memory, since most queries have one list', () => {
  const lists = new ValueLists();
  lists.grow(1);
  lists.append(0, Float64Array.of(1, 2, 3), 0, 3);
  expect(lists.heldBytes).toBeLessThan(1024);
});
