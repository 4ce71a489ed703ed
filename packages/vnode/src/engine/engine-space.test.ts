/** When an engine flushes and makes writes wait, on a disk of 1,000 MiB. */
import { DiskAccount, DiskLedger, silentLogger, type DiskState } from '@tdnode/common';
import { VNODE_PURPOSES, type VnodeSpace } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { EngineSpace, MAX_SPACE_WAIT_MS } from './engine-space.ts';

const MIB = 1024 ** 2;
type Sizes = Partial<Record<(typeof VNODE_PURPOSES)[number], number>>;

function open(free: number, sizes: Sizes, state: DiskState = 'ok') {
  const world = { now: 0, free };
  const gauge = { freeBytes: () => world.free * MIB, totalBytes: () => 1000 * MIB };
  const account = new DiskAccount(new DiskLedger(DiskLedger.allocate(1)), 0, gauge);
  account.measure();
  const actions: string[] = [];
  const bytes = VNODE_PURPOSES.map((purpose) => [purpose, (sizes[purpose] ?? 0) * MIB]);
  const vnode = {
    space: Object.fromEntries(bytes) as VnodeSpace,
    canFlush: true,
    isFlushing: false,
    replica: { askForPause: () => actions.push('ask') > 0 },
  };
  const host = {
    clock: { monotonic: () => world.now },
    logger: silentLogger,
    account,
    diskState: () => state,
    vnodes: () => [vnode],
    waitingBytes: () => 0,
    flush: () => void actions.push('flush'),
  };
  const space = new EngineSpace(host);
  const actionsAfter = (ms: number): string[] => {
    world.now += ms;
    space.balance();
    return [...actions.splice(0), ...(space.holdsWrites ? ['wait'] : [])];
  };
  const admit = (mebibytes: number): boolean => space.admit(mebibytes * MIB);
  return { world, account, host, actionsAfter, admit };
}

test.each<[free: number, Sizes, DiskState, string[]]>([
  [400, { wal: 100 }, 'ok', []],
  [400, { wal: 101 }, 'ok', ['flush']],
  [400, { wal: 201 }, 'ok', ['flush', 'ask', 'wait']],
  [40, { undo: 500 }, 'ok', []],
  [30, { undo: 500 }, 'ok', ['ask', 'wait']],
  [30, { live: 960, undo: 1 }, 'ok', []],
  [140, { dropped: 500 }, 'ok', ['ask', 'wait']],
  [140, { garbage: 500 }, 'ok', ['ask', 'wait']],
  [30, { wal: 30, undo: 500 }, 'ok', ['flush', 'ask', 'wait']],
  [30, { wal: 31, undo: 500 }, 'ok', ['ask', 'wait']],
  [30, { wal: 31 }, 'ok', ['flush', 'ask', 'wait']],
  [30, { wal: 10, retainedWal: 500 }, 'ok', ['ask', 'wait']],
  [400, { wal: 101, retainedWal: 400 }, 'ok', ['flush']],
  [0, { wal: 10 }, 'full', []],
  [0, { retainedWal: 500 }, 'full', ['wait']],
])('%i MiB free, %j, %s: %j', (free, sizes, state, actions) => {
  expect(open(free, sizes, state).actionsAfter(0)).toEqual(actions);
});

test('writes wait once for each shortage', () => {
  const { world, actionsAfter } = open(30, { undo: 500 });
  expect(actionsAfter(0)).toContain('wait');
  expect(actionsAfter(MAX_SPACE_WAIT_MS)).toEqual([]);
  expect(actionsAfter(MAX_SPACE_WAIT_MS)).toEqual([]);
  world.free = 100;
  expect(actionsAfter(1000)).toEqual([]);
  world.free = 30;
  expect(actionsAfter(1000)).toContain('wait');
});

test('a flush waits no longer than the writes', () => {
  const { actionsAfter } = open(30, { wal: 10, retainedWal: 500 });
  expect(actionsAfter(0)).not.toContain('flush');
  expect(actionsAfter(MAX_SPACE_WAIT_MS)).toEqual(['flush']);
});

test.each<[free: number, Sizes, DiskState, records: number, boolean]>([
  [100, { wal: 40 }, 'ok', 20, true],
  [100, { wal: 40 }, 'ok', 21, false],
  [30, { undo: 500 }, 'ok', 16, false],
  [30, { live: 970 }, 'ok', 16, true],
  [10, { wal: 60 }, 'full', 1, true],
])('%i MiB free, %j, %s: the WAL takes %i MiB: %s', (free, sizes, state, records, takes) => {
  const { actionsAfter, admit } = open(free, sizes, state);
  actionsAfter(0);
  expect(admit(records)).toBe(takes);
});

test('the records of two engines on one disk count together, until their reviews', () => {
  const { host, actionsAfter, admit } = open(100, { wal: 40 });
  const other = new EngineSpace({ ...host, vnodes: () => [] });
  actionsAfter(0);
  expect(admit(15)).toBe(true);
  expect(other.admit(15 * MIB)).toBe(false);
  actionsAfter(1000);
  expect(other.admit(15 * MIB)).toBe(true);
});

test('the records between two reviews count together', () => {
  const { actionsAfter, admit } = open(100, {});
  actionsAfter(0);
  expect([20, 20, 20, 2, 1].map((mebibytes) => admit(mebibytes))).toEqual([
    true,
    true,
    false,
    true,
    false,
  ]);
});

test('records wait no longer than writes, and again once some have fitted', () => {
  const { world, actionsAfter, admit } = open(50, { wal: 60 });
  actionsAfter(0);
  expect(admit(1)).toBe(false);
  actionsAfter(MAX_SPACE_WAIT_MS);
  expect(admit(1)).toBe(true);
  world.free = 100;
  actionsAfter(0);
  expect([admit(8), admit(1)]).toEqual([true, false]);
});

test('a shortage frees room for the records that wait', () => {
  const { account, actionsAfter, admit } = open(30, { retainedWal: 500 });
  actionsAfter(0);
  const before = account.lastShortfall;
  admit(16);
  actionsAfter(0);
  expect(account.lastShortfall).toBe(before + account.headroomBytes);
});
