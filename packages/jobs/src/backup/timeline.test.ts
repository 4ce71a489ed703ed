import { expect, test } from 'vitest';
import { databasesAt, laterName } from './timeline.ts';

/** `a` becomes `b` and then `c`. Another `a` follows, and is dropped. */
const TIMELINE = {
  clusterId: 'own',
  writtenAt: 100,
  lifetimes: [
    { db: 'a', created: 10, from: 10, to: 20, renamedTo: 'b' },
    { db: 'a', created: 25, from: 25, to: 40 },
    { db: 'b', created: 10, from: 20, to: 30, renamedTo: 'c' },
    { db: 'c', created: 10, from: 30 },
  ],
};

test.each([
  [9, []],
  [10, ['a']],
  [20, ['b']],
  [39, ['a', 'c']],
  [40, ['c']],
  ['latest', ['c']],
] as const)('at %s, the databases are %j', (time, names) => {
  expect(databasesAt(TIMELINE, time).map(({ db }) => db)).toEqual(names);
});

test.each([
  [15, 19, 'a'],
  [15, 20, 'b'],
  [15, Infinity, 'c'],
  [26, 39, 'a'],
  [26, 40, undefined],
])('the grants on the database a of time %i belong at %d to %s', (from, until, name) => {
  expect(laterName(TIMELINE, 'a', from, until)).toBe(name);
});
