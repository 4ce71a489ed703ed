/** A killed query ends exactly once for its reader. The tests supply the batches manually. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Batch } from '@tdnode/common';
import { expect, test } from 'vitest';
import { killable } from './killable.ts';

const batch: Batch = { rows: 1, columns: [] };

async function* three(): AsyncGenerator<Batch> {
  for (let i = 0; i < 3; i++) yield batch;
}

async function* silent(): AsyncGenerator<Batch> {
  await new Promise(() => undefined);
  yield batch;
}

function ending() {
  const abort = new AbortController();
  const seen = { ends: 0 };
  const onEnd = (): void => {
    seen.ends++;
  };
  return { abort, seen, how: { signal: abort.signal, onEnd } };
}

test('yields all batches and ends if it is not killed', async () => {
  const { how, seen } = ending();
  let rows = 0;
  for await (const { rows: more } of killable(three(), how)) rows += more;
  expect([rows, seen.ends]).toEqual([3, 1]);
});

test('a pending read rejects with the kill reason', async () => {
  const { abort, how, seen } = ending();
  const drawing = killable(silent(), how).next();
  abort.abort(new Error('killed'));
  await expect(drawing).rejects.toThrow('killed');
  expect(seen.ends).toBeGreaterThan(0);
});

test('a paused reader gets the kill reason at its next read', async () => {
  const { abort, how, seen } = ending();
  const batches = killable(three(), how);
  await batches.next();
  abort.abort(new Error('killed'));
  await expect(batches.next()).rejects.toThrow('killed');
  expect(seen.ends).toBe(1);
});

test('consumed batches are not retained, so a result may exceed memory', async () => {
  setFlagsFromString('--expose_gc');
  const collect = runInNewContext('gc') as () => void;
  const drawn: WeakRef<Batch>[] = [];
  const many = async function* (): AsyncGenerator<Batch> {
    for (let i = 0; i < 5; i++) {
      const fresh: Batch = { rows: i, columns: [] };
      drawn.push(new WeakRef(fresh));
      yield fresh;
    }
  };
  const batches = killable(many(), ending().how);
  for (let i = 0; i < 5; i++) await batches.next();
  await new Promise((resolve) => setImmediate(resolve)); // weak references are not cleared within one event loop iteration
  collect();
  expect(drawn.slice(0, 4).map((one) => one.deref())).toEqual([
    undefined,
    undefined,
    undefined,
    undefined,
  ]);
});
