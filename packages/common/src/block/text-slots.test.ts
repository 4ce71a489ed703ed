import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { TextSlots } from './text-slots.ts';
import { vectorValue, type StrVector } from './vector.ts';

/** The text as the second row of a vector. */
function vectorOf(text: string | null): StrVector {
  const bytes = Buffer.from(`-${text ?? ''}`);
  const nulls = text === null ? Uint8Array.of(2) : undefined;
  return { kind: 'str', offsets: Uint32Array.of(0, 1, bytes.length), bytes, nulls, nullCount: -1 };
}

function textsOf(vector: StrVector, rows: number): (string | null)[] {
  return Array.from({ length: rows }, (_, row) => {
    const value = vectorValue(vector, row);
    return value instanceof Uint8Array ? Buffer.from(value).toString() : null;
  });
}

test('slots hold the last string that was set, whatever was replaced or cleared', async () => {
  const texts = fc.option(fc.string({ maxLength: 80, size: 'max' }));
  const changes = fc.array(fc.tuple(fc.nat(9), texts, fc.boolean()), {
    maxLength: 60,
    size: 'max',
  });
  await fc.assert(
    fc.property(changes, (steps) => {
      const slots = new TextSlots();
      const model = Array.from<string | null>({ length: 10 }).fill(null);
      for (const [slot, text, clears] of steps) {
        if (text === null && clears) slots.clear(slot);
        else slots.set(slot, vectorOf(text), 1);
        model[slot] = text;
      }
      expect(textsOf(slots.toVector(10), 10)).toEqual(model);
      expect(textsOf(slots.toVector(3, Int32Array.of(4, -1, 0)), 3)).toEqual([
        model[4],
        null,
        model[0],
      ]);
    }),
    { seed: 1, numRuns: 200 },
  );
});

test('replaced strings give their room back', () => {
  const slots = new TextSlots();
  for (let i = 0; i < 10_000; i++) slots.set(i % 10, vectorOf('x'.repeat(i % 97)), 1);
  expect(slots.byteSize).toBeLessThan(2000);
});
