/**
 * Tests routing, redirects, retries and the ordering of changes, with a local service and a fake
 * client that fail as scripted.
 */
import { ErrorCode, TaosError, systemClock, type VgId } from '@tdnode/common';
import {
  BUILD_LEVEL,
  Level,
  encodeChanges,
  NetworkError,
  RedirectError,
  type ResponseStream,
  type VnodeService,
} from '@tdnode/contracts';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ClusterMap } from '../state/cluster-map.ts';
import { IdentityFiles } from '../state/identity.ts';
import { RoutedStream } from './routed-stream.ts';
import { VnodeRouter } from './vnode-router.ts';

const VG = 5 as VgId;
const lost = (wasSent: boolean): NetworkError =>
  new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, wasSent, 'gone');

/**
 * A router on dnode 1 of three. `script` lists the errors of each dnode's next calls; later calls
 * succeed.
 */
function routerOf(
  script: Record<number, readonly Error[]>,
  replicas: number[][],
  {
    local = false,
    keepsFirst = false,
    silent = 0,
    down = [] as number[],
    clock = systemClock,
    level = BUILD_LEVEL,
  } = {},
) {
  const asked: number[] = [];
  const queues = new Map(Object.entries(script).map(([id, errors]) => [Number(id), [...errors]]));
  const answer = async (id: number): Promise<{ version: number }> => {
    asked.push(id);
    const error = queues.get(id)?.shift();
    if (error !== undefined) throw error;
    return { version: id };
  };
  const map = new ClusterMap(new IdentityFiles(new MemoryFileSystem(), '/data'));
  const addresses = [1, 2, 3].map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  map.update(addresses, addresses.slice(0, 1));
  const places = [...replicas];
  const router = new VnodeRouter({
    self: () => 1,
    local: { write: () => answer(1), stats: () => answer(1) } as unknown as VnodeService,
    hasLocal: () => local,
    placements: {
      replicasOf: () => places[0],
      keepsFirst: () => keepsFirst,
      refresh: async () => {
        if (places.length > 1) places.shift();
      },
    },
    mayBeReachable: (id) => id !== silent && !down.includes(id),
    hasArbitrator: () => false,
    absences: { isDown: async (id) => down.includes(id) },
    map,
    remote: (id) =>
      ({ write: () => answer(id), stats: () => answer(id) }) as unknown as VnodeService,
    clock,
    featureLevel: () => level,
    slaveQuery: false,
  });
  return { router, asked, map };
}

test('a local vnode is called directly, and a remote one at its first replica', async () => {
  const here = routerOf({}, [[2, 3]], { local: true });
  await here.router.vnodes.stats({ vgId: VG });
  expect(here.asked).toEqual([1]);
  const there = routerOf({}, [[2, 3]]);
  await there.router.vnodes.stats({ vgId: VG });
  expect(there.asked).toEqual([2]);
});

test('a redirect is followed, and remembered for the next call', async () => {
  const { router, asked } = routerOf({ 2: [new RedirectError(['h3:6030'])] }, [[2, 3]]);
  await router.vnodes.write(VG, 'submit', new Uint8Array(8));
  await router.vnodes.write(VG, 'submit', new Uint8Array(8));
  expect(asked).toEqual([2, 3, 3]);
});

test('an unreachable dnode is not called while another may become the leader', async () => {
  const none = new RedirectError(['h2:6030']);
  const { router, asked } = routerOf({ 2: [lost(true)], 3: [none, none] }, [[2, 3]], { silent: 2 });
  await router.vnodes.stats({ vgId: VG });
  expect(asked).toEqual([3, 3, 3]);
});

test('a sole copy is waited for during a restart, but not once it is known to be down', async () => {
  const restart = routerOf({ 2: [lost(false), lost(false)] }, [[2]], { silent: 2 });
  await restart.router.vnodes.stats({ vgId: VG });
  const { router, asked } = routerOf({}, [[2]], { down: [2] });
  const error = { wasSent: false, detail: expect.stringMatching(/h2:6030.*drop vgroup 5/) };
  await expect(router.vnodes.write(VG, 'submit', new Uint8Array(8))).rejects.toMatchObject(error);
  const stream = router.vnodes.query({ vgId: VG, fragment: {} });
  await expect(stream[Symbol.asyncIterator]().next()).rejects.toMatchObject(error);
  expect(asked).toEqual([]);
});

test('an election is waited for, unless a majority is known to be down', async () => {
  const script = { 1: [new RedirectError([])], 2: [new RedirectError([])] };
  await routerOf(script, [[1, 2, 3]], { down: [3] }).router.vnodes.stats({ vgId: VG });
  const { router } = routerOf(script, [[1, 2, 3]], { down: [2, 3] });
  await expect(router.vnodes.stats({ vgId: VG })).rejects.toMatchObject({
    detail: expect.stringMatching(/h2:6030, h3:6030.*--take-over/),
  });
  const pair = routerOf(script, [[1, 2]], { down: [2] });
  await expect(pair.router.vnodes.stats({ vgId: VG })).rejects.toMatchObject({
    detail: expect.stringContaining('arbitrator'),
  });
});

test.each([
  [[1, 2, 3], /no connection to h3:6030, the master of vgroup 5/],
  [[1, 3], /no connection to h3:6030.*--take-over.*arbitrator/],
])('the error for an unreachable leader of %j names the cause', async (replicas, detail) => {
  let nowMs = 0;
  const clock = { ...systemClock, now: () => nowMs, monotonic: () => (nowMs += 10_000) };
  const script = { 1: [new RedirectError(['h3:6030'])] };
  const { router } = routerOf(script, [replicas], { silent: 3, clock });
  await expect(router.vnodes.stats({ vgId: VG })).rejects.toMatchObject({
    detail: expect.stringMatching(detail),
  });
});

test('a vnode that moved is looked up again', async () => {
  const gone = new TaosError(ErrorCode.VND_INVALID_VGROUP_ID);
  const { router, asked } = routerOf({ 2: [gone] }, [[2], [3]]);
  await router.vnodes.write(VG, 'submit', new Uint8Array(8));
  expect(asked).toEqual([2, 3]);
});

test('a new leader is found although the former replicas do not name it', async () => {
  const nameless = Array.from({ length: 100 }, () => new RedirectError([]));
  const { router, asked } = routerOf({ 1: nameless, 2: nameless }, [
    [1, 2],
    [1, 2, 3],
  ]);
  await router.vnodes.stats({ vgId: VG });
  expect(asked.at(-1)).toBe(3);
  expect(asked.length).toBeLessThan(6);
});

const WITHOUT_IDS = { level: Level.writeIds - 1 };

test('rows that may have been stored are resent', async () => {
  const { router, asked } = routerOf({ 2: [lost(true)] }, [[2, 3]]);
  await router.vnodes.write(VG, 'submit', new Uint8Array(8));
  expect(asked).toEqual([2, 3]);
});

test('without write ids, that needs the first row to win; reads and unsent rows are always resent', async () => {
  const rows = routerOf({ 2: [lost(true)] }, [[2, 3]], WITHOUT_IDS);
  await expect(rows.router.vnodes.write(VG, 'submit', new Uint8Array(8))).rejects.toThrow();
  expect(rows.asked).toEqual([2]);
  const same = routerOf({ 2: [lost(true)] }, [[2, 3]], { ...WITHOUT_IDS, keepsFirst: true });
  await same.router.vnodes.write(VG, 'submit', new Uint8Array(8));
  expect(same.asked).toEqual([2, 3]);
  const unsent = routerOf({ 2: [lost(false)] }, [[2, 3]], WITHOUT_IDS);
  await unsent.router.vnodes.write(VG, 'submit', new Uint8Array(8));
  expect(unsent.asked).toEqual([2, 3]);
  const read = routerOf({ 2: [lost(true)] }, [[2, 3]]);
  await read.router.vnodes.stats({ vgId: VG });
  expect(read.asked).toEqual([2, 3]);
});

test('a change waits for the previous one, however long that searches for the leader', async () => {
  const { router, asked } = routerOf({ 2: [new RedirectError([])], 3: [lost(true)] }, [[2, 3]]);
  const done: string[] = [];
  await Promise.all([
    router.vnodes.write(VG, 'change', new Uint8Array(8)).then(() => done.push('first')),
    router.vnodes.write(VG, 'change', new Uint8Array(8)).then(() => done.push('second')),
  ]);
  expect(done).toEqual(['first', 'second']);
  expect(asked.slice(0, 2)).toEqual([2, 3]);
});

test('a read finds a vgroup whose placement was forgotten, but rows without an id are not sent on a guess', async () => {
  const gone = new TaosError(ErrorCode.VND_INVALID_VGROUP_ID);
  const { router, asked } = routerOf({ 1: [gone, gone], 2: [gone] }, [], WITHOUT_IDS);
  expect(await router.vnodes.stats({ vgId: VG })).toEqual({ version: 3 });
  await expect(router.vnodes.write(VG, 'submit', new Uint8Array(8))).rejects.toBe(gone);
  expect(asked).toEqual([1, 2, 3, 1]);
});

test('an unknown vgroup fails once every reachable dnode has been asked', async () => {
  const gone = new TaosError(ErrorCode.VND_INVALID_VGROUP_ID);
  const { router } = routerOf({ 1: [gone], 3: [gone] }, [], { silent: 2 });
  await expect(router.vnodes.stats({ vgId: VG })).rejects.toMatchObject({
    code: ErrorCode.VND_INVALID_VGROUP_ID,
  });
});

test.each([new TaosError(ErrorCode.VND_IS_DROPPING), lost(true)])(
  'a read that fails on a dnode that has been dropped since goes to the last one: %s',
  async (error) => {
    const replicas = [2];
    const { router, asked, map } = routerOf({ 2: [error] }, [replicas]);
    const read = router.vnodes.stats({ vgId: VG });
    const only = [{ dnodeId: 1, endPoint: 'h1:6030' }];
    map.update(only, only);
    replicas[0] = 1;
    await read;
    expect(asked).toEqual([2, 1]);
  },
);

test('a vgroup missing from its only dnode fails immediately, and the error names the remedies', async () => {
  const gone = new TaosError(ErrorCode.VND_INVALID_VGROUP_ID);
  const { router, asked } = routerOf({ 2: [gone] }, [[2]]);
  await expect(router.vnodes.write(VG, 'submit', new Uint8Array(8))).rejects.toMatchObject({
    code: ErrorCode.VND_INVALID_VGROUP_ID,
    detail: expect.stringMatching(/vgroup 5 is not on h2:6030: .* drop vgroup 5$/) as string,
  });
  expect(asked).toEqual([2]);
});

test('a delete with an unknown outcome is resent', async () => {
  const removal = encodeChanges([{ kind: 'deleteRows', uid: 1, isStable: false, from: 0, to: 9 }]);
  const current = routerOf({ 2: [lost(true)] }, [[2, 3]]);
  await current.router.vnodes.write(VG, 'change', removal);
  expect(current.asked).toEqual([2, 3]);
});

test.each([ErrorCode.WAL_APP_ERROR, ErrorCode.VND_APP_ERROR])(
  'after error %i, rows without an id are not resent, but the next ones go to another replica',
  async (code) => {
    const failure = new TaosError(code);
    const { router, asked } = routerOf({ 1: [failure, failure] }, [[1, 2, 3]], {
      ...WITHOUT_IDS,
      local: true,
    });
    await expect(router.vnodes.write(VG, 'submit', new Uint8Array(8))).rejects.toBe(failure);
    await router.vnodes.write(VG, 'submit', new Uint8Array(8));
    expect(asked).toEqual([1, 2]);
  },
);

test('rows that a full disk has refused go to another replica', async () => {
  const { router, asked } = routerOf({ 2: [new TaosError(ErrorCode.VND_NO_DISKSPACE)] }, [[2, 3]]);
  await router.vnodes.write(VG, 'submit', new Uint8Array(8));
  expect(asked).toEqual([2, 3]);
});

/**
 * A router on dnode 1 of three with one vgroup, led by dnode 2. Reads are recorded as
 * `dnode:atLeast`. Dnode 3 is not in sync.
 */
function readers(slaveQuery: boolean) {
  const asked: string[] = [];
  const state = { nowMs: 0, readMs: 0, lastVersion: 7, hung: 0, failing: 0 };
  const map = new ClusterMap(new IdentityFiles(new MemoryFileSystem(), '/data'));
  const addresses = [1, 2, 3].map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  map.update(addresses, addresses.slice(0, 1));
  const reach = (id: number) => (id === state.hung ? new Promise(() => {}) : Promise.resolve());
  const stream = (id: number, { atLeast }: { readonly atLeast?: number }): ResponseStream => ({
    async *[Symbol.asyncIterator]() {
      asked.push(`${id}:${atLeast}`);
      await reach(id);
      if (id === state.failing) throw new TaosError(ErrorCode.VND_APP_ERROR);
      if (id !== 2 && atLeast === undefined) throw new RedirectError(['h2:6030']);
      state.nowMs += state.readMs;
      yield new Uint8Array(8);
    },
    cancel: () => {},
  });
  const stats = async (id: number) => {
    await reach(id);
    const role = ['slave', 'master', 'syncing'][id - 1];
    return { replication: { role, master: 2, lastVersion: id === 2 ? state.lastVersion : 1 } };
  };
  const router = new VnodeRouter({
    self: () => 1,
    local: {
      query: (request: object) => stream(1, request),
      stats: () => stats(1),
    } as unknown as VnodeService,
    hasLocal: () => true,
    placements: { replicasOf: () => [1, 2, 3], keepsFirst: () => false, refresh: async () => {} },
    mayBeReachable: () => true,
    hasArbitrator: () => false,
    absences: { isDown: async () => false },
    map,
    remote: (id) =>
      ({
        stats: () => stats(id),
        query: (request: object) => stream(id, request),
      }) as unknown as VnodeService,
    clock: { ...systemClock, now: () => state.nowMs, monotonic: () => state.nowMs },
    featureLevel: () => BUILD_LEVEL,
    slaveQuery,
  });
  /** Returns the distinct attempts of `times` reads. */
  const read = async (times = 1): Promise<string[]> => {
    for (let i = 0; i < times; i++)
      for await (const item of router.vnodes.query({ vgId: VG, fragment: {} }))
        expect(item).toHaveLength(8);
    return [...new Set(asked.splice(0))].sort();
  };
  return { state, read };
}

test.each([
  [true, ['1:11', '2:11']],
  [false, ['2:undefined']],
])('with slaveQuery %s, short reads go to the leader and long ones to %j', async (isOn, long) => {
  const { state, read } = readers(isOn);
  await read();
  expect(await read(10)).toEqual(['2:undefined']);
  state.readMs = 100;
  await read(2);
  state.lastVersion = 11; // written through another dnode
  expect(await read(100)).toEqual(long);
});

test('a current follower answers a read that fails on the leader', async () => {
  const { state, read } = readers(false);
  await read();
  state.failing = 2;
  expect(await read()).toEqual(['1:7', '2:undefined']);
});

test('a read leaves a silent replica, and later ones do not try it', async () => {
  const { state, read } = readers(false);
  state.hung = 1;
  expect(await read()).toEqual(['1:undefined', '2:undefined']);
  expect(await read()).toEqual(['2:undefined']);
});

const corrupt = (): TaosError => new TaosError(ErrorCode.TDB_FILE_CORRUPTED);

test('a write that a damaged replica refuses goes to another; an only replica fails at once', async () => {
  const three = routerOf({ 1: [corrupt()] }, [[1, 2, 3]], { local: true });
  await three.router.vnodes.write(VG, 'submit', new Uint8Array(8));
  expect(three.asked).toEqual([1, 2]);
  const one = routerOf({ 2: [corrupt()] }, [[2]]);
  await expect(one.router.vnodes.stats({ vgId: VG })).rejects.toMatchObject({
    code: ErrorCode.TDB_FILE_CORRUPTED,
  });
  expect(one.asked).toEqual([2]);
});

/** Reads from a damaged leader and then from a follower; each yields one batch per number. */
async function readPastDamage(leader: number[], follower: number[]): Promise<unknown> {
  const stream = (batches: number[], error?: Error): ResponseStream => ({
    cancel: () => {},
    async *[Symbol.asyncIterator]() {
      for (const batch of batches) yield Uint8Array.of(batch);
      if (error !== undefined) throw error;
    },
  });
  const opens = [stream(leader, corrupt()), stream(follower)];
  const routed = new RoutedStream({
    open: () => opens.shift()!,
    retry: () => Promise.resolve(),
    watch: (response) => response,
    isResumable: true,
  });
  const got: number[] = [];
  for await (const batch of routed) got.push(...batch);
  return got;
}

test('a result interrupted by corruption resumes on another replica if that repeats the delivered rows', async () => {
  expect(await readPastDamage([], [1, 2])).toEqual([1, 2]);
  expect(await readPastDamage([1, 2], [1, 2, 3])).toEqual([1, 2, 3]);
  expect(await readPastDamage([1, 2], [1, 2])).toEqual([1, 2]);
  for (const other of [[9, 2, 3], [1], []]) {
    await expect(readPastDamage([1, 2], other)).rejects.toMatchObject({
      code: ErrorCode.TDB_FILE_CORRUPTED,
    });
  }
});
