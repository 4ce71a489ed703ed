/** Under a size limit, a store's figures agree with the size of a store that has only the rows that count. */
import { SqlType } from '@tdnode/common';
import { Dice, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import { DAY, StoreModel, column, testOptions } from '../../test/store-model.ts';
import { ALL_LIVE } from './table-states.ts';

const BASE = 18_000 * DAY;
const [V, NOTE] = [column(2, SqlType.INT), { ...column(3, SqlType.BINARY), bytes: 2000 }];
const ROWS = 400;
const dice = new Dice(1);

const noise = (length) => Array.from({ length }, () => dice.below(36).toString(36)).join('');
const range = (from, to) => Array.from({ length: to - from }, (_, i) => from + i);

function open(update = 2) {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/v');
  const options = { ...testOptions, update, minRows: 100, maxRows: 4096, sizeShare: 1024 ** 2 };
  const columns = [column(1, SqlType.TIMESTAMP), V, NOTE];
  return new StoreModel(fs, new ManualClock(BASE), options, columns);
}

/** Flushes one file. `noteOf` gives the note of the row at a second. */
function flush(model, seconds, noteOf, { tids = [1, 2], columns = [V, NOTE] } = {}) {
  const valuesAt = (second, tid) => columns.map((one) => (one === V ? 1 : noteOf(second, tid)));
  const segments = tids.map((tid) => ({
    tid,
    rows: seconds.map((second) => ({ ts: BASE + second * 1000, values: valuesAt(second, tid) })),
  }));
  model.write({ columns, segments });
  model.store.flush();
}

/** Runs the meter, but no compaction. */
function measuredBytes({ store }) {
  const result = store.requestRowBytes();
  while (result() === undefined) store.runSlice(0, false);
  return result();
}

function settle({ store, clock }) {
  for (let round = 0; round < 3; round++) {
    clock.advance(60_000);
    while (store.runSlice(0) === 'more');
  }
}

/** The oracle: the size of one file with the rows that the model has. */
function freshBytes(model, isWanted = (_tid, _ts) => true) {
  const fresh = open();
  for (const tid of model.tables.keys()) {
    const expected = model.expected(tid, [V, NOTE], -Infinity, Infinity);
    const rows = expected
      .filter(({ ts }) => isWanted(tid, ts))
      .map(({ ts, row }) => ({ ts, values: [...row.values()] }));
    if (rows.length > 0) fresh.write({ columns: [V, NOTE], segments: [{ tid, rows }] });
  }
  fresh.store.flush();
  return fresh.store.stats().fileBytes;
}

function finish(steps) {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

const wideFirst = (second) => noise(second < 40 ? 2000 : 20);

describe.each([0, 1, 2])('update %i', (update) => {
  test.each([
    ['all rows again', range(0, ROWS), () => noise(200), {}],
    ['narrow rows for the wide ones', range(0, 40), () => 'x', {}],
    ['wide rows for some narrow ones', range(100, 140), () => noise(2000), {}],
    ['every other row', range(0, ROWS).filter((second) => second % 2), wideFirst, {}],
    ['only the note', range(0, ROWS), wideFirst, { columns: [NOTE] }],
    ['only the number', range(0, ROWS), wideFirst, { columns: [V] }],
    ['other rows between them', range(0, ROWS).map((second) => second + 0.5), wideFirst, {}],
  ])('a sender repeats %s', (_name, seconds, noteOf, options) => {
    const model = open(update);
    flush(model, range(0, ROWS), wideFirst);
    // A file that has no rival lies between the two.
    flush(model, range(1000, 1010), wideFirst);
    flush(model, seconds, noteOf, options);
    const wanted = freshBytes(model);
    expect(Math.abs(measuredBytes(model) - wanted)).toBeLessThan(0.03 * wanted + 1500);
    settle(model);
    expect(model.store.stats().fileBytes).toBeLessThan(1.12 * wanted + 1500);
  });
});

test('a row that was deleted does not replace one that is written afterwards', () => {
  const model = open(0);
  flush(model, range(0, ROWS), () => 'old');
  model.deleteRows(1, BASE, BASE + DAY);
  model.deleteRows(2, BASE, BASE + DAY);
  flush(model, range(0, ROWS), wideFirst);
  expect(measuredBytes(model) / freshBytes(model)).toBeCloseTo(1, 1);
});

test('deleted rows count by their bytes, however little of the time they cover', () => {
  const model = open();
  flush(model, [...range(0, ROWS), 80_000], (second) => noise(second < 40 ? 2000 : 100));
  for (const tid of [1, 2]) model.deleteRows(tid, BASE, BASE + 39_000);
  model.store.flush();
  expect(measuredBytes(model) / freshBytes(model)).toBeCloseTo(1, 1);
});

test('a dropped table with wide rows adds nothing to the tables that share its block', () => {
  const model = open();
  flush(model, range(0, 50), (_second, tid) => noise(tid === 1 ? 2000 : 200));
  const dropped = { purpose: 'dropped', droppedUid: 7, keptColumns: [], keepDays: Infinity };
  const of = (tid) => (tid === 1 ? dropped : ALL_LIVE.of(tid));
  model.store.setTableStates({ ...ALL_LIVE, revision: 1, uniformFrom: () => Infinity, of });
  expect(measuredBytes(model) / freshBytes(model, (tid) => tid === 2)).toBeCloseTo(1, 1);
});

test('a request to compact frees even a few replaced rows', () => {
  const model = open();
  flush(model, range(0, ROWS), () => noise(2000), { tids: range(1, 4) });
  flush(model, [7], () => 'again');
  settle(model);
  expect(model.store.stats().fileRows).toBe(3 * ROWS + 2);
  model.store.compact();
  settle(model);
  expect(model.store.stats().fileRows).toBe(3 * ROWS);
});

test.each([
  ['wide', wideFirst],
  ['narrow', (second) => noise(second < 360 ? 20 : 2000)],
  ['repeated', (second) => (second < 200 ? 'x'.repeat(200) : noise(200))],
])('what a cut frees is measured if the oldest notes are %s', (_name, noteOf) => {
  const model = open();
  flush(model, range(0, ROWS), noteOf, { tids: [1, 2, 3] });
  const all = freshBytes(model);
  for (const second of [0, 20, 200, 390]) {
    const cut = BASE + second * 1000;
    const freed = finish(model.store.oldest.freedBefore(cut, (tid) => tid !== 3, Infinity));
    const left = freshBytes(model, (tid, ts) => tid === 3 || ts >= cut);
    expect(Math.abs(freed - (all - left))).toBeLessThan(0.02 * all);
  }
});

test('samples have the times of real rows', () => {
  const model = open();
  flush(model, [...range(0, ROWS), 80_000], () => noise(200));
  const samples = finish(model.store.oldest.sample(Infinity, () => true));
  expect(samples[samples.length >> 1].time - BASE).toBeLessThan(220_000);
  expect(samples[samples.length >> 1].time - BASE).toBeGreaterThan(180_000);
});
