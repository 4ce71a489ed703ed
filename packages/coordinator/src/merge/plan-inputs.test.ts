import type { PlanTarget } from '@tdnode/query';
import { expect, test } from 'vitest';
import { PlanInputs, TooLargeHere } from './plan-inputs.ts';

async function* twoBatches(): AsyncGenerator<Uint8Array> {
  yield new Uint8Array(600_000).fill(1);
  yield new Uint8Array(600_000).fill(2);
}

test('a merge that reading ahead has moved gives no rows here, and loses no input', async () => {
  const inputs = new PlanInputs(twoBatches, () => undefined);
  const [first, second] = [2, 3].map((vgId) => inputs.stream({ vgId } as PlanTarget));
  await first!.next();
  await expect(second!.next()).rejects.toThrow(TooLargeHere);
  expect(() => inputs.settle()).toThrow(TooLargeHere);
  const replayed = [];
  for (const stream of [first!, second!])
    for await (const bytes of stream.replay()) replayed.push(bytes[0]);
  expect(replayed).toEqual([1, 2, 1, 2]);
});
