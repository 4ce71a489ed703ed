/**
 * Random schedules over three replicas at walLevel 2, fsync 0, with writes, deletes, flushes,
 * kills, power failures, partitions and lost frames. After the faults stop, all replicas must
 * return the same rows, each once, and have matching WALs. At quorum 2, every acknowledged row must
 * be present unless a delete may have covered it, and absent if one certainly did.
 *
 * `VNODE_SEEDS=200 VNODE_FIRST_SEED=1` runs more seeds.
 */
import { env } from 'node:process';
import { crc32 } from 'node:zlib';
import { seededRandom, silentLogger, type Random, type VgId } from '@tdnode/common';
import { encodeChanges } from '@tdnode/contracts';
import { visitIntactRecords } from '@tdnode/wal';
import { expect, test } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const two = 2 as VgId;
const IDS = [1, 2, 3];
const ROUNDS = 60;
const BEGIN = 1_600_000_000_000 - 1e6;

/** The history as clients observed it. */
interface Ledger {
  readonly sent: Set<number>;
  readonly acknowledged: Set<number>;
  /** Values that were acknowledged before an acknowledged delete of them was sent. */
  readonly deleted: Set<number>;
  /** Values for which a delete was sent. They may or may not be present. */
  readonly maybeDeleted: Set<number>;
  value: number;
}

async function begin(quorum: number): Promise<TestCluster> {
  const cluster = new TestCluster(silentLogger, 4096);
  const replicas = IDS.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  const config = { ...metersConfig({ replica: 3, quorum, walLevel: 2, fsync: 0 }), replicas };
  for (const id of IDS) await cluster.wait((await cluster.start(id)).client.create(config));
  const leader = await cluster.leader(two);
  await cluster.wait(leader.client.vnodes.write(two, 'change', createMeters([7])));
  return cluster;
}

/** Sends a burst of writes to one dnode, leader or not, without waiting for responses. */
function write(node: TestNode, ledger: Ledger, random: Random): void {
  const count = 1 + Math.floor(random.next() * 5);
  for (let i = 0; i < count; i++) {
    const value = ledger.value++;
    ledger.sent.add(value);
    // The timestamp follows from the value, so a duplicate has no effect and a lost row shows as
    // missing.
    const rows = [[BEGIN + value, value]] as const;
    node.client.vnodes.write(two, 'submit', submitMeters([{ uid: 7, rows }])).then(
      () => ledger.acknowledged.add(value),
      () => undefined,
    );
  }
}

/**
 * Deletes a range of the values written so far. Each value is written only once, so it cannot
 * return.
 */
function remove(node: TestNode, ledger: Ledger, random: Random): void {
  const from = Math.floor(random.next() * ledger.value);
  const to = from + Math.floor(random.next() * 6);
  const covered: number[] = [];
  for (let value = from; value <= to; value++) {
    if (ledger.acknowledged.has(value)) covered.push(value);
    if (ledger.sent.has(value)) ledger.maybeDeleted.add(value);
  }
  const range = { from: BEGIN + from, to: BEGIN + to };
  const payload = encodeChanges([{ kind: 'deleteRows', uid: 7, isStable: false, ...range }]);
  node.client.vnodes.write(two, 'change', payload).then(
    () => covered.forEach((value) => ledger.deleted.add(value)),
    () => undefined,
  );
}

async function disturb(cluster: TestCluster, ledger: Ledger, random: Random): Promise<void> {
  const node = cluster.node(1 + Math.floor(random.next() * IDS.length));
  const other = cluster.node(1 + Math.floor(random.next() * IDS.length));
  const roll = random.next();
  if (node.incarnation.isKilled) {
    if (roll < 0.5) await cluster.start(node.id);
  } else if (roll < 0.5) {
    write(node, ledger, random);
  } else if (roll < 0.6) {
    remove(node, ledger, random);
  } else if (roll < 0.75) {
    node.client.flush(two).catch(() => undefined);
  } else if (roll < 0.8) {
    cluster.kill(node.id);
  } else if (roll < 0.85) {
    cluster.cutPower(node.id, random);
  } else if (roll < 0.9) {
    if (node !== other) cluster.cut(node.id, other.id);
  } else {
    cluster.heal();
  }
  await cluster.advance(10 * Math.floor(random.next() ** 3 * 200));
}

function logOf({ fs }: TestNode): Map<number, string> {
  const records = new Map<number, string>();
  visitIntactRecords(fs, '/data/vnode/vnode2/wal', ({ version, term, type, payload }) => {
    records.set(version, `${term} ${type} ${payload.length} ${crc32(payload)}`);
  });
  return records;
}

async function check(cluster: TestCluster, ledger: Ledger, quorum: number): Promise<void> {
  cluster.heal();
  cluster.dropsFrame = () => false;
  for (const id of IDS) if (cluster.node(id).incarnation.isKilled) await cluster.start(id);
  await cluster.advance(6000);
  const leader = await cluster.leader(two);
  const { version } = await cluster.wait(leader.client.vnodes.stats({ vgId: two }));
  const logs = [];
  const shown = await cluster.values(leader, two);
  for (const id of IDS) {
    const node = cluster.node(id);
    const values = await cluster.values(node, two, version);
    expect(values).toEqual(shown);
    expect(new Set(values).size).toBe(values.length);
    if (quorum > 1) {
      for (const value of ledger.acknowledged)
        if (!ledger.maybeDeleted.has(value)) expect(values).toContain(value);
      for (const value of ledger.deleted) expect(values).not.toContain(value);
    }
    for (const value of values) expect(ledger.sent).toContain(value);
    logs.push(logOf(node));
  }
  for (const [at, record] of logs[0]!)
    for (const log of logs) if (log.has(at)) expect(log.get(at), `version ${at}`).toBe(record);
}

const first = Number(env['VNODE_FIRST_SEED'] ?? 1);
const seeds = Number(env['VNODE_SEEDS'] ?? 20);

for (const quorum of [1, 2]) {
  test(`quorum ${quorum}, ${seeds} seeds from ${first}: replicas converge and keep their durability guarantee`, async () => {
    let acknowledged = 0;
    let deleted = 0;
    for (let seed = first; seed < first + seeds; seed++) {
      const random = seededRandom(seed);
      const cluster = await begin(quorum);
      cluster.dropsFrame = () => random.next() < 0.02;
      const ledger: Ledger = {
        sent: new Set(),
        acknowledged: new Set(),
        deleted: new Set(),
        maybeDeleted: new Set(),
        value: 0,
      };
      try {
        for (let round = 0; round < ROUNDS; round++) await disturb(cluster, ledger, random);
        await check(cluster, ledger, quorum);
      } catch (error) {
        throw new Error(`seed ${seed}`, { cause: error });
      }
      acknowledged += ledger.acknowledged.size;
      deleted += ledger.deleted.size;
    }
    expect(acknowledged).toBeGreaterThan(seeds * 3);
    expect(deleted).toBeGreaterThan(seeds / 4);
  });
}
