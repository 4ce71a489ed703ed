/** A vnode's behaviour on a full or failing disk. */
import { decodeBatch, diskAccountOf, encodeBatch, silentLogger, type VgId } from '@tdnode/common';
import type { Scan } from '@tdnode/query';
import { FaultyFileSystem, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { METERS, createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';
import type { EngineClient } from './engine-client.ts';
import type { RunningFragment } from './fragment-runner.ts';
import { startLocalEngine } from './local-engine.ts';
import { nodeScheduler } from './port.ts';

const clock = new ManualClock();
const two = 2 as VgId;

function* readAll(_fragment: object, scan: Scan): RunningFragment {
  for (const table of scan.childTables(METERS)) {
    const spec = { colIds: [2], from: -Infinity, to: Infinity, descending: false };
    const cursor = scan.open(table, spec);
    for (let block = cursor.next(); block !== undefined; block = cursor.next())
      yield encodeBatch({ rows: block.rows, columns: [block.column(0)] });
    cursor.close();
  }
}

function start(fs: FaultyFileSystem): Promise<EngineClient> {
  diskAccountOf(fs, '/data').setMinimum({ bytes: 1000 });
  return startLocalEngine({
    place: { fs, dataDir: '/data', keepDropped: true },
    clock,
    logger: silentLogger,
    scheduler: nodeScheduler,
    dnodeId: 1,
    runFragment: readAll,
  });
}

async function values(engine: EngineClient): Promise<number[]> {
  const found: number[] = [];
  for await (const raw of engine.vnodes.query({ vgId: two, fragment: {} })) {
    const column = decodeBatch(raw).columns[0]!;
    if (column.kind === 'f64') found.push(...column.data);
  }
  return found;
}

test('a failure to save the replica state leaves the vnode unchanged', async () => {
  const memory = new MemoryFileSystem();
  memory.makeFolder('/data');
  const fs = new FaultyFileSystem(memory);
  const engine = await start(fs);
  const insert = async (value: number): Promise<void> => {
    const rows = [[clock.now() - 1000 + value, value]] as const;
    await engine.vnodes.write(two, 'submit', submitMeters([{ uid: 7, rows }]));
  };
  await engine.create({
    ...metersConfig({}, two),
    replicas: [{ dnodeId: 1, endPoint: 'h1:6030' }],
  });
  await engine.vnodes.write(two, 'change', createMeters([7]));
  await insert(1);
  await engine.flush(two);
  fs.fail({ operation: 'create', code: 'ENOSPC', times: 3 });
  const joins = { kind: 'addLearner', replicaId: 2 } as const;
  await engine.changeMembers(two, joins).catch(() => undefined);
  fs.heal();
  await insert(2);
  expect(await values(engine)).toEqual([1, 2]);
  expect(await values(await start(new FaultyFileSystem(memory)))).toEqual([1, 2]);
});

test('a dropped vnode is kept in vnode_bak unless the disk is short of space', async () => {
  for (const free of [1000, 999]) {
    const memory = new MemoryFileSystem();
    memory.makeFolder('/data');
    memory.free = free;
    const engine = await start(new FaultyFileSystem(memory));
    await engine.create(metersConfig({}, two));
    await engine.drop(two);
    expect(memory.exists('/data/vnode/vnode2')).toBe(false);
    expect(memory.exists('/data/vnode_bak/vnode2')).toBe(free >= 1000);
  }
});

test('a vnode can be dropped although its WAL cannot be synced', async () => {
  const memory = new MemoryFileSystem();
  memory.makeFolder('/data');
  const fs = new FaultyFileSystem(memory);
  const engine = await start(fs);
  await engine.create(metersConfig({}, two));
  fs.fail({ operation: 'sync', code: 'EIO', pathPart: '/wal/' });
  await expect(engine.drop(two)).rejects.toThrow('wal');
  await engine.drop(two);
  expect(memory.exists('/data/vnode/vnode2')).toBe(false);
  expect(memory.openPaths).toEqual([]);
});
