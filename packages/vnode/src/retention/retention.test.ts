/**
 * A temporarily wrong clock must neither remove nor reject rows, and all replicas must expire the
 * same rows. Tested with manual clocks.
 */
import { silentLogger, type Logger, type VgId } from '@tdnode/common';
import { encodeChanges, optionsHash, type RemovalOrder } from '@tdnode/contracts';
import { FaultyFileSystem, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { TestCluster } from '../../test/test-cluster.ts';
import { eventsOf } from '../feed/events.ts';
import { readChunk } from '../feed/read-chunk.ts';
import {
  METERS,
  asWrite,
  createMeters,
  metersConfig,
  metersSchema,
  submitMeters,
} from '../fixtures/meters.ts';
import { rowsOf } from '../fixtures/read-rows.ts';
import { replicationWithoutTransport } from '../replication/open-replica.ts';
import type { VnodeWrite } from '../vnode-write.ts';
import { runWrites } from '../run-writes.ts';
import { Vnode } from '../vnode.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;

/** One vnode with `keep 30` and one-day partitions. */
class Host {
  readonly clock = new ManualClock();
  readonly disk = new MemoryFileSystem();
  readonly fs = new FaultyFileSystem(this.disk);
  readonly logLines: string[] = [];
  /** Whether the mnode responds to the dnode's reports. */
  isMnodeReachable = true;
  /** Overrides parts of the mnode's orders. */
  order: Partial<RemovalOrder> = {};
  #config = metersConfig({ keep: [30, 30, 30], days: 1 });
  vnode: Vnode;

  constructor() {
    this.fs.makeFolder('/v');
    this.disk.syncAll();
    this.vnode = this.#open();
    this.write('change', createMeters([7]));
  }

  #open(): Vnode {
    const logger: Logger = { ...silentLogger, info: (_, text) => void this.logLines.push(text) };
    const services = {
      fs: this.fs,
      clock: this.clock,
      logger,
      replication: replicationWithoutTransport(1),
    };
    return Vnode.open(services, '/v', this.#config);
  }

  setKeep(owner: string, days: number): void {
    const { config } = this.vnode;
    this.#config =
      owner === 'database'
        ? { ...config, options: { ...config.options, keep: [days, days, days] } }
        : { ...config, stableKeeps: [{ uid: METERS, days }] };
    this.vnode.setConfig(this.#config);
  }

  restart(): void {
    this.vnode.flush();
    this.vnode.close();
    this.vnode = this.#open();
  }

  write(kind: VnodeWrite['kind'], payload: Uint8Array): void {
    const write = asWrite(kind, payload);
    runWrites(this.vnode, [write]);
    if (write.error !== undefined) throw write.error;
  }

  insert(time: number): void {
    this.write('submit', submitMeters([{ uid: 7, rows: [[time, 1]] }]));
  }

  /** Advances the clock and runs the vnode's periodic and background work. */
  run(ms: number, stepMs = 1000): void {
    for (let passed = 0; passed < ms; passed += stepMs) {
      this.clock.advance(stepMs);
      if (this.isMnodeReachable) this.#hearFromMnode();
      this.vnode.tick();
      while (this.vnode.runSlice(-Infinity) === 'more');
    }
  }

  #hearFromMnode(): void {
    const { vgId, options, stableKeeps } = this.vnode.config;
    const order = { vgId, optionsHash: optionsHash(options, stableKeeps), nowMs: this.clock.now() };
    this.vnode.remover.order({ ...order, graceMs: 0, holds: [], ...this.order });
  }

  get removedBefore(): number {
    return this.vnode.retention.removedBefore(METERS);
  }

  get visibleRows(): number {
    return rowsOf(this.vnode, 7).length;
  }

  /** Includes the hidden ones. */
  get rows(): number {
    return rowsOf(this.vnode, 7, true).length;
  }
}

test.each([40 * DAY, 11 * 365 * DAY])(
  'a clock that is temporarily %i ms ahead removes nothing, even across a restart',
  (ahead) => {
    const host = new Host();
    const now = host.clock.now();
    for (let day = 25; day >= 0; day -= 5) host.insert(now - day * DAY);
    host.vnode.flush();
    host.clock.jump(ahead);
    host.run(120_000);
    host.restart();
    host.run(120_000);
    expect(host.visibleRows).toBe(6);
    host.clock.jump(-ahead);
    host.run(120_000);
    expect(host.rows).toBe(6);
    host.insert(host.clock.now());
    expect(host.rows).toBe(7);
  },
);

test('rows expire after keep, and the removed partitions are logged', () => {
  const host = new Host();
  const now = host.clock.now();
  for (const day of [29, 20, 0]) host.insert(now - day * DAY);
  host.vnode.flush();
  host.run(2 * DAY, HOUR / 2);
  expect(host.rows).toBe(2);
  expect(host.logLines.join('\n')).toMatch(
    /vgId:\d+, partitions 18489 are older than keep 30 on 2020/,
  );
  expect(host.fs.list('/v/tsdb/removed').filter((name) => name.endsWith('.seg'))).toHaveLength(1);
  host.restart();
  expect(host.rows).toBe(2);
  host.run(25 * HOUR, HOUR / 2);
  expect(host.fs.list('/v/tsdb/removed').filter((name) => name.endsWith('.seg'))).toEqual([]);
});

test("a supertable's own keep expires its rows earlier, but not by a clock that is ahead", () => {
  const host = new Host();
  const now = host.clock.now();
  for (const day of [29, 20, 6, 0]) host.insert(now - day * DAY);
  host.vnode.flush();
  host.vnode.setConfig({ ...host.vnode.config, stableKeeps: [{ uid: METERS, days: 10 }] });
  host.clock.jump(40 * DAY);
  host.run(120_000);
  host.clock.jump(-40 * DAY);
  host.run(120_000);
  expect(host.rows).toBe(2);
  host.run(5 * DAY, HOUR / 2);
  expect(host.rows).toBe(1);
  host.restart();
  expect(host.rows).toBe(1);
});

test('nothing expires until the mnode has confirmed keep', () => {
  const host = new Host();
  host.insert(host.clock.now() - 29 * DAY);
  host.vnode.flush();
  const { config } = host.vnode;
  host.isMnodeReachable = false;
  host.vnode.setConfig({ ...config, stableKeeps: [{ uid: METERS, days: 10 }] });
  host.run(5 * DAY, HOUR / 2);
  expect(host.rows).toBe(1);
  host.vnode.setConfig({ ...config, options: { ...config.options, keep: [365, 365, 365] } });
  host.isMnodeReachable = true;
  host.run(120_000);
  expect(host.rows).toBe(1);
});

test("a supertable's keep writes nothing if none of its rows have expired", () => {
  const host = new Host();
  host.insert(host.clock.now() - DAY);
  host.vnode.flush();
  const keep = { uid: METERS, days: 10 };
  host.vnode.setConfig({ ...host.vnode.config, stableKeeps: [keep] });
  const { appliedVersion } = host.vnode;
  host.run(3 * HOUR, HOUR);
  expect(host.vnode.appliedVersion).toBe(appliedVersion);
});

test("a supertable's expiry that failed on a full disk is retried", () => {
  const host = new Host();
  host.insert(host.clock.now() - 20 * DAY);
  host.vnode.setConfig({ ...host.vnode.config, stableKeeps: [{ uid: METERS, days: 10 }] });
  host.fs.fail({ operation: 'write', code: 'ENOSPC', times: Infinity });
  host.run(2000);
  expect(host.rows).toBe(1);
  host.fs.heal();
  host.run(120_000);
  expect(host.rows).toBe(0);
});

test('a host whose clock resets to 1970 accepts rows of both the real time and its own', () => {
  const host = new Host();
  const now = host.clock.now();
  host.insert(now);
  host.restart();
  host.clock.jump(-now);
  host.run(5000);
  host.insert(now + 6000);
  host.insert(host.clock.now());
  expect(host.rows).toBe(3);
  expect(() => host.insert(now + 3 * DAY)).toThrow('Timestamp data out of range');
});

/** A host with flushed rows that are 25, 15 and 0 days old. */
function hostWithRows(): Host {
  const host = new Host();
  for (const day of [25, 15, 0]) host.insert(host.clock.now() - day * DAY);
  host.vnode.flush();
  return host;
}

test.each(['database', 'supertable'])(
  'each shortening of the keep of a %s has its grace period',
  (owner) => {
    const host = hostWithRows();
    host.order = { graceMs: DAY };
    for (const days of [10, 30, 20, 10]) {
      host.setKeep(owner, days);
      expect(host.visibleRows).toBe(days / 10);
      host.run(23 * HOUR, HOUR);
      expect([host.rows, host.removedBefore]).toEqual([3, -Infinity]);
    }
    host.restart();
    host.run(2 * HOUR, HOUR);
    expect(host.rows).toBe(1);
    host.run(2000);
    expect(host.vnode.store.stats().fileRows).toBe(1);
    const { removedBefore } = host;
    expect(removedBefore).toBeGreaterThan(host.clock.now() - 19 * DAY);
    host.setKeep(owner, 30);
    host.run(1000);
    host.vnode.flush();
    expect(host.vnode.metaStore.rewrite()).toBe(true);
    host.restart();
    expect([host.visibleRows, host.removedBefore]).toEqual([1, removedBefore]);
  },
);

test('a grace period that began under a wrong clock begins again', () => {
  const host = hostWithRows();
  host.order = { graceMs: DAY };
  host.clock.jump(400 * DAY);
  host.setKeep('database', 10);
  host.run(5000);
  host.clock.jump(-400 * DAY);
  host.run(23 * HOUR, HOUR);
  expect(host.rows).toBe(3);
  host.run(2 * HOUR, HOUR);
  expect(host.rows).toBe(1);
});

test('an order for other options removes nothing', () => {
  const host = hostWithRows();
  host.order = { optionsHash: optionsHash(host.vnode.options) };
  host.setKeep('database', 10);
  host.run(5000);
  expect(host.rows).toBe(3);
});

test.each(['database', 'supertable'])(
  'a hold stops the keep of a %s at its time and offset',
  (owner) => {
    const host = hostWithRows();
    const hold = {
      uid: METERS,
      from: host.clock.now() - 15 * DAY,
      offset: host.vnode.appliedVersion,
    };
    host.setKeep(owner, 10);
    host.order = { holds: [hold] };
    host.run(5000);
    expect([host.visibleRows, host.rows]).toEqual([1, 3]);
    host.order = { holds: [{ ...hold, offset: hold.offset + 1 }] };
    host.run(5000);
    expect(host.rows).toBe(2);
    expect(host.removedBefore).toBeLessThanOrEqual(hold.from);
  },
);

test('a removal is no event of the feed, and leaves schemas without old rows complete', () => {
  const host = hostWithRows();
  const { vnode } = host;
  const other = { uid: 5, name: 'other', isStable: true, schema: metersSchema };
  host.write('change', encodeChanges([{ kind: 'putSchema', ...other }]));
  const from = vnode.appliedVersion + 1;
  host.setKeep('supertable', 10);
  host.run(1000);
  vnode.sync();
  vnode.replica.persist();
  const chunk = readChunk(vnode, from);
  expect(chunk.next).toBeGreaterThan(from);
  expect([host.rows, eventsOf(vnode.meta, chunk)]).toEqual([1, []]);
  expect(vnode.retention.removedBefore(other.uid)).toBe(-Infinity);
});

test('what an old release may have removed stays counted as removed', () => {
  const host = hostWithRows();
  host.setKeep('database', 10);
  // Below feature level 37, a removal named only its partitions.
  const partitions = [25, 15].map((day) => Math.floor(host.clock.now() / DAY) - day);
  host.vnode.retention.log([], partitions);
  host.run(1000);
  const cutoff = host.clock.now() - 10 * DAY;
  host.setKeep('database', 30);
  host.run(DAY, HOUR);
  host.restart();
  expect([host.rows, host.removedBefore]).toEqual([1, cutoff]);
});

test('files that are put back from removed/ are read, and can expire again', () => {
  const host = hostWithRows();
  host.setKeep('database', 10);
  host.run(5000);
  host.setKeep('database', 30);
  host.disk.rename('/v/tsdb/removed', '/v/tsdb/back');
  host.restart();
  host.run(5000);
  expect(host.visibleRows).toBe(3);
  host.setKeep('database', 10);
  host.run(5000);
  expect(host.rows).toBe(1);
});

test('all replicas expire the same rows', async () => {
  const cluster = new TestCluster();
  const two = 2 as VgId;
  for (const id of [1, 2, 3]) await cluster.start(id);
  const replicas = [1, 2, 3].map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  const config = { ...metersConfig({ keep: [2, 2, 2], days: 1, replica: 3 }, two), replicas };
  for (const { client } of cluster.nodes.values()) await cluster.wait(client.create(config));
  const leader = await cluster.leader(two);
  await cluster.wait(leader.client.vnodes.write(two, 'change', createMeters([7])));
  const now = cluster.clock.now();
  for (const [i, age] of [1.9 * DAY, HOUR, 0].entries()) {
    const payload = submitMeters([{ uid: 7, rows: [[now - age, i]] }]);
    await cluster.wait(leader.client.vnodes.write(two, 'submit', payload));
  }
  // The leader has flushed the oldest row; the followers have it in memory.
  await cluster.advance(1000);
  await cluster.wait(leader.client.flush(two));
  cluster.clock.advance(1.3 * DAY);
  await cluster.advance(5000);
  const order = { optionsHash: optionsHash(config.options), graceMs: 0, holds: [] };
  const { vnodes } = (await cluster.leader(two)).client;
  await cluster.wait(vnodes.removeExpired({ ...order, vgId: two, nowMs: cluster.clock.now() }));
  await cluster.advance(3000);
  // A longer `keep` would show a row that is only hidden.
  const raised = { ...config, options: { ...config.options, keep: [9, 9, 9] as const } };
  for (const { client } of cluster.nodes.values()) await cluster.wait(client.alter(raised));
  for (const node of cluster.nodes.values())
    expect(await cluster.values(node, two, 0), `dnode ${node.id}`).toEqual([1, 2]);
  // The leader's file moves to removed/ once the record is committed.
  expect(leader.fs.list('/data/vnode/vnode2/tsdb/removed')).toHaveLength(1);
});
