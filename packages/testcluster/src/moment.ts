import type { Clock } from '@tdnode/common';
import { until } from '@tdnode/testkit';

/** Returns a time after all that was done so far, and before all that follows. */
export async function moment(clock: Clock): Promise<number> {
  const time = clock.now() + 1;
  await until(() => clock.now() > time + 1);
  return time;
}
