import { seededRandom } from '@tdnode/common';
import { expect, test } from 'vitest';
import { MovedTables } from './moved-tables.ts';

test('matches a Map under random changes', () => {
  const random = seededRandom(3);
  const below = (end: number): number => Math.floor(random.next() * end);
  const uids = Array.from({ length: 2000 }, (_, i) => (i % 2 === 0 ? i + 1 : 2 ** 40 + i * 16));
  const moved = new MovedTables();
  const model = new Map<number, number>();
  for (const deletedShare of [0.2, 1, 0.5]) {
    for (let step = 0; step < 30_000; step++) {
      const uid = uids[below(uids.length)]!;
      const split = 1 + below(3);
      const isDeleted = random.next() < deletedShare;
      for (const map of [moved, model])
        if (isDeleted) map.delete(uid);
        else map.set(uid, split);
    }
    expect(moved.size).toBe(model.size);
    expect(uids.map((uid) => moved.get(uid))).toEqual(uids.map((uid) => model.get(uid)));
    const ofSecond = uids.filter((uid) => model.get(uid) === 2);
    expect(new Set(moved.uids((split) => split === 2))).toEqual(new Set(ofSecond));
  }
});
