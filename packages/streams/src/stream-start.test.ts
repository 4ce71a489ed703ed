import { expect, test } from 'vitest';
import { tumbling } from '../test/tumbling.ts';
import { rollupStart } from './stream-start.ts';

/** Resumes a recursive rollup. Only its base has the windows before 100. */
function resume(completeBefore: number, baseProgress: object | undefined) {
  const mnode = { feed: { streamProgress: async () => baseProgress } };
  const parts = {
    definition: { db: 'd', rollup: { baseUid: 1, keepDays: 1 } },
    host: { environment: { mnode, clock: { now: () => 500 } } },
    plan: { windows: tumbling(10) },
    planEnvironment: { precision: 'ms' },
  };
  return rollupStart({ parts }, completeBefore, 100, new AbortController().signal);
}

test.each([undefined, { completeBefore: NaN }, { completeBefore: 90 }])(
  'a recursive rollup does not pass windows that a base with the progress %o may lack',
  async (progress) => {
    await expect(resume(90, progress)).rejects.toMatchObject({
      detail: 'it waits for the first pass of its base',
    });
  },
);

test('it resumes at its own progress once either has passed those windows', async () => {
  expect(await resume(90, { completeBefore: 100 })).toMatchObject({ next: 90 });
  expect(await resume(100, undefined)).toMatchObject({ next: 100 });
});
