/** Background jobs on a disk whose reads and syncs take long. */
import { SqlType, diskAccountOf, seededRandom } from '@tdnode/common';
import { FaultyFileSystem, ManualClock, MemoryFileSystem, SlowDisk } from '@tdnode/testkit';
import { describe, expect, test, vi } from 'vitest';
import { DAY, StoreModel, column, testOptions } from '../../test/store-model.ts';
import type { BackgroundSteps } from '../prefetch/background-steps.ts';
import type { Store } from './store.ts';

const BASE = 18_000 * DAY;
const MIB = 1 << 20;
const DIR = '/v/tsdb';
const COLUMNS = [1, 2, 3].map((id) => column(id, id === 1 ? SqlType.TIMESTAMP : SqlType.DOUBLE));

class Rig {
  /** The syncs that are running on other threads. */
  readonly syncs: (() => void)[] = [];
  readonly memory = new MemoryFileSystem();
  readonly faulty = new FaultyFileSystem(this.memory);
  readonly disk = new SlowDisk(this.faulty);
  readonly clock = new ManualClock(BASE);
  readonly model: StoreModel;
  readonly store: Store;
  isAwake = true;
  /** The most bytes of the first files that were cached at once. */
  peakBytes = 0;
  readonly #random = seededRandom(1);
  #watched: string[] = [];

  constructor(kind: 'slow' | 'plain' = 'slow') {
    this.memory.makeFolder('/v');
    if (kind === 'slow') this.memory.later = (sync) => void this.syncs.push(sync);
    const fs = kind === 'slow' ? this.disk.fs : this.faulty;
    this.model = new StoreModel(fs, this.clock, { ...testOptions, maxRows: 4096 }, COLUMNS);
    this.store = this.model.store;
    this.store.onWake = () => (this.isAwake = true);
  }

  get paths(): string[] {
    const names = this.memory.list(DIR).filter((name) => name.endsWith('.seg'));
    return names.sort().map((name) => `${DIR}/${name}`);
  }

  get cachedBytes(): number {
    return this.#watched.reduce((sum, path) => sum + this.disk.cachedBytes(path), 0);
  }

  /** Writes rows of the tables 1, 2, …, at every second millisecond. */
  write(from: number, tables: number, rows: number): this {
    const segments = Array.from({ length: tables }, (_, i) => ({
      tid: i + 1,
      rows: Array.from({ length: rows }, (_, at) => ({
        ts: BASE + from + 2 * at,
        values: [this.#random.next(), this.#random.next()],
      })),
    }));
    this.model.write({ columns: COLUMNS.slice(1), segments });
    return this;
  }

  file(from: number, tables: number, rows: number): this {
    this.write(from, tables, rows).store.flush();
    return this;
  }

  /** Empties the system's cache, and lets the indexes leave memory. */
  cool(): this {
    for (let round = 0; round < 3; round++) {
      this.clock.advance(61_000);
      this.store.runSlice(-Infinity, false);
    }
    this.disk.evictAll();
    this.#watched = this.paths;
    return this;
  }

  /** Ends the running loads and syncs. Returns false if there are none. */
  turnDisk(): boolean {
    const syncs = this.syncs.splice(0);
    for (const end of syncs) end();
    const hasLoaded = this.disk.finishLoads();
    this.peakBytes = Math.max(this.peakBytes, this.cachedBytes);
    return hasLoaded || syncs.length > 0;
  }

  /** Runs slices as an engine does: after an idle one, only when the store has called `onWake`. */
  run(isDone = (): boolean => false): void {
    this.isAwake = true;
    do {
      while (this.isAwake) this.isAwake = this.store.runSlice(-Infinity) === 'more';
    } while (!isDone() && this.turnDisk());
  }

  drive<Step, Result>(steps: BackgroundSteps<Step, Result>): { steps: Step[]; result: Result } {
    const values: Step[] = [];
    for (;;) {
      const step = steps.next();
      if (step.done === true) return { steps: values, result: step.value };
      values.push(step.value);
      while (steps.isParked) expect(this.turnDisk()).toBe(true);
    }
  }

  damage(path: string): void {
    const handle = this.memory.open(path, 'write');
    handle.write(new Uint8Array(64).fill(0xa5), 1000);
    handle.close();
  }
}

const SHAPES: Record<string, (rig: Rig) => unknown> = {
  'shared blocks': (rig) => [0, 100, 200].map((from) => rig.file(from, 5000, 4)),
  'copied blocks': (rig) => [0, 100_000].map((from) => rig.file(from, 40, 4096)),
  'overlapping runs': (rig) => [0, 1].map((from) => rig.file(from, 10, 10_000)),
  'deleted rows and a dropped table': (rig) => {
    rig.file(0, 3, 100_000);
    rig.model.deleteRows(1, BASE + 1001, BASE + 190_000);
    rig.model.drop(2);
    rig.store.flush();
  },
  'format 1': (rig) => {
    rig.model.format = 1;
    for (const from of [0, 100]) rig.file(from, 3000, 10);
    rig.model.format = 4;
  },
};

/** Returns the same files on a slow disk that has cached nothing, and on a plain one. */
function pairOf(fill: (rig: Rig) => unknown): { slow: Rig; plain: Rig } {
  const [slow, plain] = [new Rig('slow'), new Rig('plain')];
  for (const rig of [slow, plain]) {
    fill(rig);
    rig.cool();
  }
  return { slow, plain };
}

const infosOf = ({ store }: Rig): unknown[] => store.segments.map(({ info }) => info);

describe.each(Object.entries(SHAPES))('with %s', (_, fill) => {
  test('cold work gives the same results, never blocks, and leaves nothing cached', () => {
    const { slow, plain } = pairOf(fill);
    const resultsOf = (rig: Rig): unknown => {
      const { store } = rig;
      const scrubbed = rig.drive(store.inBackground(store.healer.scrub())).steps;
      const usage = rig.drive(store.inBackground(store.usage((tid) => tid % 2))).result;
      const extract = store.extract((tid) => tid % 3 !== 0);
      const pieces = rig.drive(extract.pieces).steps;
      extract.close();
      store.compact();
      rig.run();
      return {
        scrubbedBytes: scrubbed.reduce((sum, bytes) => sum + bytes, 0),
        usage,
        extractCrcs: pieces.flatMap((piece) => piece?.crc ?? []),
        files: infosOf(rig),
      };
    };
    expect(resultsOf(slow)).toEqual(resultsOf(plain));
    expect(slow.store.hasRequestedCompaction()).toBe(false);
    expect(slow.disk.requests.length).toBeGreaterThan(0);
    expect(slow.disk.blockingReads).toEqual([]);
    expect(slow.cachedBytes).toBe(0);
    expect(slow.model.warnings).toEqual([]);
  });
});

test.each([
  ['copied', 2_000_000],
  ['merged', 1],
])('a table with many cold blocks is loaded in rounds while they are %s', (_, secondFrom) => {
  const rig = new Rig();
  for (const from of [0, secondFrom]) {
    for (let part = 0; part < 8; part++) rig.write(from + 200_000 * part, 1, 100_000);
    rig.store.flush();
  }
  const { fileBytes } = rig.cool().store.stats();
  rig.store.compact();
  rig.run();
  expect(rig.paths).toHaveLength(1);
  expect(rig.disk.blockingReads).toEqual([]);
  expect(rig.peakBytes).toBeLessThan(fileBytes - 4 * MIB);
  expect(rig.disk.diskBytes).toBeLessThan(1.1 * fileBytes);
});

test('a scrub leaves cached what was cached', () => {
  const rig = new Rig().file(0, 20, 4096).file(DAY, 20, 4096).cool();
  const [recent, old] = rig.paths as [string, string];
  rig.disk.fs.readFile(recent);
  const cachedBytes = rig.disk.cachedBytes(recent);
  rig.drive(rig.store.inBackground(rig.store.healer.scrub()));
  expect(rig.disk.cachedBytes(recent)).toBe(cachedBytes);
  expect(rig.disk.cachedBytes(old)).toBe(0);
});

test('measuring reads the index, and not the long blocks', () => {
  const rig = new Rig().file(0, 130, 2048).cool();
  rig.drive(rig.store.inBackground(rig.store.usage((tid) => tid)));
  expect(rig.disk.blockingReads).toEqual([]);
  expect(rig.disk.diskBytes).toBeLessThan(rig.store.stats().fileBytes / 20);
});

test.each(['corrupt', 'missing'])('a %s file is salvaged as on a plain disk', (kind) => {
  const { slow, plain } = pairOf((rig) => {
    rig.file(0, 10, 4096).file(100_000, 10, 4096);
    if (kind === 'corrupt') rig.damage(rig.paths[0]!);
    else rig.memory.unlink(rig.paths[0]!);
    rig.store.healer.isSalvageEnabled = true;
  });
  for (const rig of [slow, plain]) {
    rig.store.compact();
    rig.run();
    rig.clock.advance(2000);
    rig.run();
  }
  expect(slow.store.healer.holes).not.toEqual([]);
  expect(slow.store.healer.holes).toEqual(plain.store.healer.holes);
  expect(infosOf(slow)).toEqual(infosOf(plain));
  expect(slow.model.warnings).toEqual(plain.model.warnings);
  expect(slow.disk.blockingReads).toEqual([]);
});

test('a patch and the copy of a linked file are written without blocking', () => {
  const { slow, plain } = pairOf((rig) => rig.file(0, 2000, 50));
  const resultsOf = (rig: Rig): unknown => {
    const { store, memory } = rig;
    const entry = store.segments[0]!;
    const range = { from: BASE, to: BASE + 50 };
    const hole = { ...entry, ...range, tidFirst: 900, tidLast: 950, version: 1, isAccepted: false };
    memory.makeFolder('/v/patch');
    memory.makeFolder('/v/copy');
    const patch = rig.drive(store.inBackground(store.healer.writePatch([hole], '/v/patch'))).result;
    const linked = store.linkedSegment(entry, rig.paths[0]!);
    rig.drive(store.inBackground(linked.select([{ tid: 1500, ...range }], [])));
    const share = rig.drive(store.inBackground(linked.measure())).result;
    const copy = rig.drive(store.inBackground(linked.copyTo('/v/copy', 1000))).result;
    linked.close();
    return { patch, share, copy };
  };
  expect(resultsOf(slow)).toEqual(resultsOf(plain));
  expect(slow.disk.blockingReads).toEqual([]);
});

describe.each(['load', 'sync'])('a compaction that waits for a %s', (awaited) => {
  const parkedRig = (): Rig => {
    const rig = new Rig().file(0, 60, 4096).file(1, 60, 4096).cool();
    rig.store.compact();
    rig.run(() => (awaited === 'load' ? rig.cachedBytes > MIB : rig.syncs.length > 0));
    expect(rig.store.isParked).toBe(true);
    expect(rig.syncs).toHaveLength(awaited === 'load' ? 0 : 1);
    return rig;
  };

  test('leaves the store idle, and lets a flush go ahead', () => {
    const rig = parkedRig();
    const { store } = rig;
    expect(store.runSlice(Infinity)).toBe('idle');
    rig.write(DAY, 1, 10).store.beginFlush();
    store.runSlice(Infinity);
    rig.syncs.pop()!();
    store.runSlice(Infinity);
    expect(store.memoryBytes).toBe(0);
    expect(store.isRewriting && store.isParked).toBe(true);
    rig.run();
    expect(rig.paths).toHaveLength(2);
  });

  test.each(['abandoned', 'closed'])('can be %s', (how) => {
    const rig = parkedRig();
    if (how === 'closed') rig.store.close();
    else rig.model.expire(BASE / DAY + 1);
    expect(rig.store.isRewriting || rig.store.isParked).toBe(false);
    // Only the loads that had started are left.
    rig.turnDisk();
    expect(rig.turnDisk()).toBe(false);
    expect(rig.paths).toHaveLength(2);
    expect(diskAccountOf(rig.disk.fs, DIR).reservedBytes).toBe(0);
  });
});

describe('a flush that waits for its syncs', () => {
  const parkedRig = (partitions: number, prepare?: (rig: Rig) => void): Rig => {
    const rig = new Rig();
    for (let day = 0; day < partitions; day++) rig.write(day * DAY, 2, 10);
    prepare?.(rig);
    rig.store.beginFlush();
    expect(rig.store.runSlice(Infinity)).toBe('idle');
    expect(rig.store.isParked).toBe(true);
    rig.isAwake = false;
    return rig;
  };

  test('replaces the manifest only after the last of them', () => {
    const rig = parkedRig(2);
    rig.syncs.shift()!();
    expect(rig.isAwake).toBe(true);
    expect(rig.store.runSlice(Infinity)).toBe('idle');
    expect(rig.store.flushedVersion).toBe(0);
    rig.run();
    expect(rig.store.segments).toHaveLength(2);
  });

  test('syncs a few files at once, and none on its own thread', () => {
    const blocked: string[] = [];
    const rig = parkedRig(10, ({ faulty }) => {
      faulty.onOperation = (operation, path) => {
        if (operation === 'sync' && path.endsWith('.seg')) blocked.push(path);
      };
    });
    expect(rig.syncs).toHaveLength(4);
    rig.run();
    expect(rig.store.segments).toHaveLength(10);
    expect(blocked).toEqual([]);
  });

  test('fails with a sync, and is tried again', () => {
    const rig = parkedRig(2, ({ faulty }) =>
      faulty.fail({ operation: 'sync', code: 'EIO', pathPart: '.seg', after: 1 }),
    );
    rig.run();
    expect(rig.store.flushError).toContain('EIO');
    expect(rig.store.flushedVersion).toBe(0);
    expect(rig.paths).toEqual([]);
    rig.clock.advance(1000);
    rig.run();
    expect(rig.store.segments).toHaveLength(2);
  });

  test('can be finished synchronously', () => {
    const rig = parkedRig(6);
    const synced: string[] = [];
    rig.faulty.onOperation = (operation, path) => {
      if (operation === 'sync') synced.push(path);
    };
    rig.store.finishFlush();
    expect(rig.store.segments).toHaveLength(6);
    expect(synced).toEqual(expect.arrayContaining(rig.paths));
    expect(rig.store.isParked).toBe(false);
  });

  test('frees its slots and files when the store closes', () => {
    const rig = parkedRig(6);
    rig.store.close();
    expect(rig.paths).toEqual([]);
    expect(rig.memory.openPaths).toEqual([]);
    const start = vi.fn();
    rig.disk.fs.loads.addSync(DIR, start);
    expect(start).toHaveBeenCalled();
  });
});
