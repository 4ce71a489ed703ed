/** What a vnode removes for a cut of `max_size`. */
import { ErrorCode } from '@tdnode/common';
import { OPEN_LOAD_MS, optionsHash } from '@tdnode/contracts';
import { Dice } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { A, B, METERS, PLAIN, SoleVnode, errorCodeOf } from '../../test/sole-vnode.ts';
import { findCutSchemas } from './cut-schemas.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
/** Rows are written at the hours from here on. */
const FIRST = -100 * HOUR;
const LIMIT = { maxSize: 100_000, sizeShare: 100_000, days: 1 };
const ANY_BYTES = [{ lastMs: 0, removableBytes: Infinity, stateBytes: 0 }];
const dice = new Dice(1);

const hours = (from, to) => Array.from({ length: to - from }, (_, i) => FIRST + (from + i) * HOUR);

/** The tables have a flushed row at each of 100 hours, which a rollup has read. */
function withRows(uids = [A, B], noteOf = (_at) => 'x') {
  const host = new SoleVnode(LIMIT);
  order(host, { holds: [holdOf(host)] });
  for (const uid of uids)
    host.insert(...hours(0, 100).map((at) => ({ uid, at, v: 1, note: noteOf(at) })));
  host.vnode.flush();
  host.clock.advance(OPEN_LOAD_MS + 1);
  return host;
}

/** The hold of an hourly rollup that has read all records so far. */
function holdOf({ vnode, start }, changed = {}) {
  return { uid: METERS, from: start, offset: vnode.appliedVersion + 1, windowMs: HOUR, ...changed };
}

function send({ vnode, clock }, changed) {
  const { vgId, options } = vnode.config;
  const plain = { vgId, optionsHash: optionsHash(options), nowMs: clock.now(), graceMs: 0 };
  vnode.remover.order({ ...plain, holds: [], ...changed });
}

function order(host, changed) {
  send(host, changed);
  host.vnode.tick();
  while (host.vnode.runSlice(-Infinity) === 'more');
}

/** Orders a cut at one of the hours, after an offer that allows any. */
function cut(host, hour, holds = [], bins = ANY_BYTES) {
  host.vnode.remover.sizeCuts.offer(bins);
  order(host, { sizeCutMs: host.start + FIRST + hour * HOUR, holds });
}

const refusalOf = (host, row) => errorCodeOf(() => host.insert({ v: 1, ...row }));

test('a cut is carried out only after an offer, and only once', () => {
  const host = withRows();
  const sizeCutMs = host.start + FIRST + 10 * HOUR;
  order(host, { sizeCutMs });
  expect(host.times()).toEqual(hours(0, 100));
  cut(host, 10);
  host.insert({ at: FIRST, v: 1 });
  order(host, { sizeCutMs });
  host.inEveryState(() => expect(host.times()).toEqual([FIRST, ...hours(10, 100)]));
});

test('an offer lapses', () => {
  const host = withRows();
  host.vnode.remover.sizeCuts.offer(ANY_BYTES);
  host.clock.advance(MINUTE);
  order(host, { sizeCutMs: host.start });
  expect(host.times()).toEqual(hours(0, 100));
});

test('a cut that would free more than was offered is moved back', () => {
  const noise = () => Array.from({ length: 8 }, () => dice.below(36).toString(36)).join('');
  const host = withRows([A], noise);
  host.configure({ options: { ...host.vnode.options, sizeShare: 1 } });
  const { fileBytes } = host.vnode.stats();
  cut(host, 90, [], [{ lastMs: 0, removableBytes: fileBytes / 5, stateBytes: 0 }]);
  expect(host.times().length).toBeLessThan(100);
  expect(host.vnode.stats().fileBytes).toBeGreaterThan(0.75 * fileBytes);
});

test('no cut passes the present', () => {
  const host = withRows();
  host.insert({ at: HOUR, v: 1 });
  cut(host, 200);
  expect(host.times()).toEqual([HOUR]);
});

test('the windows that a query has yet to compute stay, but only in its source', () => {
  const host = withRows([A, PLAIN]);
  cut(host, 50, [holdOf(host, { from: host.start + FIRST + 20 * HOUR })]);
  expect([host.times(A), host.times(PLAIN)]).toEqual([hours(20, 100), hours(50, 100)]);
});

test.each([
  ['before the cut', 30, 29],
  ['in the window that the cut divides', 50.5, 49.5],
  ['in a later window', 52, 50],
])('an unread row %s, at hour %d, lowers it to %d', (_name, late, lowered) => {
  const host = withRows();
  const hold = holdOf(host);
  host.clock.advance(1000);
  host.insert({ uid: B, at: FIRST + late * HOUR, v: 1 });
  cut(host, 50, [hold]);
  expect(host.times(A)).toEqual(hours(Math.ceil(lowered), 100));
  expect(host.vnode.retention.removedBefore(METERS)).toBe(host.start + FIRST + lowered * HOUR);
});

test('an unread delete holds a cut like an unread row', () => {
  const host = withRows();
  const hold = holdOf(host);
  const at = host.start + FIRST + 30 * HOUR;
  host.change({ kind: 'deleteRows', uid: B, isStable: false, from: at, to: at });
  cut(host, 50, [hold]);
  expect(host.times(A)).toEqual(hours(29, 100));
});

test('an earlier cut is no unread change', () => {
  const host = withRows();
  const hold = holdOf(host);
  cut(host, 10, [hold]);
  cut(host, 20, [hold]);
  expect(host.times()).toEqual(hours(20, 100));
});

test('after a restart, nothing goes until the query has caught up', () => {
  const host = withRows();
  const hold = holdOf(host);
  host.insert({ at: FIRST + 1, v: 1 });
  host.restart();
  cut(host, 50, [hold]);
  expect(host.times(B)).toEqual(hours(0, 100));
  cut(host, 50, [holdOf(host)]);
  expect(host.times(B)).toEqual(hours(50, 100));
});

test('a query that does not read this vgroup holds only its pending windows', () => {
  const host = withRows();
  cut(host, 50, [holdOf(host, { offset: Infinity })]);
  expect(host.times()).toEqual(hours(50, 100));
});

/** Two rounds find unread old rows, although the query has read those of the first. */
function fenced() {
  const host = withRows([A, B, PLAIN]);
  for (const at of [-200 * DAY, -200 * DAY + 1]) {
    const hold = holdOf(host);
    host.clock.advance(1000);
    host.insert({ uid: B, at, v: 1 });
    cut(host, 50, [hold]);
  }
  return host;
}

test('old rows that keep coming wait until the query has caught up', () => {
  const host = fenced();
  expect(host.times(A)).toEqual(hours(0, 100));
  expect(refusalOf(host, { at: FIRST })).toBe(ErrorCode.TDB_TABLE_RECONFIGURE);
  expect(refusalOf(host, { at: 0 })).toBeUndefined();
  expect(refusalOf(host, { uid: PLAIN, at: FIRST })).toBeUndefined();
  cut(host, 50, [holdOf(host)]);
  expect(host.times(A)).toEqual(hours(50, 101));
  expect(refusalOf(host, { at: FIRST })).toBeUndefined();
});

test('they wait only for seconds, and not at all for a query that is stuck', () => {
  const host = fenced();
  const stuck = holdOf(host, { offset: host.vnode.appliedVersion - 1 });
  host.clock.advance(5000);
  for (let round = 0; round < 3; round++) {
    expect(refusalOf(host, { at: FIRST })).toBeUndefined();
    cut(host, 50, [stuck]);
  }
});

test.each([
  [A, METERS],
  [PLAIN, PLAIN],
])('table %i keeps the window that it is loading, for a minute', (uid, schemaUid) => {
  const host = withRows([A, B, PLAIN]);
  const hold = () => holdOf(host, { uid: schemaUid });
  order(host, { holds: [hold()] });
  const late = FIRST + 20.5 * HOUR;
  host.insert({ uid, at: late, v: 1 });
  host.vnode.flush();
  cut(host, 50, [hold()]);
  const spared = [FIRST + 20 * HOUR, late, FIRST + 21 * HOUR];
  expect([host.times(uid), host.times(B)]).toEqual([
    [...spared, ...hours(50, 100)],
    hours(50, 100),
  ]);
  host.clock.advance(OPEN_LOAD_MS + 1);
  cut(host, 50, [hold()]);
  host.inEveryState(() => expect(host.times(uid)).toEqual(hours(50, 100)));
});

test('a pipe learns whether a cut has taken rows from after its offset', () => {
  const host = withRows([A, PLAIN]);
  const offset = host.vnode.appliedVersion + 1;
  const namesOf = (search) =>
    findCutSchemas(host.vnode, { sinceMs: 0, ...search }).map(({ name }) => name);
  cut(host, 10);
  expect(namesOf({ offset })).toEqual([]);
  host.insert({ uid: PLAIN, at: FIRST, v: 1 });
  host.vnode.flush();
  cut(host, 10);
  host.inEveryState(() => {
    expect(namesOf({ offset })).toEqual(['t300']);
    expect(namesOf({ offset: 1 })).toEqual(['t100', 't300']);
    expect(namesOf({ offset: 1, supertable: 't100' })).toEqual(['t100']);
    expect(namesOf({ offset: 1, sinceMs: host.clock.now() + 1 })).toEqual([]);
  });
});

test('a pipe learns of a cut that has taken the very next write after its offset', () => {
  const host = withRows([A]);
  host.insert({ uid: PLAIN, at: FIRST, v: 1 });
  const offset = host.vnode.appliedVersion;
  host.vnode.flush();
  cut(host, 10);
  const found = findCutSchemas(host.vnode, { sinceMs: 0, offset });
  expect(found.map(({ name }) => name)).toContain('t300');
});

test.each([
  ['an earlier cut', 20],
  ['no cut', undefined],
])('an order with %s replaces one that is being confirmed', (_name, hour) => {
  const host = withRows();
  const { remover } = host.vnode;
  remover.sizeCuts.offer(ANY_BYTES);
  send(host, { sizeCutMs: host.start + FIRST + 50 * HOUR });
  expect(remover.runSlice(-Infinity)).toBe(true);
  order(host, { sizeCutMs: hour && host.start + FIRST + hour * HOUR });
  expect(host.times(A)).toEqual(hours(hour ?? 0, 100));
});

test.each([
  [20, 40],
  [40, 20],
])('of two queries at the hours %i and %i, the slower one holds the cut', (...reached) => {
  const host = withRows();
  const holds = reached.map((hour) => holdOf(host, { from: host.start + FIRST + hour * HOUR }));
  cut(host, 50, holds);
  expect(host.times(A)).toEqual(hours(20, 100));
});

test('a table that is loading keeps the longest window of its queries', () => {
  const host = withRows();
  const late = FIRST + 20.5 * HOUR;
  host.insert({ uid: A, at: late, v: 1 });
  host.vnode.flush();
  cut(host, 50, [holdOf(host), holdOf(host, { windowMs: 3 * HOUR })]);
  expect(host.times(A)).toEqual([...hours(18, 21), late, ...hours(21, 24), ...hours(50, 100)]);
});
