import { Dice } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { HashSet } from './hash-set.ts';

const MAX = 0xffffffff;

test.each([
  ['spread', 1, MAX],
  ['at the start', 1, 300],
  ['at the end', MAX - 300, MAX],
])('it equals a Set for hashes that lie %s', (_where, low, high) => {
  const dice = new Dice(1);
  const draw = () => low + dice.below(high - low + 1);
  const set = new HashSet();
  const expected = new Set<number>();
  for (let i = 0; i < 500; i++) {
    const hash = draw();
    expect(set.has(hash)).toBe(expected.has(hash));
    set.add(hash);
    expected.add(hash);
    const [from, to] = Uint32Array.of(draw(), hash).sort();
    const within = Uint32Array.from(expected).filter((one) => one >= from && one <= to);
    expect(set.between(from, to).join()).toBe(within.sort().join());
  }
  expect(set.size).toBe(expected.size);
  expect(new HashSet(set.between()).between()).toEqual(Uint32Array.from(expected).sort());
});
