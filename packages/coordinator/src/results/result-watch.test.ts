import {
  Account,
  ErrorCode,
  ResourcePool,
  ScratchDisk,
  TaosError,
  type Batch,
  type F64Vector,
} from '@tdnode/common';
import { FaultyFileSystem, MemoryFileSystem, assertNothingOpen } from '@tdnode/testkit';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { killable } from '../sessions/killable.ts';
import type { RightsCheck } from '../sql-service.ts';
import { ResultWatch } from './result-watch.ts';

const MIB = 1024 * 1024;
/** A batch has 32 KiB, and one result may spool 2 MiB. */
const ROWS = 4096;
const SPACE = 64 * MIB;

let memoryFs: MemoryFileSystem;
let fs: FaultyFileSystem;
let pool: ResourcePool;
let disk: ScratchDisk;
let watch: ResultWatch;
let queries: Query[];

beforeEach(() => {
  vi.useFakeTimers();
  memoryFs = new MemoryFileSystem();
  fs = new FaultyFileSystem(memoryFs);
  pool = ResourcePool.of({ queries: 0, buffers: 16 * MIB, disk: SPACE });
  disk = new ScratchDisk({
    fs,
    folder: '/tmp',
    minimum: { bytes: 0 },
    dataMinimum: { bytes: 100 * MIB },
  });
  watch = new ResultWatch(pool, disk);
  queries = [];
});

afterEach(async () => {
  for (const { reader } of queries) await reader.return?.();
  await seconds(1);
  expect([pool.takenBytes('disk'), pool.takenBytes('buffers'), vi.getTimerCount()]).toEqual([
    0, 0, 0,
  ]);
  assertNothingOpen(memoryFs);
  vi.restoreAllMocks();
  vi.useRealTimers();
});

async function seconds(count: number): Promise<void> {
  await vi.advanceTimersByTimeAsync(count * 1000);
}

interface QueryOptions {
  readonly memory?: number;
  readonly failure?: Error;
  readonly checkRights?: RightsCheck;
}

/** A query whose rows count from 0, and its client. */
class Query {
  readonly account = new Account(pool);
  readonly reader: ReturnType<typeof killable>;
  isRunning = true;
  producedBatches = 0;
  readRows = 0;

  constructor(batches: number, options: QueryOptions = {}) {
    const { account } = this;
    const source = {
      batches: this.#run(batches, options),
      account,
      checkRights: options.checkRights,
    };
    this.reader = killable(watch.open(source), { signal: account, onEnd: () => account.close() });
    queries.push(this);
  }

  /** Checks the next rows, and returns the number of all that have been read. */
  async fetch(count = Infinity): Promise<number> {
    for (const end = this.readRows + count; this.readRows < end;) {
      const step = await this.reader.next(end - this.readRows);
      if (step.done === true) break;
      const { data } = step.value.columns[0] as F64Vector;
      expect(data.every((value, i) => value === this.readRows + i)).toBe(true);
      this.readRows += step.value.rows;
    }
    return this.readRows;
  }

  async *#run(batches: number, { memory = 0, failure }: QueryOptions): AsyncGenerator<Batch> {
    const claim = this.account.forcedClaim();
    claim.set(memory);
    try {
      while (this.producedBatches < batches) {
        const first = ROWS * this.producedBatches++;
        const data = new Float64Array(ROWS).map((_, i) => first + i);
        yield { rows: ROWS, columns: [{ kind: 'f64', data, nullCount: 0 }] };
      }
      if (failure !== undefined) throw failure;
    } finally {
      claim.set(0);
      this.isRunning = false;
    }
  }
}

test('a paused query runs to its end, and keeps no memory', async () => {
  const query = new Query(40, { memory: 8 * MIB });
  expect(await query.fetch(10)).toBe(10);
  await seconds(1);
  expect([query.isRunning, pool.takenBytes('buffers')]).toEqual([false, 0]);
  expect(await query.fetch(5000)).toBe(5010);
  await seconds(1000);
  expect(await query.fetch()).toBe(40 * ROWS);
});

test('a query runs ahead of a slow client, but not of a fast one', async () => {
  const [slow, fast] = [new Query(40), new Query(Infinity)];
  for (let i = 0; i < 20; i++) {
    await slow.fetch(100);
    await fast.fetch(8 * ROWS);
    await seconds(0.1);
  }
  expect([slow.isRunning, fast.producedBatches]).toEqual([false, 160]);
});

test('endless results are served, and leave the disk to sorts and small results', async () => {
  const first = new Query(Infinity);
  for (let round = 1; round <= 4; round++) {
    expect(await first.fetch(200_000)).toBe(round * 200_000);
    await seconds(2);
    expect(pool.takenBytes('disk') / MIB).toBeCloseTo(2, 0);
  }
  for (let i = 0; i < 20; i++) await new Query(Infinity).fetch(1);
  await seconds(5);
  expect(pool.takenBytes('disk')).toBeLessThan(SPACE / 7);
  const small = new Query(3);
  await seconds(1);
  expect(small.isRunning).toBe(false);
});

test('many results share a bounded number of files', async () => {
  const newFile = vi.spyOn(disk, 'newFile');
  for (let i = 0; i < 600; i++) await new Query(1).fetch(1);
  await seconds(1);
  expect(pool.takenBytes('disk') / SPACE).toBeCloseTo(1 / 4);
  expect(newFile.mock.calls.length).toBeLessThanOrEqual(128);
  for (const query of queries) expect(await query.fetch(2)).toBe(3);
});

test('an error follows the spooled rows, but a kill does not wait for them', async () => {
  const failure = new Error('overflow');
  const [failing, killed] = [new Query(9, { failure }), new Query(9)];
  await seconds(1);
  await expect(failing.fetch()).rejects.toBe(failure);
  expect(failing.readRows).toBe(9 * ROWS);
  killed.account.abort(failure);
  expect(pool.takenBytes('disk')).toBe(0);
  await expect(killed.fetch(1)).rejects.toBe(failure);
});

test.each(['open', 'write'] as const)(
  'no row is lost if the disk fails to %s',
  async (operation) => {
    const query = new Query(200);
    await seconds(1);
    await query.fetch(30 * ROWS + 1);
    fs.fail({ operation, code: 'ENOSPC' });
    await seconds(3);
    expect(await query.fetch()).toBe(200 * ROWS);
  },
);

test('a failed read is an error, not the end of the rows', async () => {
  const newFile = vi.spyOn(disk, 'newFile');
  const query = new Query(5);
  await seconds(1);
  vi.spyOn(newFile.mock.results[0]!.value, 'read').mockImplementation(() => {
    throw new TaosError(ErrorCode.QRY_NO_DISKSPACE);
  });
  await expect(query.fetch()).rejects.toMatchObject({ code: ErrorCode.QRY_NO_DISKSPACE });
});

test('without room beside the data, a short rest waits in memory and a long one in its query', async () => {
  Object.assign(fs, { freeBytes: () => 100 * MIB });
  const [short, long] = [new Query(9, { memory: 4 * MIB }), new Query(99, { memory: 4 * MIB })];
  await seconds(9);
  expect([short.isRunning, long.isRunning, pool.takenBytes('disk')]).toEqual([false, true, 0]);
  expect([await short.fetch(), await long.fetch()]).toEqual([9 * ROWS, 99 * ROWS]);
});

test('blocked queries are ended, the largest first, only while others wait for their memory', async () => {
  for (const size of [1, 7, 2]) await new Query(Infinity, { memory: size * MIB }).fetch(1);
  await seconds(60);
  vi.spyOn(Account.prototype, 'isMemoryWanted', 'get').mockReturnValue(true);
  await seconds(4);
  expect(queries.map(({ isRunning }) => isRunning)).toEqual([true, true, true]);
  await seconds(4);
  expect(queries.map(({ isRunning }) => isRunning)).toEqual([true, false, true]);
  await expect(queries[1]!.fetch()).rejects.toMatchObject({
    code: ErrorCode.QRY_NOT_ENOUGH_BUFFER,
  });
});

test('after a pause, a lost right ends a result, but an unreachable mnode does not', async () => {
  const [revoked, dropped, cutOff] = [
    ErrorCode.MND_NO_RIGHTS,
    ErrorCode.MND_INVALID_DB,
    ErrorCode.RPC_NETWORK_UNAVAIL,
  ].map((code) => new Query(3, { checkRights: () => Promise.reject(new TaosError(code)) }));
  await seconds(1);
  await expect(revoked!.fetch(1)).rejects.toMatchObject({ code: ErrorCode.MND_NO_RIGHTS });
  await expect(dropped!.fetch(1)).rejects.toMatchObject({ code: ErrorCode.MND_INVALID_DB });
  expect(await cutOff!.fetch()).toBe(3 * ROWS);
});
