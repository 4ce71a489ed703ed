import { expect, test } from 'vitest';
import type { FileCache } from './file-cache.ts';
import { LoadQueue } from './load-queue.ts';

const RANGE = { path: '/a', position: 0, length: 1 };

/** A queue whose loads never end. */
function newQueue(slots: number): { queue: LoadQueue; started: string[] } {
  const started: string[] = [];
  const cache: FileCache = {
    has: () => false,
    load: () => void started.push('load'),
    evict: () => {},
    hasUsedDisk: () => false,
  };
  const clock = { monotonic: (): number => 0 };
  return { queue: new LoadQueue({ cache, clock, soon: setImmediate, slots }), started };
}

test('syncs take at most a quarter of the slots, and may be withdrawn while they wait', () => {
  const { queue, started } = newQueue(8);
  const ends = ['a', 'b', 'c', 'd'].map((name) => queue.addSync('/a', () => started.push(name)));
  expect(started).toEqual(['a', 'b']);
  ends[2]!();
  ends[0]!();
  expect(started).toEqual(['a', 'b', 'd']);
});

test('a sync and a load do not share a slot', () => {
  const { queue, started } = newQueue(1);
  const end = queue.addSync('/a', () => started.push('sync'));
  queue.add({ owner: { priority: 'query' }, ranges: [RANGE], onLoaded: () => {} });
  expect(started).toEqual(['sync']);
  end();
  expect(started).toEqual(['sync', 'load']);
});
