import { setImmediate as nextIteration } from 'node:timers/promises';
import { ErrorCode, SqlType, TaosError, timeZone, vectorValue } from '@tdnode/common';
import type { RowSet } from '@tdnode/contracts';
import { until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { Field } from './field.ts';
import { BatchWriter, type WriterHost } from './writer.ts';

const field = (name: string, type: SqlType): Field =>
  new Field({ name, type, bytes: 65_526 }, 'ms', timeZone('UTC'));
const columns = [field('ts', SqlType.TIMESTAMP), field('s', SqlType.BINARY)];
const LONG_ROW = { ts: 1, s: 'x'.repeat(65_526) };
const LONG_ROWS_PER_BATCH = 16;

/** A writer whose requests wait until the test answers them. */
function setUp(flushIntervalMs = Infinity) {
  const requests: { set: RowSet; succeed: () => void; fail: (error: Error) => void }[] = [];
  const warnings: string[] = [];
  const host: WriterHost = {
    client: {
      writeRows: ({ sets: [set] }) =>
        new Promise((resolve, fail) => {
          const written = { rows: set!.batch.rows, expired: 0, refused: 0, refusals: [] };
          requests.push({ set: set!, succeed: () => resolve(written), fail });
        }),
    },
    warn: (message) => void warnings.push(message),
    onEnd: () => {},
  };
  const target = {
    db: 'd',
    name: 't',
    precision: 'ms',
    columns,
    tags: [field('g', SqlType.INT)],
  } as const;
  return { writer: new BatchWriter(host, target, { flushIntervalMs }), requests, warnings };
}

test('writes wait while one batch is sent and the next is full; after a failure nothing is sent', async () => {
  const { writer, requests } = setUp();
  let offered = 0;
  const writing = (async () => {
    for (;;) await writer.write({ ...LONG_ROW, ts: ++offered });
  })();
  await until(() => offered === 2 * LONG_ROWS_PER_BATCH);
  expect(requests).toHaveLength(1);
  requests[0]!.succeed();
  await until(() => offered === 3 * LONG_ROWS_PER_BATCH);

  requests[1]!.fail(new TaosError(ErrorCode.MND_NO_RIGHTS));
  await expect(writing).rejects.toMatchObject({ code: ErrorCode.MND_NO_RIGHTS });
  await expect(writer.close()).rejects.toMatchObject({ code: ErrorCode.MND_NO_RIGHTS });
  expect(requests).toHaveLength(2);
  expect(writer.writtenRows).toBe(LONG_ROWS_PER_BATCH);
});

test('a program may reuse its buffer as soon as a row is written', async () => {
  const { writer, requests } = setUp();
  const buffer = Buffer.from('one');
  await writer.write({ ts: 1, s: buffer });
  buffer.write('two');
  void writer.flush();
  await until(() => requests.length === 1);
  const sent = vectorValue(requests[0]!.set.batch.columns[1]!, 0) as Uint8Array;
  expect(Buffer.from(sent).toString()).toBe('one');
  requests[0]!.succeed();
});

test('writes that are not awaited are bounded too', async () => {
  const { writer } = setUp();
  for (let i = 0; i < 128 * LONG_ROWS_PER_BATCH; i++) void writer.write(LONG_ROW);
  await expect(writer.write(LONG_ROW)).rejects.toThrow('await each write');
});

test('flushes that wait for the same request share the next one', async () => {
  const { writer, requests } = setUp();
  const flushes: Promise<void>[] = [];
  for (let ts = 1; ts <= 4; ts++) {
    await writer.write({ ts });
    flushes.push(writer.flush());
    await nextIteration();
  }
  requests[0]!.succeed();
  await until(() => requests.length === 2);
  requests[1]!.succeed();
  await Promise.all(flushes);
  expect(requests.map(({ set }) => set.batch.rows)).toEqual([1, 3]);
});

test('a failure that no call can throw becomes a warning', async () => {
  const { writer, requests, warnings } = setUp(0);
  await writer.write({ ts: 1 });
  await until(() => requests.length === 1);
  requests[0]!.fail(new TaosError(ErrorCode.MND_NO_RIGHTS, 'no rights'));
  await until(() =>
    expect(warnings).toEqual(['the writer of t has failed: TdnodeError: no rights']),
  );
});

test('a request has no more tables than the server takes', async () => {
  const { writer, requests } = setUp(0);
  await writer.write(Array.from({ length: 10_001 }, (_, i) => ({ tbname: `t${i}`, ts: 1 })));
  expect(requests[0]!.set.tables).toHaveLength(10_000);
});
