import { NO_TAG_HASH, type Change, type Condition } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { A, B, METERS, PUMP, SCHEMA, SoleVnode } from '../test/sole-vnode.ts';
import { matchTables } from './permitted-tables.ts';

/** `site between low and high`. All tables begin with site 1. */
const sites = (low: number, high = low): Condition => ({
  kind: 'test',
  operand: { source: 'tag', colId: 1 },
  test: { kind: 'range', low, high, negated: false },
});
const move = (uid: number, value: number | null): Change => ({
  kind: 'setTag',
  uid,
  colId: 1,
  value,
});

function hashOf(host: SoleVnode, uid: number, condition: Condition, newSite?: number | null) {
  const newTags = newSite === undefined ? [] : [{ colId: 1, value: newSite }];
  return matchTables(host.vnode.meta, { vgId: 2, condition, tables: [{ uid, newTags }] })[0];
}

function hasLeft(host: SoleVnode, condition: Condition, afterMs = host.start): boolean {
  return host.vnode.tagHistory.hasLeft({ vgId: 2, schemaUid: METERS, condition, afterMs });
}

test.each([
  { uid: A, site: 1, newSite: undefined, matches: true },
  { uid: A, site: 2, newSite: undefined, matches: false },
  { uid: A, site: 2, newSite: 2, matches: true },
  { uid: A, site: 1, newSite: 2, matches: false },
  { uid: A, site: 1, newSite: null, matches: false },
  { uid: 999, site: 1, newSite: 1, matches: false },
])('a table is tested with its new tags: %j', ({ uid, site, newSite, matches }) => {
  expect(hashOf(new SoleVnode(), uid, sites(site), newSite) !== NO_TAG_HASH).toBe(matches);
});

test('the hash of a table changes with its tags', () => {
  const host = new SoleVnode();
  const before = hashOf(host, A, sites(1, 2));
  host.change(move(A, 2));
  expect([before, NO_TAG_HASH]).not.toContain(hashOf(host, A, sites(1, 2)));
  expect(hashOf(host, B, sites(1, 2))).toBe(before);
});

test.each<[string, boolean, Condition, Change[]]>([
  ['is unchanged', false, sites(1), []],
  ['moves out', true, sites(1), [move(A, 2)]],
  ['gets NULL', true, sites(1), [move(A, null)]],
  ['moves out, and on', true, sites(1), [move(A, 2), move(A, 3)]],
  ['moves out before other changes', true, sites(1), [move(A, 2), move(PUMP, 2), move(B, 1)]],
  ['moves out and back', false, sites(1), [move(A, 2), move(A, 1)]],
  ['moves in', false, sites(2), [move(A, 2)]],
  ['moves in and out', true, sites(2), [move(A, 2), move(A, 3)]],
  ['moves within', false, sites(1, 2), [move(A, 2)]],
  ['stays outside', false, sites(5), [move(A, 2)]],
  ['has another supertable', false, sites(1), [move(PUMP, 2)]],
  ['is dropped', false, sites(1), [move(A, 2), { kind: 'dropTables', uids: [A] }]],
])('a table that %s has left a condition: %s', (_, expected, condition, changes) => {
  const host = new SoleVnode();
  host.clock.advance(1);
  for (const change of changes) host.change(change);
  expect(hasLeft(host, condition)).toBe(expected);
  expect(hasLeft(host, condition, host.start + 1)).toBe(false);
});

test('a table has left if each of two changed tags takes it out', () => {
  const host = new SoleVnode();
  const tags = [...SCHEMA.tags, { ...SCHEMA.tags[0]!, name: 'floor', colId: 2 }];
  const schema = { ...SCHEMA, version: 2, tags };
  host.change({ kind: 'putSchema', uid: METERS, name: 'meters', isStable: true, schema });
  host.clock.advance(1);
  host.change(move(A, 2), { kind: 'setTag', uid: A, colId: 2, value: 5 });
  const hasNoFloor: Condition = {
    kind: 'test',
    operand: { source: 'tag', colId: 2 },
    test: { kind: 'null', negated: false },
  };
  expect(hasLeft(host, { kind: 'and', parts: [sites(1), hasNoFloor] })).toBe(true);
});

const harmlessMoves = (count: number): Change[] => Array.from({ length: count }, () => move(B, 1));

test.each<[string, boolean, (host: SoleVnode) => void]>([
  ['1,024 changes', false, (host) => host.change(...harmlessMoves(1024))],
  ['1,025 changes', true, (host) => host.change(...harmlessMoves(1025))],
  ['a restart', true, (host) => host.restart()],
  ['a reopening of the files', true, (host) => host.vnode.reopenFiles(() => {})],
])('after %s, a forgotten change may have taken a table out: %s', (_, expected, act) => {
  const host = new SoleVnode();
  host.clock.advance(1);
  act(host);
  expect(hasLeft(host, sites(1))).toBe(expected);
  expect(hasLeft(host, sites(1), host.start + 1)).toBe(false);
});
