import { expect, test } from 'vitest';
import { StoredWrites } from './stored-writes.ts';

const id = (number: number, oldest = 1, session = 7) => ({ session, number, oldest });
const passed = (writes: StoredWrites) => [1, 2, 3, 4].filter((n) => writes.hasPassed(id(n)));

test('a write that a later one has overtaken is still stored, until its sender gives it up', () => {
  const writes = new StoredWrites();
  writes.record(id(2), 10);
  expect(passed(writes)).toEqual([2]);
  expect(writes.hasPassed(id(2, 1, 8))).toBe(false);
  writes.record(id(4, 2), 11);
  expect(passed(writes)).toEqual([1, 2, 4]);
});

test('a rollback forgets the writes that it removes, but not one whose retry it removes', () => {
  const writes = new StoredWrites();
  writes.record(id(1), 10);
  writes.record(id(2), 11);
  writes.record(id(1), 12);
  writes.forgetAfter(10);
  expect(passed(writes)).toEqual([1]);
});
