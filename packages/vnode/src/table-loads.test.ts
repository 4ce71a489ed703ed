import { silentLogger, type VgId } from '@tdnode/common';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { startLocalEngine } from './engine/local-engine.ts';
import { nodeScheduler } from './engine/port.ts';
import { createMeters, metersConfig, submitMeters } from './fixtures/meters.ts';
import { RecentWrites } from './recent-writes.ts';

const VG = 2 as VgId;

test('tables are weighed before and after a flush and a restart', async () => {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/data');
  const clock = new ManualClock();
  const start = () =>
    startLocalEngine({
      place: { fs, dataDir: '/data', keepDropped: false },
      clock,
      logger: silentLogger,
      scheduler: nodeScheduler,
      dnodeId: 1,
      runFragment: () => expect.unreachable(),
    });
  let client = await start();
  const config = { ...metersConfig(), replicas: [{ dnodeId: 1, endPoint: 'h1:6030' }] };
  await client.create(config);
  await client.vnodes.write(VG, 'change', createMeters([7, 8, 9]));
  const write = (uid: number, length: number) => {
    const rows = Array.from({ length }, (_, i) => [clock.now() + i, i ** 3 % 99_991] as const);
    return client.vnodes.write(VG, 'submit', submitMeters([{ uid, rows }]));
  };
  const weigh = async (...uids: number[]) => {
    const loads = await client.vnodes.tableLoads({ vgId: VG, uids: Float64Array.from(uids) });
    return { bytes: [...loads.bytes], writes: [...loads.writes] };
  };
  await write(7, 3000);
  await write(8, 1000);

  const unflushed = await weigh(8, 7, 9, 404);
  expect(unflushed.writes).toEqual([1000, 3000, 0, 0]);
  expect(unflushed.bytes.map((bytes) => bytes / unflushed.bytes[0]!)).toEqual([1, 3, 0, 0]);

  await client.flush(VG);
  const { bytes, writes } = await weigh(8, 7);
  const { fileBytes } = await client.vnodes.stats({ vgId: VG });
  expect(writes).toEqual([1000, 3000]);
  expect(bytes[0]! + bytes[1]!).toBe(fileBytes);
  expect(bytes[0]! / fileBytes).toBeCloseTo(0.25, 1);
  expect((await weigh(7)).bytes).toEqual([bytes[1]]);

  await client.close();
  client = await start();
  await write(9, 2000);
  expect(await weigh(8, 7, 9)).toEqual({
    bytes: [...bytes, expect.closeTo(fileBytes / 2)],
    writes: [0, 0, 2000],
  });
  await client.close();
});

test('a bulk load is forgotten after a minute of other writes, whose count is steady', () => {
  const recent = new RecentWrites();
  const note = (tid: number, rows: number, second: number): void =>
    recent.note({ rowFrom: Uint32Array.of(0, rows) }, Uint32Array.of(tid), second * 1000);
  note(1, 1e6, 0);
  for (let second = 0; second < 100; second++) {
    note(5_000_000, 10, second);
    if (second >= 30) expect(recent.rowsOf(5_000_000)).toBeCloseTo(310);
    expect(recent.rowsOf(1) > 0).toBe(second < 60);
  }
});
