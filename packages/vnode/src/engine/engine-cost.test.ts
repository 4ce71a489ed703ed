/** Counts what a short request costs an engine: vnodes examined, messages, and scheduled tasks. */
import { MemoryLedger, silentLogger, type FileSystem, type VgId } from '@tdnode/common';
import { ManualClock, MemoryFileSystem, SlowDisk } from '@tdnode/testkit';
import { afterEach, expect, test, vi } from 'vitest';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';
import { Vnode } from '../vnode.ts';
import { EngineClient } from './engine-client.ts';
import { Engine } from './engine.ts';
import { nodeScheduler, type EnginePort } from './port.ts';
import type { FromEngine } from './protocol.ts';

const VG_IDS = Array.from({ length: 10 }, (_, i) => (i + 2) as VgId);
const BUSY = VG_IDS[3]!;

afterEach(() => void vi.restoreAllMocks());

/** Returns a set that collects the id of each vnode opened from now on when a field of it is read. */
function watchVnodes(): Set<VgId> {
  const examined = new Set<VgId>();
  const open = Vnode.open.bind(Vnode);
  vi.spyOn(Vnode, 'open').mockImplementation((services, folder, config) => {
    const vnode = open(services, folder, config);
    for (const [name, initial] of Object.entries(vnode)) {
      let value: unknown = initial;
      const get = (): unknown => {
        examined.add(config.vgId);
        return value;
      };
      Object.defineProperty(vnode, name, {
        get,
        set: (next: unknown) => {
          value = next;
        },
      });
    }
    return vnode;
  });
  return examined;
}

/** Starts an engine with a row in each vnode. Its tasks and timers run only when the test says so. */
async function start(fs: FileSystem = new MemoryFileSystem()) {
  const examined = watchVnodes();
  const [clock, ledger] = [new ManualClock(), MemoryLedger.of(1)];
  fs.makeFolder('/data');
  const tasks: (() => void)[] = [];
  const timers = new Map<() => void, number>();
  const messages: string[] = [];
  let receive: (message: FromEngine) => void = () => {};
  const engine = new Engine({
    place: { fs, dataDir: '/data', keepDropped: false },
    clock,
    ledger,
    logger: silentLogger,
    scheduler: {
      soon: (task) => void tasks.push(task),
      later: (ms, task) => {
        timers.set(task, clock.monotonic() + ms);
        return () => void timers.delete(task);
      },
    },
    post: (message) => {
      messages.push(message.kind);
      receive(message);
    },
    *runFragment() {
      yield Uint8Array.of(1);
    },
    index: 0,
    count: 1,
    dnodeId: 1,
  });
  const port: EnginePort = {
    post: (message) => {
      messages.push(message.kind);
      setImmediate(() => engine.drain([message]));
    },
    listen: (listener) => {
      receive = listener;
      setImmediate(() => engine.start());
    },
    onExit: () => {},
    terminate: async () => {},
  };
  const client = await EngineClient.start([() => port], {
    scheduler: nodeScheduler,
    logger: silentLogger,
  });
  const insert = (vgId: VgId) =>
    client.vnodes.write(vgId, 'submit', submitMeters([{ uid: 7, rows: [[clock.now(), 1]] }]));
  /** Lets time pass, and returns how many timers and tasks ran. */
  const pass = (ms: number): number => {
    let count = 0;
    for (let passed = 0; passed < ms; passed += 10) {
      clock.advance(10);
      for (const [task, due] of timers)
        if (due <= clock.monotonic() && timers.delete(task)) tasks.push(task);
      for (; tasks.length > 0; count++) tasks.shift()!();
    }
    return count;
  };
  for (const vgId of VG_IDS) {
    await client.create(metersConfig({ fsync: 50 }, vgId));
    await client.vnodes.write(vgId, 'change', createMeters([7]));
    await insert(vgId);
  }
  pass(2000);
  examined.clear();
  messages.length = 0;
  return { client, ledger, examined, messages, tasks, insert, pass };
}

test('an insert and its WAL sync examine one vnode, with one message each way', async () => {
  const { examined, messages, tasks, insert, pass } = await start();
  await insert(BUSY);
  expect(tasks).toEqual([]);
  expect(pass(50)).toBeGreaterThan(0);
  expect(messages).toEqual(['work', 'output']);
  expect([...examined]).toEqual([BUSY]);
});

test('a short query examines one vnode, with one message each way, and leaves no task', async () => {
  const { client, examined, messages, pass } = await start();
  const stream = client.vnodes.query({ vgId: BUSY, fragment: {} });
  expect(await stream.atOnce!()).toEqual([Uint8Array.of(1)]);
  stream.cancel();
  expect(pass(500)).toBe(0);
  expect(messages).toEqual(['read', 'rows']);
  expect([...examined]).toEqual([BUSY]);
});

test('an idle engine wakes once a second and sends nothing', async () => {
  const { messages, pass } = await start();
  expect(pass(5000)).toBe(5);
  expect(messages).toEqual([]);
});

test('the ledger follows writes, flushes and drops without a tick', async () => {
  const { client, ledger, insert } = await start();
  const vnodes = vi.mocked(Vnode).open.mock.results.map(({ value }) => value as Vnode);
  const check = (vgIds: readonly VgId[]): void => {
    const sizes = vgIds.map((vgId) => vnodes[VG_IDS.indexOf(vgId)]!.activeBytes);
    expect(ledger.sum()).toMatchObject({
      vnodes: vgIds.length,
      memtables: sizes.reduce((sum, bytes) => sum + bytes) & ~1023,
      largest: Math.max(...sizes) & ~1023,
    });
  };
  for (let i = 0; i < 300; i++) await insert(i % 3 === 0 ? VG_IDS[0]! : BUSY);
  check(VG_IDS);
  await client.flush(BUSY);
  check(VG_IDS);
  await client.drop(VG_IDS[0]!);
  check(VG_IDS.slice(1));
});

test('flushes that wait for their syncs cost no tasks, and wake the engine', async () => {
  const memory = new MemoryFileSystem();
  const syncs: (() => void)[] = [];
  memory.later = (sync) => void syncs.push(sync);
  const { client, tasks, pass } = await start(new SlowDisk(memory).fs);
  const runTasks = (): void => {
    for (let count = 0; tasks.length > 0; count++) {
      expect(count).toBeLessThan(100);
      tasks.shift()!();
    }
  };
  const segments = (): string[] => memory.openPaths.filter((path) => path.endsWith('.seg'));
  // The rows are then old enough for a flush.
  pass(601_000);
  expect(segments()).toHaveLength(2);
  while (syncs.length > 0) {
    syncs.shift()!();
    runTasks();
    expect(segments().length).toBeLessThanOrEqual(2);
  }
  for (const vgId of VG_IDS)
    expect(await client.vnodes.stats({ vgId })).toMatchObject({ commits: 1 });
});
