import { expect, test } from 'vitest';
import { DiskHealth } from '../disks/disk-health.ts';
import { MAX_LOAD_BYTES } from './file-cache.ts';
import { LoadQueue } from './load-queue.ts';
import { Prefetcher } from './prefetcher.ts';

/** A queue whose loads end when the test says so. Nothing is ever cached. */
function open(slots) {
  const running = [];
  const time = { nowMs: 0 };
  const disk = DiskHealth.create('/data', 1);
  const queue = new LoadQueue({
    cache: {
      uncached: (ranges) => [...ranges],
      load: (ranges, done) => running.push({ ranges, finish: () => done(ranges) }),
      evict: () => {},
      hasUsedDisk: () => false,
    },
    clock: { monotonic: () => time.nowMs },
    soon: (task) => setImmediate(task),
    slots,
    disks: { of: () => disk, thread: 0 },
  });
  const paths = () => running.map(({ ranges }) => ranges[0].path);
  const finishOldest = (ms = 1) => {
    time.nowMs += ms;
    running.shift().finish();
  };
  return { queue, disk, running, paths, finishOldest };
}

const megabytes = (path, count) => [{ path, position: 0, length: count * MAX_LOAD_BYTES }];
const scattered = (count) =>
  Array.from({ length: count }, (_, i) => ({ path: 'f', position: i * 1e6, length: 100 }));

test('queries take turns, so a short one does not wait for a long one', () => {
  const { queue, paths, finishOldest } = open(2);
  new Prefetcher(queue, 'query').load(megabytes('long', 50), () => {});
  new Prefetcher(queue, 'query').load(megabytes('short', 1), () => {});
  finishOldest();
  finishOldest();
  expect(paths()).toContain('short');
});

test('background jobs get one slot beside queries, and four alone', () => {
  const { queue, paths, finishOldest } = open(8);
  const count = (path) => paths().filter((one) => one === path).length;
  new Prefetcher(queue, 'background').load(megabytes('job', 100), () => {});
  expect(count('job')).toBe(4);
  new Prefetcher(queue, 'query').load(megabytes('query', 40), () => {});
  for (let i = 0; i < 16; i++) finishOldest();
  expect([count('job'), count('query')]).toEqual([1, 7]);
});

test('a quick disk gets several small ranges in a load, and a slow one a single range', () => {
  const { queue, running, finishOldest } = open(1);
  new Prefetcher(queue, 'query').load(scattered(200), () => {});
  for (let i = 0; i < 10; i++) finishOldest(1);
  expect(running[0].ranges).toHaveLength(8);
  for (let i = 0; i < 3; i++) finishOldest(100);
  expect(running[0].ranges).toHaveLength(1);
});

test('a wait ends when its bytes have arrived, and is counted', () => {
  const { queue, disk, finishOldest } = open(4);
  const prefetcher = new Prefetcher(queue, 'query');
  let hasArrived = false;
  let resumed = 0;
  prefetcher.load(megabytes('f', 2), () => (hasArrived = true));
  prefetcher.waitFor(() => hasArrived);
  prefetcher.whenReady(() => resumed++);
  finishOldest(5);
  expect([prefetcher.isWaiting, resumed]).toEqual([true, 0]);
  finishOldest(3);
  expect([prefetcher.isWaiting, resumed]).toEqual([false, 1]);
  expect(prefetcher).toMatchObject({ diskBytes: 2 * MAX_LOAD_BYTES, diskWaitMs: 8 });
  expect(disk.status()).toMatchObject({
    reads: 2,
    readBytes: 2 * MAX_LOAD_BYTES,
    readMs: 13,
    readWaitMs: { query: 8, background: 0, thread: 0 },
  });
});

test('a wait for something that is not being loaded ends with the last load', () => {
  const { queue, finishOldest } = open(4);
  const prefetcher = new Prefetcher(queue, 'query');
  prefetcher.load(megabytes('f', 1), () => {});
  prefetcher.waitFor(() => false);
  finishOldest();
  expect(prefetcher.isWaiting).toBe(false);
});

test('closing drops the loads that have not started, and calls nothing back', () => {
  const { queue, running, finishOldest } = open(1);
  const prefetcher = new Prefetcher(queue, 'query');
  const calls = [];
  prefetcher.load(megabytes('f', 5), () => calls.push('done'));
  prefetcher.waitFor(() => false);
  prefetcher.whenReady(() => calls.push('ready'));
  prefetcher.close();
  finishOldest();
  expect([running, calls, queue.coldReaders.query]).toEqual([[], [], 0]);
});

test('the watchdog sees a hung load while later ones come and go', () => {
  const { queue, disk, running } = open(2);
  new Prefetcher(queue, 'query').load(megabytes('f', 4), () => {});
  const [, mark] = disk.calls;
  while (running.length > 1) running.pop().finish();
  expect(disk.calls).toEqual([0, mark]);
  expect(mark).not.toBe(0);
  running.pop().finish();
  expect(disk.calls).toEqual([0, 0]);
});

test('many cold readers share the memory for reading ahead', () => {
  const { queue } = open(1);
  const readers = Array.from({ length: 64 }, () => new Prefetcher(queue, 'query'));
  for (const reader of readers) reader.turnCold();
  expect(readers[0].roundBytes).toBe(1 << 20);
  for (const reader of readers.slice(1)) reader.close();
  expect(readers[0].roundBytes).toBe(16 << 20);
});
