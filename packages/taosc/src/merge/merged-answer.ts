import type { Batch } from '@tdnode/common';
import {
  isPassedThrough,
  partsOfPlan,
  runPlan,
  type PlanHost,
  type QueryPlan,
} from '@tdnode/query';
import type { Asker, MergeThreads } from './merge-threads.ts';
import { PlanInputs, TooLargeHere } from './plan-inputs.ts';

/** The merge threads that a query may use, and its owner. */
export interface MergeChoice extends Asker {
  readonly merges: MergeThreads | undefined;
  /** Notified of each input batch that is buffered on this thread. */
  readonly work: { goesOn(): void } | undefined;
}

/**
 * Runs a plan and yields its result. The merge starts on the calling thread, which is fastest for
 * small inputs. If it turns out too large, it restarts on a merge thread with the batches received
 * so far.
 */
export function mergedAnswer(
  plan: QueryPlan,
  host: PlanHost,
  choice: MergeChoice,
): AsyncGenerator<Batch> {
  const { merges } = choice;
  if (merges === undefined || isPassedThrough(plan)) return runPlan(plan, host);
  const parts = partsOfPlan(plan);
  return parts.length > 1
    ? branches(parts, host, choice)
    : startedHere(plan, host, { ...choice, merges });
}

async function* branches(
  plans: readonly QueryPlan[],
  host: PlanHost,
  choice: MergeChoice,
): AsyncGenerator<Batch> {
  for (const plan of plans) yield* mergedAnswer(plan, host, choice);
}

async function* startedHere(
  plan: QueryPlan,
  host: PlanHost,
  { merges, work, ...asker }: MergeChoice & { readonly merges: MergeThreads },
): AsyncGenerator<Batch> {
  const inputs = new PlanInputs(host.open, () => work?.goesOn());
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
  yield* merges.run(plan, inputs, asker);
}
