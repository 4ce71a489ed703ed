import { mapGathers, type QueryPlan } from '../physical/nodes.ts';
import { MISFITS } from './misfits.ts';
import { candidatesFor, type Candidate, type RollupEnvironment } from './use-rollups.ts';

/**
 * For `explain`: notes at each gather which of its table's rollups `useRollups` leaves out, and why.
 * `isSkipped` says that the statement has turned them all off.
 */
export function noteUnusedRollups(
  plan: QueryPlan,
  environment: RollupEnvironment,
  { isSkipped }: { readonly isSkipped: boolean },
): QueryPlan {
  const root = mapGathers(plan.root, (gather) => {
    const fragment = gather.targets[0]?.fragment;
    if (fragment === undefined || !('scan' in fragment)) return gather;
    const notes = candidatesFor(fragment, gather.table, environment).flatMap(
      ({ rollup, limit }) => {
        const misfit = isSkipped ? { before: Infinity, ...MISFITS.hint } : limit;
        // The rollup is unusable only before `misfit.before`. That needs no note if the query
        // starts there or later.
        if (misfit === undefined || misfit.before <= fragment.scan.from) return [];
        return [noteOf(rollup.name, misfit)];
      },
    );
    return { ...gather, notes };
  });
  return { ...plan, root };
}

function noteOf(name: string, { before, reason, remedy }: NonNullable<Candidate['limit']>): string {
  const extent = before === Infinity ? 'this query' : 'the oldest windows of this query';
  return `Rollup ${name} is not used for ${extent}, because ${reason}: ${remedy}`;
}
