/** What the stored state says of a database's `max_size`. */
import type { SizeCut } from '@tdnode/contracts';
import type { DbState } from './db-state.ts';

export const NO_CUT: SizeCut = { keptFromMs: -Infinity, graceUntilMs: 0 };

type LimitedDb = Pick<DbState, 'options'> & Partial<Pick<DbState, 'vgroups' | 'sizeCut'>>;

/** Whether the limit is in its grace period, in which it removes nothing. Only a record ends that. */
export function isInGrace({ options, sizeCut = NO_CUT }: LimitedDb): boolean {
  return options.maxSize !== undefined && sizeCut.graceUntilMs > 0;
}

/** Each vnode's share of the limit, or undefined if there is none. */
export function sizeShareOf({ options: { maxSize }, vgroups }: LimitedDb): number | undefined {
  return maxSize && Math.ceil(maxSize / Math.max(1, vgroups?.length ?? 1));
}
