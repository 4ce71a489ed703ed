/**
 * Retention policies. A database has one retention period, its `keep`. The points of a named policy
 * are kept apart from the others by a tag, which InfluxQL does not show.
 */
import { KEEP_MAX, type Schema } from '@tdnode/common';
import { POINT_DATABASE_KEEP, POLICY_TAG, isDefaultPolicy } from '@tdnode/coordinator';
import { InfluxQueryError } from './query-error.ts';
import type { Expression } from './syntax.ts';

const NANOSECONDS_PER_HOUR = 3_600_000_000_000n;
const NANOSECONDS_PER_DAY = 24n * NANOSECONDS_PER_HOUR;

/**
 * `where`, narrowed to the points of a policy. Without a policy, or if the measurement has only
 * one, all points count.
 */
export function withinPolicy(
  where: Expression | undefined,
  policy: string | undefined,
  { tags }: Schema,
): Expression | undefined {
  if (policy === undefined || !tags.some(({ name }) => name === POLICY_TAG)) return where;
  const condition: Expression = {
    kind: 'binary',
    operator: '=',
    left: { kind: 'reference', name: POLICY_TAG, cast: undefined },
    right: { kind: 'string', text: isDefaultPolicy(policy) ? '' : policy },
  };
  return where === undefined
    ? condition
    : { kind: 'binary', operator: 'and', left: where, right: condition };
}

/** The `keep` for a policy's duration in nanoseconds, rounded up to whole days. 0 means for ever. */
export function keepOf(duration: bigint): number {
  if (duration === 0n) return POINT_DATABASE_KEEP;
  // This is InfluxDB's minimum too. Its clients may ask for hours, but `6m` is meant as months.
  if (duration < NANOSECONDS_PER_HOUR)
    throw new InfluxQueryError(
      'retention policy duration must be at least 1h0m0s (m is minutes, not months)',
    );
  return Math.min(KEEP_MAX, Number((duration + NANOSECONDS_PER_DAY - 1n) / NANOSECONDS_PER_DAY));
}

/** A `keep` as `show retention policies` prints it. */
export function durationText(keep: number): string {
  return keep >= POINT_DATABASE_KEEP ? '0s' : `${keep * 24}h0m0s`;
}
