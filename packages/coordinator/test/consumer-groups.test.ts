/** A vgroup passes between the consumers of a group without skipping a row that is unprocessed. */
import { ErrorCode } from '@tdnode/common';
import { openWithTables, rowsOf } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import type { Consumer, ConsumerOptions } from '../src/feed/feed-types.ts';

const HOUR_MS = 3_600_000;
const VGROUP = 2;
const OPTIONS: ConsumerOptions = {
  group: 'g',
  clientId: '',
  topics: ['t'],
  start: 'earliest',
  autoCommitMs: undefined,
  sessionMs: 1_800_000,
  maxPollMs: 1000 * HOUR_MS,
};

async function open() {
  const { server } = await openWithTables(new ManualClock());
  onTestFinished(() => server.close());
  await server.sql('create topic t as select ts, v from m');
  const join = async (options: Partial<ConsumerOptions> = {}, user = 'root'): Promise<Consumer> => {
    const client = { user, clientAddress: '127.0.0.1' };
    const consumer = await server.coordinator.consume({ ...OPTIONS, ...options }, client);
    onTestFinished(() => consumer.close(false));
    return consumer;
  };
  const insert = (v: number) => server.sql(`insert into a (ts, v) values (now - ${v}h, ${v})`);
  const untilAssigned = (consumer: Consumer) =>
    server.advanceUntil(500, async () => (await consumer.assignment('t')).length === 1);
  /** The values of the next message. */
  const take = async (consumer: Consumer): Promise<unknown[]> => {
    await untilAssigned(consumer);
    return rowsOf((await consumer.poll(HOUR_MS))!.batch).map(([, v]) => v);
  };
  return { server, join, insert, take };
}

test.each([
  ['without automatic commits', undefined, true, [1, 2]],
  ['with its last message unprocessed', HOUR_MS, false, [2]],
  ['with all messages processed', HOUR_MS, true, []],
])('the successor of a consumer that leaves %s', async (_, autoCommitMs, isDone, repeated) => {
  const { join, insert, take } = await open();
  const first = await join({ autoCommitMs });
  const second = await join();
  for (const v of [1, 2]) {
    await insert(v);
    expect(await take(first)).toEqual([v]);
  }
  expect(await second.assignment('t')).toEqual([]);
  await first.close(isDone);
  await insert(3);
  const values: unknown[] = [];
  while (!values.includes(3)) values.push(...(await take(second)));
  expect(values).toEqual([...repeated, 3]);
});

test('a consumer that stops polling loses its vgroup, and overwrites no offset of its successor', async () => {
  const { server, join, insert, take } = await open();
  await insert(1);
  const idle = await join({ maxPollMs: 60_000 });
  expect(await take(idle)).toEqual([1]);
  const successor = await join();
  await server.advance(60_000);
  expect(await take(successor)).toEqual([1]);
  await insert(2);
  expect(await take(successor)).toEqual([2]);
  await successor.commit();
  await idle.commit();
  await expect(idle.commitOffset('t', VGROUP, 1)).rejects.toMatchObject({
    code: ErrorCode.MND_INVALID_TOPIC_OPTION,
  });
  expect(await successor.committed('t', VGROUP)).toBe(successor.position('t', VGROUP));
});

test('an offset that a consumer has set back stays', async () => {
  const { server, join, insert, take } = await open();
  const consumer = await join();
  await insert(1);
  await take(consumer);
  await consumer.commit();
  const offset = consumer.position('t', VGROUP) - 1;
  await consumer.commitOffset('t', VGROUP, offset);
  for (let i = 0; i < 3; i++) await server.advance(10_000);
  expect(await consumer.committed('t', VGROUP)).toBe(offset);
});

test('a consumer that loses the right to read moves no offset, and hands over its vgroup', async () => {
  const { server, join, insert, take } = await open();
  for (const text of ["create user u pass 'x'", 'grant read on d.* to u']) await server.sql(text);
  const revoked = await join({}, 'u');
  await insert(1);
  await take(revoked);
  const successor = await join();
  await server.sql('revoke read on d.* from u');
  const refusal = { code: ErrorCode.MND_NO_RIGHTS };
  await expect(revoked.commit()).rejects.toMatchObject(refusal);
  await expect(revoked.commitOffset('t', VGROUP, 1)).rejects.toMatchObject(refusal);
  await expect(revoked.assignment('t')).rejects.toMatchObject(refusal);
  await expect(join({}, 'u')).rejects.toMatchObject(refusal);
  expect(await take(successor)).toEqual([1]);
});
