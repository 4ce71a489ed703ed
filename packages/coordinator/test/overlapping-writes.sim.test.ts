/** Long statements go on while their writes wait for a disk, and have the same results in any order. */
import { ErrorCode, TaosError, errorMessageOf, seededRandom } from '@tdnode/common';
import type { VnodeService } from '@tdnode/contracts';
import { allRowsOf, startCluster } from '@tdnode/testcluster';
import { expect, test } from 'vitest';

const CONTEXT = { user: 'root', password: '', pathDb: 'd', signal: undefined, clientAddress: '' };
const ROWS = 40_000;
const ROWS_PER_INSERT = 2000;

/** How the writes of a statement fare. */
interface Conditions {
  /** A write is held for a random time up to twice this, before it is sent and again after. */
  readonly delayMs?: number;
  /** Runs before the write with this number, which counts from 1. */
  readonly before?: (write: number) => unknown;
}

/** A dnode with `ROWS` rows in `t`, whose `v` counts from 0. */
async function open() {
  const { first } = await startCluster({ dnodes: 1, settings: { maxSQLLength: 1_048_576 } });
  const { clock } = first;
  const { vnodes } = first.core.coordinatorOptions;
  const random = seededRandom(1);
  const firstMs = Math.floor(clock.now()) - ROWS;

  /** Returns the statement's rows, count or error message, and the most writes that it had in flight. */
  const run = async (text: string, { delayMs = 0, before }: Conditions = {}) => {
    const seen = { writes: 0, inFlight: 0, most: 0 };
    const write: VnodeService['write'] = async (vgId, kind, payload) => {
      const own = Uint8Array.from(payload);
      const number = ++seen.writes;
      seen.most = Math.max(seen.most, ++seen.inFlight);
      try {
        await before?.(number);
        await clock.sleep(2 * delayMs * random.next());
        const written = await vnodes.write(vgId, kind, own);
        await clock.sleep(2 * delayMs * random.next());
        return written;
      } finally {
        seen.inFlight--;
      }
    };
    const outcome = await first
      .newCoordinator({ vnodes: { ...vnodes, write } })
      .execute(Buffer.from(text), { ...CONTEXT, dialect: 3 })
      .then((result) => (result.kind === 'affected' ? result.rows : allRowsOf(result.batches)))
      .catch(errorMessageOf);
    expect(seen.inFlight).toBe(0);
    return { outcome, most: seen.most, writes: seen.writes };
  };
  const numberOf = async (text: string) => Number((await run(text)).outcome[0]?.[0] ?? 0);

  await run('create database d update 1');
  await run('create table t (ts timestamp, v int, w int)');
  for (let from = 0; from < ROWS; from += ROWS_PER_INSERT) {
    const values = Array.from({ length: ROWS_PER_INSERT }, (_, i) => from + i);
    await run(`insert into t values ${values.map((v) => `(${firstMs + v}, ${v}, 0)`).join('')}`);
  }
  return { run, numberOf, firstMs };
}

function refuse(failing: number): (write: number) => void {
  return (write) => {
    if (write === failing) throw new TaosError(ErrorCode.VND_NO_DISKSPACE);
  };
}

test.each(['update t set w = w + 1 where v >= 0', 'delete from t where v >= 0'])(
  '%s overlaps its steps, and so does its undo',
  async (text) => {
    const { run, numberOf } = await open();
    expect(await run(text, { delayMs: 2 })).toMatchObject({ outcome: ROWS, most: 4 });
    expect(await numberOf('select count(*) from t where w <> 1')).toBe(0);
    expect(await run('undo last', { delayMs: 2 })).toMatchObject({ outcome: ROWS, most: 4 });
    expect(await numberOf('select sum(v) from t where w = 0')).toBe((ROWS * (ROWS - 1)) / 2);
  },
);

test('slow steps run one at a time', async () => {
  const { run } = await open();
  const slow = await run('delete from t where v >= 0', { delayMs: 500 });
  expect(slow).toMatchObject({ outcome: ROWS, most: 1 });
});

test('overlapping steps read the rows again that another update has changed', async () => {
  const { run, numberOf } = await open();
  const text = 'update t set w = w + 1 where v >= 0';
  const both = await Promise.all([run(text, { delayMs: 1 }), run(text, { delayMs: 1 })]);
  expect(both.map(({ outcome }) => outcome)).toEqual([ROWS, ROWS]);
  expect(await numberOf('select count(*) from t where w = 2')).toBe(ROWS);
});

test('a failed update counts the steps that were in flight, and all can be undone', async () => {
  const { run, numberOf } = await open();
  const failed = await run('update t set w = 1 where v >= 0', { delayMs: 2, before: refuse(4) });
  const changed = await numberOf('select count(*) from t where w = 1');
  expect(changed).toBeLessThan(ROWS / 2);
  expect(failed.outcome).toContain(`${changed} of ${ROWS} rows were updated`);
  expect((await run('undo last')).outcome).toBe(changed);
  expect(await numberOf('select count(*) from t where w = 0')).toBe(ROWS);
});

test('a failed undo counts the pages that were in flight, and the next brings the others', async () => {
  const { run, numberOf } = await open();
  await run('delete from t where v >= 0');
  const failed = await run('undo last', { delayMs: 2, before: refuse(3) });
  const back = await numberOf('select count(*) from t');
  expect(failed.outcome).toContain(`${back} rows were brought back`);
  expect((await run('undo last')).outcome).toBe(ROWS - back);
  expect(await numberOf('select count(*) from t')).toBe(ROWS);
});

/** Long rows, so that the statement needs several writes. All have the same time. */
const copyOf = (rule: string, time: number): string =>
  `insert or ${rule} into c select ${time}, v, '${'x'.repeat(100)}' from t`;
const CREATE_COPY = 'create table c (ts timestamp, v int, s binary(100))';

test.each([
  ['ignore', 0],
  ['replace', ROWS - 1],
])('insert or %s … select keeps the order of its writes', async (rule, kept) => {
  const { run, numberOf, firstMs } = await open();
  await run(CREATE_COPY);
  const { most, writes } = await run(copyOf(rule, firstMs), { delayMs: 20 });
  expect(writes).toBeGreaterThan(2);
  expect(most).toBe(1);
  expect(await numberOf('select v from c')).toBe(kept);
});

test('insert … select counts the write that is in flight when a later row fails', async () => {
  const { run, numberOf } = await open();
  await run(CREATE_COPY);
  const value = `case when v < ${ROWS / 2} then v else 1e12 end`;
  const text = `insert into c select ts, ${value}, '${'x'.repeat(100)}' from t`;
  const { outcome } = await run(text, { delayMs: 20 });
  const stored = await numberOf('select count(*) from c');
  expect(stored).toBeGreaterThan(0);
  expect(outcome).toContain(`${stored} rows were stored`);
});
