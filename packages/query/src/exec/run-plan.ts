import {
  Account,
  SHORT_STATEMENT_ITERATIONS,
  workDone,
  type Batch,
  type Precision,
} from '@tdnode/common';
import type { PhysicalNode, QueryPlan } from '../physical/nodes.ts';
import { sortRows } from './rows/sort-rows.ts';
import { runWindowFunctions } from './window/run-window.ts';
import { runPivot } from './operators/pivot.ts';
import { runFill } from './operators/run-fill.ts';
import { hashJoin } from './join/hash-join.ts';
import { localPartials } from './merge/local-aggregate.ts';
import { mergeJoin } from './join/merge-join.ts';
import { valueBatches } from '../physical/value-batches.ts';
import { mergeResults } from './merge/merge-results.ts';
import { UNITS_PER_ROW, type PlanHost, type RunningHost } from './host/plan-host.ts';
import { Profiler } from './host/profiler.ts';
import { QueryMemory } from './host/query-memory.ts';
import { rowStepOf } from './rows/row-steps.ts';
import type { RowStep } from './rows/row-steps.ts';
import { SequenceStep } from './operators/sequence.ts';
import { compareSets } from './operators/set-operation.ts';
import { withTicks } from './rows/result-ticks.ts';
import { followsAppearance } from '../physical/aggregate-shape.ts';

/** The counted work after which an operator pauses within one batch. */
const UNITS_PER_PAUSE = 500_000;

/** Stops the operators that outlive their plan. It reaches no client. */
export const PLAN_ENDED = new Error('the plan has ended');

type Rows = AsyncIterable<Batch>;

/**
 * Runs a physical plan at the coordinator. Each operator is a generator over the batches of its
 * inputs: it starts when its first row is requested, and ending the iteration early closes
 * everything below it. A batch is never empty, and is not modified after it is yielded.
 *
 * Some operators read several inputs at once. If one of those fails, the plan ends while the others
 * are still running. They stop at their next pause, and start no further fragment.
 */
export async function* runPlan(plan: QueryPlan, host: PlanHost): AsyncGenerator<Batch> {
  const memory = new QueryMemory(plan.memoryBudgetBytes, host.account ?? new Account());
  let hasEnded = false;
  const open: PlanHost['open'] = (target) => {
    if (hasEnded) throw PLAN_ENDED;
    return host.open(target);
  };
  const pause: PlanHost['pause'] = async (iterationsAfter) => {
    await host.pause(iterationsAfter);
    if (hasEnded) throw PLAN_ENDED;
  };
  const { observer } = host;
  const profiler = observer && new Profiler(plan.root, observer.clock);
  try {
    yield* rowsOf(plan.root, plan.precision, { memory, profiler, ...host, open, pause });
  } finally {
    hasEnded = true;
    memory.release();
    observer?.report(plan.root, profiler!.result());
  }
}

/** The rows of a node, which may include empty batches. */
export function rowsOf(node: PhysicalNode, precision: Precision, host: RunningHost): Rows {
  const { profiler } = host;
  if (profiler === undefined) return operatorRows(node, precision, host, host);
  return profiler.measured(node, operatorRows(node, precision, profiler.hostOf(node, host), host));
}

/** `host` serves this operator, and `planHost` its inputs. They differ only if the plan is measured. */
function operatorRows(
  node: PhysicalNode,
  precision: Precision,
  host: RunningHost,
  planHost: RunningHost,
): Rows {
  const read = (input: PhysicalNode): AsyncGenerator<Batch> =>
    paced(rowsOf(input, precision, planHost), host);
  const inTicks = (rows: Rows): Rows => (precision === 'ns' ? ticksOfRows(rows, node) : rows);
  switch (node.kind) {
    case 'gather': {
      const streams = node.targets.map((target) => ({
        [Symbol.asyncIterator]: () => host.open(target)[Symbol.asyncIterator](),
      }));
      return inTicks(mergeResults(node, streams, host));
    }
    case 'aggregate': {
      const ordersGroups = followsAppearance(node.merge);
      const states = localPartials(node, read(node.input), { precision, ordersGroups }, host);
      return inTicks(mergeResults(node, [states], host));
    }
    case 'partInput':
      return node.sent === undefined ? inTicks(host.source!(host)) : listed(node.sent);
    case 'values':
      return withPauses(valueBatches(node), host);
    case 'limit':
      return stepped(
        rowStepOf(node, host.memory),
        node.keys.length === 0 ? rowsOf(node.input, precision, planHost) : read(node.input),
        host,
      );
    case 'filter':
    case 'project':
      return stepped(rowStepOf(node, host.memory), read(node.input), host);
    case 'sequence':
      return stepped(new SequenceStep(node), read(node.input), host);
    case 'pivot':
      return runPivot(node, read(node.input), host);
    case 'fill':
      return runFill(node, read(node.input), host);
    case 'sort': {
      const { keys, shown, limit, input } = node;
      return sortRows(
        read(input),
        { keys, shown, limit, types: input.columns.map(({ type }) => type) },
        host,
      );
    }
    case 'window':
      return runWindowFunctions(node, read(node.input), precision, host);
    case 'hashJoin':
      return hashJoin(node, read(node.left), read(node.right), precision, host);
    case 'mergeJoin':
      return mergeJoin(node, [read(node.left), read(node.right)], precision, host);
    case 'set': {
      const inputs = node.inputs.map(read);
      return node.operator === 'union'
        ? chained(inputs)
        : compareSets(node, inputs[0]!, inputs[1]!, host);
    }
  }
}

/**
 * The rows of an input, with regular pauses in which other work runs and a cancelled query ends.
 */
export async function* paced(rows: Rows, host: RunningHost): AsyncGenerator<Batch> {
  for await (const batch of rows) {
    if (batch.rows === 0) continue;
    yield batch;
    if (host.isDue()) await host.pause();
  }
}

async function* ticksOfRows(rows: Rows, { columns }: PhysicalNode): AsyncGenerator<Batch> {
  for await (const batch of rows) yield withTicks(batch, columns);
}

async function* listed(batches: Iterable<Batch>): AsyncGenerator<Batch> {
  yield* batches;
}

/**
 * Pauses between the batches of literal rows. A system table may have millions, and its plan has no
 * input to wait for, so it would otherwise block the thread.
 */
async function* withPauses(batches: Iterable<Batch>, host: RunningHost): AsyncGenerator<Batch> {
  let isFirst = true;
  for (const batch of batches) {
    if (!isFirst) await host.pause(SHORT_STATEMENT_ITERATIONS);
    isFirst = false;
    yield batch;
  }
}

async function* chained(inputs: readonly Rows[]): AsyncGenerator<Batch> {
  for (const input of inputs) yield* input;
}

async function* stepped(step: RowStep, input: Rows, host: RunningHost): AsyncGenerator<Batch> {
  if (step.isDone) return;
  let costlyUnits = 0;
  for await (const batch of input) {
    let since = workDone();
    for (const result of step.apply(batch)) {
      const units = workDone() - since;
      const isCostly = units >= UNITS_PER_PAUSE;
      if (isCostly) host.expect?.((costlyUnits += units) / UNITS_PER_ROW);
      if (result.rows > 0) yield result;
      if (!isCostly) continue;
      await host.pause(SHORT_STATEMENT_ITERATIONS);
      since = workDone();
    }
    if (step.isDone) return;
  }
}
