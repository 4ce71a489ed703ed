/**
 * A small result is returned whole, any other is streamed, and no fragment keeps running. The tests
 * use fake streams.
 */
import { Account, encodeBatch, f64Vector } from '@tdnode/common';
import type { ResponseStream, VnodeService } from '@tdnode/contracts';
import { targetsOfPlan, type QueryPlan } from '@tdnode/query';
import { expect, test } from 'vitest';
import { QueryFragments } from './query-fragments.ts';

const batch = encodeBatch({ rows: 2, columns: [f64Vector(Float64Array.of(1, 2))] });
const columns = [{ name: 'a', type: 7, bytes: 8 }];
const targets = [2, 3].map((vgId) => ({ vgId, fragment: { kind: 'rows' } }));
const input = { kind: 'gather', targets, merge: { kind: 'concat' }, columns };
const root = {
  kind: 'limit',
  input,
  keys: [],
  rows: { limit: 3, offset: 0 },
  groups: { offset: 0 },
  columns,
};
const plan = { columns, precision: 'ms', root, memoryBudgetBytes: 1000 } as unknown as QueryPlan;

/** Creates fragments whose vnodes respond with `atOnce`. */
function begun(atOnce: ResponseStream['atOnce']) {
  const seen = { opened: 0, cancelled: 0 };
  const query = (): ResponseStream => {
    seen.opened++;
    return {
      cancel: () => {
        seen.cancelled++;
      },
      ...(atOnce === undefined ? {} : { atOnce }),
      async *[Symbol.asyncIterator]() {
        yield batch;
      },
    };
  };
  const stop = new Account();
  const vnodes = { query } as unknown as VnodeService;
  return {
    seen,
    stop,
    fragments: new QueryFragments(vnodes, stop),
  };
}

test('returns the whole result if every vnode responds in one piece', async () => {
  const { fragments, seen } = begun(async () => [batch]);
  const batches = await fragments.smallResult(plan);
  expect(batches?.map(({ rows }) => rows)).toEqual([2, 1]);
  fragments.end();
  expect(seen).toEqual({ opened: 2, cancelled: 2 });
});

test('falls back to the same stream if a vnode sends only a part', async () => {
  for (const atOnce of [undefined, async () => undefined]) {
    const { fragments, seen } = begun(atOnce);
    expect(await fragments.smallResult(plan)).toBeUndefined();
    for await (const bytes of fragments.stream(targetsOfPlan(plan)[0]!)) expect(bytes).toBe(batch);
    expect(seen.opened).toBe(2);
  }
});

test('a killed query fails instead of returning no rows', async () => {
  let answer: (rows: readonly Uint8Array[]) => void = () => undefined;
  const { fragments, seen, stop } = begun(() => new Promise((resolve) => (answer = resolve)));
  const waiting = fragments.smallResult(plan);
  stop.abort(new Error('killed'));
  answer([]);
  await expect(waiting).rejects.toThrow('killed');
  expect(seen.cancelled).toBe(2);
});
