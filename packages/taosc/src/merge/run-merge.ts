import type { Batch } from '@tdnode/common';
import {
  isPassedThrough,
  partsOfPlan,
  runPlan,
  type PlanHost,
  type QueryPlan,
} from '@tdnode/query';
import type { QueryOwner, MergeThreads } from './merge-threads.ts';
import { PlanInputs, TooLargeHere } from './plan-inputs.ts';

/** The merge threads that a query may use, and its owner. */
export interface MergeOptions extends QueryOwner {
  readonly merges: MergeThreads | undefined;
  /** Notified of each input batch that is buffered on this thread. */
  readonly work: { markActive(): void } | undefined;
}

/**
 * Runs a plan and yields its result. The merge starts on the calling thread, which is fastest for
 * small inputs. If it turns out too large, it restarts on a merge thread with the batches received
 * so far.
 */
export function runMerge(
  plan: QueryPlan,
  host: PlanHost,
  options: MergeOptions,
): AsyncGenerator<Batch> {
  const { merges } = options;
  if (merges === undefined || isPassedThrough(plan)) return runPlan(plan, host);
  const parts = partsOfPlan(plan);
  return parts.length > 1
    ? branches(parts, host, options)
    : mergeLocallyFirst(plan, host, { ...options, merges });
}

async function* branches(
  plans: readonly QueryPlan[],
  host: PlanHost,
  options: MergeOptions,
): AsyncGenerator<Batch> {
  for (const plan of plans) yield* runMerge(plan, host, options);
}

async function* mergeLocallyFirst(
  plan: QueryPlan,
  host: PlanHost,
  { merges, work, ...owner }: MergeOptions & { readonly merges: MergeThreads },
): AsyncGenerator<Batch> {
  const inputs = new PlanInputs(host.open, () => work?.markActive());
  const here: PlanHost = {
    open: (target) => inputs.stream(target),
    pause: host.pause,
    ...(host.isDue === undefined ? {} : { isDue: host.isDue }),
    ...(host.pool === undefined ? {} : { pool: host.pool }),
    expect: (rows) => inputs.expect(rows),
  };
  try {
    for await (const batch of runPlan(plan, here)) {
      inputs.settle();
      yield batch;
    }
    return;
  } catch (error) {
    if (!(error instanceof TooLargeHere)) throw error;
  }
  yield* merges.run(plan, inputs, owner);
}
