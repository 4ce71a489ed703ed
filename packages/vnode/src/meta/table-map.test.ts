import { seededRandom } from '@tdnode/common';
import { expect, test } from 'vitest';
import { TableMap } from './table-map.ts';

const encoder = new TextEncoder();

test('matches a model under random additions, removals and tag changes', () => {
  const random = seededRandom(5);
  const map = new TableMap();
  const model = new Map<number, { tid: number; tags: string }>();
  let tid = 0;
  for (let step = 0; step < 20_000; step++) {
    const roll = random.next();
    const uids = roll < 0.55 ? [] : [...model.keys()];
    const uid = uids[Math.floor(random.next() * uids.length)];
    if (uid === undefined) {
      const made = Math.floor(random.next() * 2 ** 53);
      if (model.has(made)) continue;
      expect(
        map.add(
          {
            uid: made,
            name: encoder.encode(`t${made}`),
            tags: encoder.encode('x'),
          },
          1,
        ),
      ).toBe(++tid);
      model.set(made, { tid, tags: 'x' });
    } else if (roll < 0.8) {
      const tags = 'y'.repeat(Math.floor(random.next() * 40));
      map.setTags(model.get(uid)!.tid, encoder.encode(tags));
      model.get(uid)!.tags = tags;
    } else if (roll < 0.999) {
      map.remove(model.get(uid)!.tid);
      model.delete(uid);
      expect(map.find(uid)).toBe(0);
    } else {
      const gone = uids.filter((one) => one % 2 === 0);
      map.removeAll(gone.map((one) => model.get(one)!.tid));
      for (const one of gone) model.delete(one);
    }
  }
  expect(map.size).toBe(model.size);
  const decoder = new TextDecoder();
  for (const [uid, { tid: expected, tags }] of model) {
    expect(map.find(uid)).toBe(expected);
    expect(decoder.decode(map.name(expected))).toBe(`t${uid}`);
    expect(decoder.decode(map.tags(expected))).toBe(tags);
  }
});

test('a hundred thousand tables take less than 250 bytes each', () => {
  const map = new TableMap();
  const tags = new Uint8Array(40);
  for (let i = 1; i <= 100_000; i++) {
    map.add({ uid: i * 3, name: encoder.encode(`device_${i}`), tags }, 1);
  }
  expect(map.byteSize / map.size).toBeLessThan(250);
});

test('dropped tables leave less than a byte each, and never show the name of another', () => {
  const map = new TableMap();
  const add = (uid) => map.add({ uid, name: encoder.encode(`t${uid}`), tags: Uint8Array.of(0) }, 1);
  for (let uid = 1; uid <= 200; uid++) add(uid);
  const before = map.view();
  for (let uid = 201; uid <= 100_000; uid++) map.remove(add(uid) - 100);
  const nameIn = (tables, tid) => Buffer.from(tables.name(tid)).toString();
  expect(map.byteSize).toBeLessThan(100_000);
  expect([100, 150, 100_000].map((tid) => nameIn(map, tid))).toEqual(['t100', '', 't100000']);
  expect(nameIn(before, 150)).toBe('t150');
});

test('a dropped table keeps its name and tags until the scans from before its drop have ended', () => {
  const map = new TableMap();
  const add = (uid) =>
    map.add({ uid, name: encoder.encode(`t${uid}`), tags: encoder.encode(`g${uid}`) }, 1);
  const textOf = (tid) => Buffer.concat([map.name(tid), map.tags(tid)]).toString();
  const range = (from, length) => Array.from({ length }, (_, i) => add(from + i));
  const [early, late] = [range(1, 1000), range(1001, 10)];

  const first = map.beginScan();
  map.removeAll(early);
  const second = map.beginScan();
  for (const tid of late) map.remove(tid);
  // Enough garbage for several compactions.
  const live = add(5000);
  for (let i = 0; i < 1000; i++) map.setTags(live, new Uint8Array(100));
  expect([7, 1007].map((tid) => textOf(tid))).toEqual(['t7g7', 't1007g1007']);
  expect([map.has(7), map.find(7), map.size]).toEqual([false, 0, 1]);

  map.endScan(first);
  expect([map.name(7).length, textOf(1007)]).toEqual([0, 't1007g1007']);
  map.endScan(second);
  map.remove(live);
  expect(map.name(1007)).toHaveLength(0);
});
