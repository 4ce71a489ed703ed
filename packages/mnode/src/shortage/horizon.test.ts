import { expect, test } from 'vitest';
import { Horizon, STALL_MS, type Round } from './horizon.ts';
import { Age } from './kept-items.ts';

const ITEMS = [300, 100, 200].map((time) => ({ time, bytes: 10 }));
const STALL_ROUNDS = STALL_MS / 1000;

/** Returns the horizon after rounds that are a second apart. */
function after(...rounds: Partial<Round>[]): number {
  const horizon = new Horizon();
  const usual = { shortfall: 10, items: ITEMS, isComplete: true, isFreeing: false };
  for (const [i, round] of rounds.entries()) {
    if (round.shortfall === 0) horizon.rest();
    else horizon.advance({ ...usual, ...round }, i * 1000);
  }
  return horizon.time;
}

const times = (count: number, round: Partial<Round>) => Array.from({ length: count }, () => round);

test.each([
  [1, 100],
  [10, 100],
  [11, 200],
  [30, 300],
  [31, Infinity],
])('a shortfall of %i gives up all until %d', (shortfall, time) => {
  expect(after(...times(2, { shortfall }))).toBe(time);
});

test('one report alone gives up nothing', () => {
  expect(after({})).toBe(Age.leaving);
  expect(after({}, { shortfall: 1000 })).toBe(100);
  expect(after({}, { items: [] }, {})).toBe(100);
});

test('what is being freed spares the rest, until it stalls', () => {
  const items = [...ITEMS, { time: Age.leaving, bytes: 10 }];
  expect(after(...times(STALL_ROUNDS, { items }))).toBe(Age.leaving);
  expect(after(...times(STALL_ROUNDS + 4, { items }))).toBe(100);
  expect(after(...times(100, { items, isFreeing: true }))).toBe(Age.leaving);
});

test('a vnode that lists nothing delays the decision, but not forever', () => {
  expect(after(...times(STALL_ROUNDS, { isComplete: false }))).toBe(Age.leaving);
  expect(after(...times(2 * STALL_ROUNDS + 1, { isComplete: false }))).toBe(100);
});

test('expired rows that grow and cannot be removed delay only the first shortage', () => {
  const rounds = Array.from({ length: STALL_ROUNDS + 4 }, (_, i) => ({
    items: [...ITEMS, { time: Age.expired, bytes: 500 + i }],
  }));
  const last = rounds.at(-1)!;
  expect(after(...rounds.slice(0, STALL_ROUNDS))).toBe(Age.expired);
  expect(after(...rounds)).toBe(100);
  expect(after(...rounds, { shortfall: 0 }, last, last)).toBe(100);
});
