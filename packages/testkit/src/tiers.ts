/** Which tests run, and how much of each. */
import type { TestContext } from 'vitest';

/** Whether this is `npm run test:full`, which runs more seeds, rows and variants. */
export const isFull = process.env['TDNODE_FULL'] === '1';

/** Skips the current test if this machine cannot run it. The run's summary prints the reason. */
export function skipUnless({ task, skip }: TestContext, isPossible: boolean, why: string): void {
  if (isPossible) return;
  Object.assign(task.meta, { why });
  skip(why);
}
