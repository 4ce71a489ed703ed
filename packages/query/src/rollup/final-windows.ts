import type { RollupBase } from '@tdnode/contracts';

/** For a supertable or normal table, the stored time before which `keep` may have removed rows. */
export type RemovedBefore = (schemaUid: number) => number;

/** What a rollup is computed from. */
export interface RollupInputs {
  readonly sourceUid: number;
  readonly sourceFrom?: number | undefined;
  readonly base?: RollupBase | undefined;
}

/**
 * Returns the time before which a rollup's windows are final, or -Infinity. Some of the data from
 * which a final window was computed is gone, so its stored state is all that is known of it, and
 * never changes.
 */
export function finalBefore(rollup: RollupInputs, removedBefore: RemovedBefore): number {
  const { sourceUid, base } = rollup;
  const states = base === undefined ? undefined : removedBefore(base.uid);
  return finalBeforeRemoval(rollup, { rows: removedBefore(sourceUid), states });
}

/** Like `finalBefore`, given the times before which raw rows, and states of a base, were removed. */
export function finalBeforeRemoval(
  { sourceFrom = -Infinity, base }: Omit<RollupInputs, 'sourceUid'>,
  { rows, states }: { readonly rows: number; readonly states: number | undefined },
): number {
  const rowsFrom = Math.max(rows, base?.sourceFrom ?? -Infinity);
  if (base === undefined || states === undefined) return Math.max(sourceFrom, rowsFrom);
  // A rollup of another rollup (its base) can be recomputed from either the raw rows or the base's
  // states, so the earlier of the two times counts.
  const statesFrom = Math.max(states, base.computedFrom);
  return Math.max(sourceFrom, Math.min(rowsFrom, statesFrom));
}
