import { expect, test } from 'vitest';
import { KnownSeries } from './known-series.ts';
import type { Supertable } from './supertable.ts';

const CAPACITY = 1000;

test('a full cache keeps most of a larger scrape, and follows when the series change', () => {
  let known = new KnownSeries();
  const hitsOfScrape = (first: number): number => {
    let hits = 0;
    for (let uid = first; uid < first + CAPACITY * 1.2; uid++) {
      const measurement = `m${uid % 7}`;
      const key = Buffer.from(`${measurement},pod=${'x'.repeat(uid % 40)}${uid}`);
      const { series } = known;
      const found = series.find(key, 0, key.length);
      if (found < 0)
        series.resolve(series.add(key, 0, key.length, known.numberOf(measurement)), uid, 2, 1);
      else {
        expect(series.uids[found]).toBe(uid);
        expect(known.names[series.measurements[found]!]).toBe(measurement);
        hits++;
      }
      if (series.size >= CAPACITY) known = known.afterEviction();
    }
    return hits;
  };
  for (const first of [1, 5001]) {
    const hits = Array.from({ length: 8 }, () => hitsOfScrape(first));
    expect(hits[0]).toBe(0);
    expect(hits.at(-1)).toBeGreaterThanOrEqual(CAPACITY * 0.75);
  }
});

test('keys that differ in any byte, or only in length, are different series', () => {
  const { series } = new KnownSeries();
  for (let length = 1; length < 70; length++)
    for (let at = 0; at <= length; at++) {
      const key = new Uint8Array(length).fill(0x80, at, at + 1);
      expect(series.find(key, 0, length)).toBe(-1);
      const added = series.add(key, 0, length, 0);
      expect(series.find(Uint8Array.of(9, ...key, 9), 1, length + 1)).toBe(added);
    }
});

test('a cache is stale once most of its supertables are dropped, but not if they are only altered', () => {
  const known = new KnownSeries();
  const names = Array.from({ length: 1000 }, (_, i) => `m${i}`);
  const send = (name: string): void => known.setSupertable(name, { schemaUid: 1 } as Supertable);
  for (const name of names) {
    send(name);
    known.invalidate(name);
    send(name);
  }
  for (const name of names.slice(0, 500)) known.invalidate(name);
  expect(known.isMostlyStale).toBe(false);
  known.invalidate('m999');
  expect(known.isMostlyStale).toBe(true);
});
