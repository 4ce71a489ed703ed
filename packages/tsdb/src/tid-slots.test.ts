import { seededRandom } from '@tdnode/common';
import { expect, test } from 'vitest';
import { NO_SLOT, TidSlots } from './tid-slots.ts';

function entriesOf(slots) {
  const entries = [];
  slots.forEach((tid, slot) => entries.push([tid, slot]));
  return entries;
}

test.each([0.03, 0.5, 0.99])('members keep distinct slots if a share of %f is added', (share) => {
  const random = seededRandom(1);
  const slots = new TidSlots();
  const model = new Map();
  for (let step = 0; step < 20_000; step++) {
    const tid = Math.floor(random.next() * 500);
    expect(slots.of(tid)).toBe(model.get(tid) ?? NO_SLOT);
    if (random.next() >= share) {
      slots.remove(tid);
      model.delete(tid);
    } else if (model.has(tid)) {
      expect(slots.add(tid)).toBe(model.get(tid));
    } else {
      const slot = slots.add(tid);
      expect([NO_SLOT, ...model.values()].includes(slot)).toBe(false);
      expect(slot).toBeLessThan(slots.end);
      model.set(tid, slot);
    }
  }
  const copy = slots.copy();
  slots.forEach((tid) => slots.remove(tid));
  expect(entriesOf(slots)).toEqual([]);
  expect(entriesOf(copy)).toEqual([...model].sort(([a], [b]) => a - b));
});

test('tables that come and go reuse the same slots', () => {
  const slots = new TidSlots();
  for (let tid = 101; tid < 100_000; tid++) {
    slots.add(tid);
    slots.remove(tid - 100);
  }
  expect(slots.end).toBeLessThan(200);
});

test('tids that come and go leave nothing behind, and earlier ones can still be added', () => {
  const slots = new TidSlots();
  for (let tid = 1; tid <= 200_000; tid++) {
    slots.add(tid);
    slots.remove(tid - 100);
  }
  expect(slots.byteSize).toBeLessThan(200);
  const kept = slots.of(199_950);
  const earlier = [150_000, 70, 3, 900_000];
  const added = earlier.map((tid) => slots.add(tid));
  expect([199_950, ...earlier].map((tid) => slots.copy().of(tid))).toEqual([kept, ...added]);
  const tids: number[] = [];
  slots.forEach((tid) => tids.push(tid));
  expect([tids.length, ...tids.slice(0, 4)]).toEqual([104, 3, 70, 150_000, 199_901]);
});
