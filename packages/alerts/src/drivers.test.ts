/** The evaluator and the sender over a real mnode in memory, with a manual clock and scripted queries and targets. */
import { SqlType, f64Vector, silentLogger, type StopSignal } from '@tdnode/common';
import { defaultMnodeConfig, type AlertStore, type AlertTransition } from '@tdnode/mnode';
import type { AlertRows } from '@tdnode/coordinator';
import { until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { openHarness, rootSession, type Harness } from '../../mnode/src/testing/harness.ts';
import { Evaluator } from './evaluator.ts';
import type { PostFailure } from './notify/http-poster.ts';
import { TargetSender } from './notify/target-sender.ts';

const config = { ...defaultMnodeConfig, remoteNames: () => ['ops'] };
const origin = { name: 'a', uid: 1, targets: [], annotations: '{}' };

type Opened = Harness & { readonly store: AlertStore };

async function open(...rules: readonly string[]): Promise<Opened> {
  const harness = await openHarness({ config });
  const session = { ...rootSession, db: 'd' };
  await harness.mnode.execute('create database d', rootSession);
  for (const rule of rules)
    await harness.mnode.execute(`create alert ${rule} every 1s as select 1`, session);
  return { ...harness, store: harness.mnode.alerts! };
}

function evaluatorOf(
  { store, clock }: Opened,
  query: (signal: StopSignal) => Promise<AlertRows>,
): Evaluator {
  const evaluator = new Evaluator(store, {
    coordinator: { queryAlert: (_query, _creator, signal) => query(signal) },
    clock,
    logger: silentLogger,
    maxSeries: 2,
    queryTimeoutMs: 5000,
  });
  onTestFinished(() => evaluator.stop());
  return evaluator;
}

function rowsOf(...ids: readonly number[]): AlertRows {
  const batches = [{ rows: ids.length, columns: [f64Vector(Float64Array.from(ids))] }];
  const columns = [{ name: 'id', type: SqlType.INT, bytes: 4 }];
  return {
    columns: [{ index: 0, name: 'id', isLabel: true }],
    result: { kind: 'rows', columns, precision: 'ms', batches },
  };
}

function firing(id: number, values = '{}'): AlertTransition {
  const labels = `{"id":"${id}"}`;
  const series = { labels, values, activeSince: 1, firedAt: 2 };
  return { labels, series, event: { labels, values, startsAt: 2, endsAt: undefined } };
}

test('four queries run at once, and one that times out fails and frees its slot', async () => {
  const opened = await open('a', 'b', 'c', 'd', 'e');
  let started = 0;
  const evaluator = evaluatorOf(opened, (signal) => {
    started++;
    return new Promise((_, reject) =>
      signal.addEventListener('abort', () => reject(signal.reason)),
    );
  });
  evaluator.tick();
  opened.clock.advance(4999);
  evaluator.tick();
  expect(started).toBe(4);
  opened.clock.advance(1);
  evaluator.tick();
  const errors = (): unknown[] => opened.store.summaries().map(({ run }) => run?.error);
  const timeout = 'the query took more than 5 s (alertQueryTimeout)';
  expect(errors()).toEqual([timeout, timeout, timeout, timeout, undefined]);
  await until(() => expect(started).toBe(8));
  opened.clock.advance(5000);
  evaluator.tick();
  expect(errors()[4]).toBe(timeout);
});

test('only transitions are written, and too many rows change nothing', async () => {
  const opened = await open('a');
  const { store, clock, mnode } = opened;
  let rows = rowsOf(1, 2);
  const evaluator = evaluatorOf(opened, async () => rows);
  const evaluate = async (): Promise<void> => {
    clock.advance(1000);
    evaluator.tick();
    await until(() => expect(store.summaries()[0]!.run?.at).toBe(clock.now()));
  };
  await evaluate();
  const { version } = mnode.report();
  await evaluate();
  rows = rowsOf(3, 4, 5);
  await evaluate();
  const error = 'the query returns more than 2 rows (alertMaxSeries)';
  expect(store.summaries()).toMatchObject([{ firing: 2, run: { error, failures: 1 } }]);
  expect(mnode.report().version).toBe(version);
  rows = rowsOf(1);
  await evaluate();
  expect(mnode.report().version).toBe(version + 1);
});

test('the result of a rule that was dropped meanwhile is discarded', async () => {
  const opened = await open('a');
  let isAnswered = false;
  evaluatorOf(opened, async () => {
    await opened.mnode.execute('drop alert a', rootSession);
    isAnswered = true;
    return rowsOf(1);
  }).tick();
  await until(() => expect(isAnswered).toBe(true));
  expect([opened.store.groups.size, opened.store.queues.size]).toEqual([0, 0]);
});

test('a message waits for its retry and keeps its place, while resends go on', async () => {
  const { store, clock } = await open();
  const sent: string[] = [];
  let failure: PostFailure | undefined = { reason: 'down', isTransient: true };
  const sender = new TargetSender('ops', store, {
    targets: () => [{ name: 'ops', kind: 'alertmanager', url: 'http://127.0.0.1/' }],
    post: async (_target, body) => {
      const alerts = JSON.parse(body) as { labels: { id: string } }[];
      sent.push(`${clock.monotonic() / 1000}s: ${alerts.map(({ labels }) => labels.id).join()}`);
      return failure;
    },
    clock,
    logger: silentLogger,
    retries: 10,
    resendIntervalMs: 5000,
  });
  await store.save(origin, [firing(1)]);
  await store.save(origin, [firing(2)]);
  for (let second = 0; second < 9; second++, clock.advance(1000)) {
    if (second === 6) failure = undefined;
    await sender.tick();
  }
  expect(sent).toEqual(['0s: 1', '0s: 1,2', '1s: 1', '3s: 1', '5s: 1,2', '7s: 1', '7s: 2']);
  expect(store.queues.size).toBe(0);
  expect(store.healthOf('ops')).toEqual({ error: '', failures: 5, dropped: 0 });
});

test('a full queue loses its oldest messages, and the series of all rules are bounded', async () => {
  const { store } = await open();
  const values = JSON.stringify({ v: 'x'.repeat(15_000) });
  const many = (from: number, length: number): AlertTransition[] =>
    Array.from({ length }, (_, i) => firing(from + i, values));
  await store.save(origin, many(0, 5 * 256));
  const { messages } = store.queues.get('ops')!;
  expect(messages.map(({ events }) => events[0]!.labels)).toEqual(
    [256, 512, 768, 1024].map((id) => `{"id":"${id}"}`),
  );
  expect(store.healthOf('ops')).toMatchObject({ dropped: 256 });
  await expect(store.save(origin, many(2000, 4000))).rejects.toThrow('too many alert series');
});

test.each(['the WAL', 'a checkpoint'])(
  'rules, series and queues are read back from %s',
  async (source) => {
    const { store, mnode, fs, vnodes } = await open('a');
    const { labels, series, event } = firing(3);
    await store.save(origin, [firing(1)]);
    await store.save(origin, [
      firing(2),
      { labels, series: { ...series!, firedAt: undefined }, event: undefined },
    ]);
    await store.save(origin, [
      { labels: firing(1).labels, series: undefined, event: { ...event!, endsAt: 9 } },
    ]);
    await store.remove('ops', store.queues.get('ops')!.messages[0]!);
    const contents = (one: AlertStore): unknown => [one.rules(), one.groups, one.queues];
    const before = structuredClone(contents(store));
    if (source === 'a checkpoint') await mnode.close();
    const reopened = await openHarness({ config, fs, vnodes });
    expect(contents(reopened.mnode.alerts!)).toEqual(before);
    expect(reopened.mnode.alerts!.queues.get('ops')!.messages).toHaveLength(2);
  },
);
