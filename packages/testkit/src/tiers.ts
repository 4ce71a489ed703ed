/** Which tests run, and how much of each. */
import type { TestContext } from 'vitest';

/** Whether this is `npm run test:full`, which runs more seeds, rows and variants. */
export const isFull = process.env['TDNODE_FULL'] === '1';

/** Whether a whole tier runs, as in CI. A package that is run alone takes fewer seeds, so that it ends within a minute. */
export const isWholeRun = process.env['TDNODE_WHOLE_RUN'] === '1';

/** Skips the current test if this machine cannot run it. The run's summary prints the reason. */
export function skipUnless({ task, skip }: TestContext, isPossible: boolean, why: string): void {
  if (isPossible) return;
  Object.assign(task.meta, { why });
  skip(why);
}
