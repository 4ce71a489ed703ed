/**
 * A temporarily wrong clock must neither remove nor reject rows, and all replicas must expire the
 * same rows. Tested with manual clocks.
 */
import { silentLogger, type Logger, type VgId } from '@tdnode/common';
import { FaultyFileSystem, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { TestCluster } from '../../test/test-cluster.ts';
import { METERS, asWrite, createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';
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
  #confirmations = 0;
  vnode: Vnode;

  constructor() {
    this.fs.makeFolder('/v');
    this.disk.syncAll();
    this.vnode = this.#open();
    this.write('change', createMeters([7]));
  }

  #open(): Vnode {
    const logger: Logger = { ...silentLogger, info: (_, text) => void this.logLines.push(text) };
    const config = metersConfig({ keep: [30, 30, 30], days: 1 });
    const services = {
      fs: this.fs,
      clock: this.clock,
      logger,
      replication: replicationWithoutTransport(1),
    };
    return Vnode.open(
      { ...services, optionConfirmations: () => this.#confirmations },
      '/v',
      config,
    );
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
      if (this.isMnodeReachable) this.#confirmations = (this.#confirmations + 2) % 256;
      this.vnode.tick();
      while (this.vnode.runSlice(-Infinity) === 'more');
    }
  }

  get rows(): number {
    return rowsOf(this.vnode, 7).length;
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
  expect(() => host.run(2000)).toThrow();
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
  await cluster.leader(two);
  await cluster.advance(3000);
  for (const node of cluster.nodes.values())
    expect(await cluster.values(node, two, 0), `dnode ${node.id}`).toEqual([1, 2]);
  // The leader's file moves to removed/ once the record is committed.
  expect(leader.fs.list('/data/vnode/vnode2/tsdb/removed')).toHaveLength(1);
});
