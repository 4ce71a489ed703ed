import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { InFlightMap } from './in-flight-map.ts';

test('behaves like a Map under any sequence of operations', async () => {
  const steps = fc.array(
    fc.tuple(fc.constantFrom('set', 'take', 'get', 'clear'), fc.nat({ max: 40 })),
    { maxLength: 300 },
  );
  const scales = fc.constantFrom(1, 64, 2 ** 33);
  await fc.assert(
    fc.property(steps, scales, (all, scale) => {
      const map = new InFlightMap<object>();
      const like = new Map<number, object>();
      for (const [step, n] of all) {
        const key = n * scale;
        const value = { key };
        if (step === 'set') {
          map.set(key, value);
          like.set(key, value);
        } else if (step === 'take') {
          expect(map.take(key)).toBe(like.get(key));
          like.delete(key);
        } else if (step === 'get') {
          expect(map.get(key)).toBe(like.get(key));
        } else if (n === 0) {
          map.clear();
          like.clear();
        }
        expect(map.size).toBe(like.size);
      }
      expect(new Set(map.values())).toEqual(new Set(like.values()));
    }),
  );
});

/**
 * Returns the growth of the old generation while 20,000 entries of 1 kB pass through an already
 * promoted map, eight at a time.
 */
function agedBytes(
  map: { set(key: number, value: unknown): unknown },
  leave: (key: number) => void,
): number {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const old = (): number =>
    getHeapSpaceStatistics().find(({ space_name }) => space_name === 'old_space')!.space_used_size;
  map.set(0, undefined);
  collect();
  collect();
  const before = old();
  for (let key = 1; key <= 20_000; key++) {
    map.set(
      key,
      Array.from({ length: 128 }, () => key),
    );
    if (key > 8) leave(key - 8);
  }
  return old() - before;
}

test('removed entries are not promoted to the old generation', () => {
  const map = new InFlightMap<unknown>();
  expect(agedBytes(map, (key) => map.take(key))).toBeLessThan(1_000_000);
});
