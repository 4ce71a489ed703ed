import { timeArithmetic } from '@tdnode/common';
import type { PlanEnvironment } from '@tdnode/query';

/** No row can be this late, and microseconds can store it. */
const END_OF_TIME_MS = Date.UTC(2200, 0, 1);
/** The last day that nanoseconds can store. */
const END_OF_NANOSECONDS_MS = Date.UTC(2115, 11, 30);

/** A stored time after every row. */
export function endOfTime({
  planEnvironment,
}: {
  readonly planEnvironment: PlanEnvironment;
}): number {
  const { precision } = planEnvironment;
  return timeArithmetic(precision).fromMs(
    precision === 'ns' ? END_OF_NANOSECONDS_MS : END_OF_TIME_MS,
  );
}
