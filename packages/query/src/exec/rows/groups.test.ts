/** Slots are numbered in the order in which pairs of group and window appear, whatever that order is. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Groups } from './groups.ts';

/** Windows that ascend, as in most queries, that restart, or that come in any order. */
const pairs = fc
  .array(fc.record({ group: fc.nat(3), from: fc.nat(60), step: fc.integer({ min: -2, max: 3 }) }), {
    maxLength: 12,
  })
  .map((runs) =>
    runs.flatMap(({ group, from, step }) =>
      Array.from({ length: 20 }, (_, i) => [group, (from + i * step) * 1000] as const),
    ),
  );

test('each pair of group and window has exactly one slot', async () => {
  await fc.assert(
    fc.property(pairs, (asked) => {
      const groups = new Groups(1);
      for (let group = 0; group < 4; group++) groups.group([group]);
      const known = new Map<string, number>();
      for (const [group, window] of asked) {
        const key = `${group} ${window}`;
        if (!known.has(key)) known.set(key, known.size);
        expect(groups.slot(group, window)).toBe(known.get(key));
      }
      expect(groups.slots).toBe(known.size);
    }),
  );
});
