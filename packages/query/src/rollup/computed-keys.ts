/**
 * Group keys that depend only on a table's tags and on buckets of time, such as `hour(ts)`. Such a
 * key has one value for a rollup's stored state that lies within one bucket.
 */
import type { AggregateFragment, Program } from '@tdnode/contracts';
import { timeShapeOf } from '../scalar/program-shape.ts';
import { steadyWithin } from '../scalar/time-shape.ts';
import type { Buckets } from '../types/buckets.ts';

/** For each key, its program if it is computed. */
export function programsOfKeys({ groupBy, scan }: AggregateFragment): (Program | undefined)[] {
  return groupBy.map((key) =>
    key.kind === 'column' ? scan.columns[key.index]!.program : undefined,
  );
}

/** The buckets within which all keys are constant in a table. Undefined if one may change with any row. */
export function bucketsOfKeys(fragment: AggregateFragment): Buckets[] | undefined {
  const all: Buckets[] = [];
  for (const [at, program] of programsOfKeys(fragment).entries()) {
    if (fragment.groupBy[at]!.kind !== 'column') continue;
    const shape = program && timeShapeOf(program);
    const buckets = shape && steadyWithin(shape);
    if (buckets === undefined) return undefined;
    all.push(...buckets);
  }
  return all;
}
