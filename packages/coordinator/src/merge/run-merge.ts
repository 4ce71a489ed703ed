import type { Account, Batch } from '@tdnode/common';
import {
  isPassedThrough,
  branchesOfPlan,
  runPlan,
  type PlanHost,
  type PlanTarget,
  type QueryPlan,
} from '@tdnode/query';
import type { MergeThreads } from './merge-threads.ts';
import { PlanInputs, TooLargeHere } from './plan-inputs.ts';

/** The host of a plan at the coordinator, where every query has an account. */
interface MergeHost extends PlanHost {
  readonly account: Account;
  /** Ends a target's fragment, so that `open` starts it anew. */
  readonly cancel?: (target: PlanTarget) => void;
}

/**
 * Runs a plan and yields its result. The merge starts on the calling thread, which is fastest for
 * small inputs. If it turns out too large, it restarts on a merge thread with the batches received
 * so far.
 */
export function runMerge(
  plan: QueryPlan,
  host: MergeHost,
  merges: MergeThreads | undefined,
): AsyncGenerator<Batch> {
  if (merges === undefined || isPassedThrough(plan)) return runPlan(plan, host);
  const plans = branchesOfPlan(plan);
  return plans.length > 1 ? branches(plans, host, merges) : mergeLocallyFirst(plan, host, merges);
}

async function* branches(
  plans: readonly QueryPlan[],
  host: MergeHost,
  merges: MergeThreads | undefined,
): AsyncGenerator<Batch> {
  for (const plan of plans) yield* runMerge(plan, host, merges);
}

async function* mergeLocallyFirst(
  plan: QueryPlan,
  host: MergeHost,
  merges: MergeThreads,
): AsyncGenerator<Batch> {
  const inputs = new PlanInputs(host.open, () => host.account.resume(), host.cancel);
  const here: PlanHost = {
    ...host,
    open: (target) => inputs.stream(target),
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
  yield* merges.run(plan, inputs, host.account, host.observer);
}
