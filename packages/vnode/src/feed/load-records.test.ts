/** Feed reads of records that are not cached. */
import { decode } from '@tdnode/codec';
import { CorruptionError, Prefetcher } from '@tdnode/common';
import { OLDEST_OFFSET, feedFrame, type FeedHead } from '@tdnode/contracts';
import { MemoryFileSystem, SlowDisk, type SlowDiskOptions } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { SoleVnode } from '../../test/sole-vnode.ts';
import { METERS, asWrite, createMeters, submitMeters } from '../fixtures/meters.ts';
import { readFeed } from './read-feed.ts';

const MIB = 1 << 20;
const ROWS = 5000;
const TIMES = { selection: { kind: 'times', schemaUid: METERS } };

/** A vnode with 12 MiB of WAL, and a reader of its feed. */
function longLog(options?: SlowDiskOptions) {
  const files = new MemoryFileSystem();
  const disk = new SlowDisk(files, options);
  files.makeFolder('/v');
  const host = new SoleVnode({}, { fs: disk.fs });
  host.run(asWrite('change', createMeters([7])));
  for (let at = host.start; host.vnode.log.sizeBytes < 12 * MIB; at += ROWS) {
    const rows = Array.from({ length: ROWS }, (_, i) => [at + i, i] as const);
    host.run(asWrite('submit', submitMeters([{ uid: 7, rows }])));
  }
  host.vnode.sync();
  host.vnode.replica.persist();
  const read = (request: object): FeedHead => {
    const whole = { selection: { kind: 'database' }, from: OLDEST_OFFSET, splits: [], ...request };
    const prefetcher = new Prefetcher(disk.fs.loads, 'query');
    const frames = disk.drive(
      prefetcher,
      readFeed(host.vnode, whole as never, (() => []) as never),
    );
    prefetcher.close();
    return decode(
      feedFrame,
      frames.find((frame) => frame !== undefined)!,
    ) as FeedHead;
  };
  const readSome = (): FeedHead[] => {
    const heads = [read({})];
    while (heads.length < 6)
      heads.push(read({ from: heads.at(-1)!.next, history: heads.at(-1)!.history }));
    return heads;
  };
  return { files, disk, host, read, readSome };
}

test.each([true, false])('old rows are loaded first (the system tells: %s)', (tellsCached) => {
  const { disk, readSome } = longLog({ tellsCached });
  const cached = readSome();
  disk.evictAll();
  expect(readSome()).toEqual(cached);
  expect(disk.blockingReads).toEqual([]);
  expect(disk.waits).toBe(tellsCached ? 2 : 6);
});

test('the record before a resumed read is loaded too', () => {
  const { disk, host, read } = longLog();
  const { next: from, history } = read({});
  host.restart();
  disk.evictAll();
  expect(read({ from, history }).status).toBe('ok');
  expect(disk.blockingReads).toEqual([]);
});

test('times are read without a load only from the tail, and none are loaded twice', () => {
  const { disk, host, read } = longLog();
  const cached = read(TIMES);
  host.restart();
  disk.evictAll();
  expect(read(TIMES)).toEqual(cached);
  expect(disk.blockingReads.filter(({ position }) => position < 7 * MIB)).toEqual([]);
  disk.evictAll();
  expect(read(TIMES)).toEqual(cached);
  expect(disk.diskBytes).toBe(0);
});

test('neither the tail nor cached records are loaded, and the tail is not even checked', () => {
  const { disk, host, read } = longLog();
  let checks = 0;
  disk.uncached = () => {
    checks++;
    return [];
  };
  disk.load = () => expect.unreachable();
  expect(read({ from: host.vnode.appliedVersion - 10 }).status).toBe('ok');
  expect(checks).toBe(0);
  expect(read({}).status).toBe('ok');
  expect(checks).toBe(1);
});

test('a damaged old record fails the read', () => {
  const { files, disk, read } = longLog();
  files.damage(`/v/wal/${files.list('/v/wal')[0]}`, (bytes) => void (bytes[100_000]! ^= 1));
  disk.evictAll();
  expect(() => read({})).toThrow(CorruptionError);
});
