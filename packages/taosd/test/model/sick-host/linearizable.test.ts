import { Dice } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { UNKNOWN, findViolation, type Request, type Rows } from './linearizable.ts';

const insert = (start: number, end: number, rows: Rows): Request => ({
  kind: 'insert',
  start,
  end,
  rows,
});
const read = (start: number, end: number, rows: Rows): Request => ({
  kind: 'read',
  start,
  end,
  rows,
});
const remove = (start: number, end: number): Request => ({ kind: 'delete', start, end });
const A: Rows = { 0: 1 };
const B: Rows = { 0: 2 };

test.each<[string, Request[]]>([
  ['reads on both sides of a running insert', [insert(0, 9, A), read(1, 2, {}), read(3, 4, A)]],
  ['concurrent inserts in reverse order', [insert(0, 2, A), insert(1, 3, B), read(4, 5, A)]],
  ['a failed insert without effect', [insert(0, UNKNOWN, A), read(1, 2, {})]],
  ['a failed insert with a late effect', [insert(0, UNKNOWN, A), insert(1, 2, B), read(3, 4, A)]],
  ['a failed delete with a late effect', [remove(0, UNKNOWN), insert(1, 2, A), read(3, 4, {})]],
])('accepts %s', (_, history) => {
  expect(findViolation(history)).toBeUndefined();
});

const deletedTwice = [insert(1, 2, A), read(3, 4, {}), insert(5, 6, B), read(7, 8, {})];

test.each<[string, Request[]]>([
  ['a stale read', [insert(0, 1, A), read(2, 3, {})]],
  ['a read from the future', [insert(2, UNKNOWN, A), read(0, 1, A)]],
  ['a row that is read and then lost', [insert(0, UNKNOWN, A), read(1, 2, A), read(3, 4, {})]],
  ['half an insert', [insert(0, 9, { 0: 1, 1: 1 }), read(1, 2, A)]],
  ['a delete without effect', [insert(0, 1, A), remove(2, 3), read(4, 5, A)]],
  ['a delete that runs twice', [remove(0, 9), ...deletedTwice]],
  ['a failed delete that runs twice', [remove(0, UNKNOWN), ...deletedTwice]],
  [
    'an insert that runs twice',
    [insert(0, UNKNOWN, A), read(1, 2, A), remove(3, 4), read(5, 6, A)],
  ],
])('rejects %s', (_, history) => {
  expect(findViolation(history)).toBe(history.at(-1));
});

test('accepts a long history that was made from an order, with many failed writes', () => {
  const dice = new Dice(1);
  const history: Request[] = [];
  let rows: Rows = {};
  for (let now = 0; now < 2000; now++) {
    const start = now - dice.below(4);
    const end = now + dice.below(4);
    if (dice.oneIn(2)) {
      history.push(read(start, end, rows));
      continue;
    }
    const isDelete = dice.oneIn(4);
    const written = { [dice.below(2)]: now };
    const knownEnd = dice.oneIn(3) ? UNKNOWN : end;
    history.push(isDelete ? remove(start, knownEnd) : insert(start, knownEnd, written));
    if (knownEnd !== UNKNOWN || dice.oneIn(2)) rows = isDelete ? {} : { ...rows, ...written };
  }
  expect(findViolation(history)).toBeUndefined();
});
