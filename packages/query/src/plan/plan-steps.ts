/** Planning is a generator, which pauses between selects and can ask for the results of small plans. */
import type { TagValue } from '@tdnode/common';
import type { Expr } from '../logical/expr.ts';
import type { LogicalNode } from '../logical/nodes.ts';
import type { QueryPlan } from '../physical/nodes.ts';

/** A result by rows. Times are ticks. */
export type ResultRows = readonly (readonly TagValue[])[];

/**
 * Yields the plans to run, which may be none, and resumes with their results. A result is undefined
 * if it is too large, or if the caller runs no plans. Planning then does without it, though it may
 * have to refuse the statement if the plan `isRequired`.
 */
export type PlanSteps<Result> = Generator<
  readonly QueryPlan[],
  Result,
  readonly (ResultRows | undefined)[] | undefined
>;

/** Plans these values of each row of a node. */
export type PlanOf = (node: LogicalNode, values: readonly Expr[]) => PlanSteps<QueryPlan>;
