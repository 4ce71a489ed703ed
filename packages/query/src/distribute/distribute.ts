/**
 * Moves each gather of a finished plan above the operators that need only one vgroup's rows. The
 * vnodes then run those operators as a *part*; `derive.ts` has the rules and an example. An
 * aggregate, a sort with a limit, or a limit above them is split into a partial and a final form.
 * The result has the same rows in the same order. Pure.
 */
import type { Precision } from '@tdnode/common';
import type { Fragment, PartialAggregate, PlanPart } from '@tdnode/contracts';
import {
  inputsOf,
  mapInputs,
  type Aggregate,
  type Gather,
  type Limit,
  type PhysicalNode,
  type QueryPlan,
  type Sort,
} from '../physical/nodes.ts';
import type { RowLimit } from '../types/metadata.ts';
import { distributionOf, ofSort, type Demand } from './derive.ts';
import type { Distribution } from './distribution.ts';
import type { SpanLookup, TagQuestion } from './tag-spans.ts';
import { isWorthwhile } from './worthwhile.ts';
import { splitAggregate } from './split-aggregate.ts';
import { retainsValues } from '../physical/aggregate-shape.ts';
import { FEW_TOP_ROWS, MAX_MEMORY_SHARES } from '../tuning/thresholds.ts';
import { unlessOff } from '../tuning/rule-switches.ts';

const NO_LIMIT: RowLimit = { limit: undefined, offset: 0 };

/**
 * A plan with parts. It is correct only while the tags in `questions` keep the spans that were
 * found for them.
 */
export interface DistributedPlan {
  readonly plan: QueryPlan;
  /** The gathers of the plan that have parts. */
  readonly gathers: readonly Gather[];
  readonly questions: readonly TagQuestion[];
}

/** Undefined if the plan is best left as it is. */
export function distribute(plan: QueryPlan, lookUp: SpanLookup): DistributedPlan | undefined {
  const distributor = new Distributor(plan.precision, lookUp);
  const root = distributor.rewrite(plan.root);
  const { gathers, questions } = distributor;
  if (gathers.length === 0) return undefined;
  return unlessOff('distribute', { plan: { ...plan, root }, gathers, questions });
}

/**
 * A quick check that spares most short queries the call of `distribute`: false if the plan has no
 * operator that could move into the vnodes.
 */
export function hasWorkToMove(node: PhysicalNode): boolean {
  if (node.kind === 'gather') return retainsValues(node.merge);
  if (node.kind === 'project' || (node.kind === 'limit' && node.keys.length === 0))
    return hasWorkToMove(node.input);
  if (node.kind === 'fill' && node.roles.every(({ kind }) => kind !== 'key'))
    return hasWorkToMove(node.input);
  return inputsOf(node).length > 0;
}

class Distributor {
  readonly gathers: Gather[] = [];
  readonly questions: TagQuestion[] = [];
  readonly #precision: Precision;
  readonly #inOrder: Demand;

  constructor(precision: Precision, lookUp: SpanLookup) {
    this.#precision = precision;
    this.#inOrder = { keepsOrder: true, lookUp };
  }

  readonly rewrite = (node: PhysicalNode): PhysicalNode =>
    this.#gather(distributionOf(node, this.#inOrder), node) ??
    this.#split(node) ??
    mapInputs(node, this.rewrite);

  #split(node: PhysicalNode): PhysicalNode | undefined {
    if (node.kind === 'aggregate') return this.#splitAggregate(node);
    if (node.kind === 'sort') return this.#splitTop(node);
    return node.kind === 'limit' ? this.#splitLimit(node) : undefined;
  }

  #splitAggregate(node: Aggregate): Gather | undefined {
    const split = splitAggregate(node, this.#inOrder.lookUp);
    const gather = this.#gather(split?.input, node, split?.partial);
    return gather && { ...gather, merge: node.merge };
  }

  #splitTop(node: Sort): Limit | undefined {
    const { limit, columns } = node;
    const input = limit === undefined ? undefined : this.#gather(ofSort(node, this.#inOrder), node);
    return (
      input && {
        kind: 'limit',
        input,
        keys: [],
        rows: { limit, offset: 0 },
        groups: NO_LIMIT,
        columns,
      }
    );
  }

  /**
   * Splits a limit. For `limit 10 offset 5`, each vgroup sends up to 15 rows, and the coordinator
   * applies the original limit. A limit on groups is split in the same way.
   */
  #splitLimit(node: Limit): Limit | undefined {
    const rows = distributionOf(node.input, this.#inOrder);
    if (rows === undefined) return undefined;
    const partial = {
      kind: 'limit',
      keys: node.keys,
      rows: withSkipped(node.rows),
      groups: withSkipped(node.groups),
      columns: rows.columns,
    } as const;
    const input = this.#gather({ ...rows, operators: [...rows.operators, partial] }, node);
    return input && { ...node, input };
  }

  /**
   * Returns the gather that replaces a node by running `rows` in the vnodes, or undefined if that
   * is not worthwhile.
   */
  #gather(
    rows: Distribution | undefined,
    { columns }: PhysicalNode,
    partial?: PartialAggregate,
  ): Gather | undefined {
    if (rows === undefined || !isWorthwhile(rows, partial !== undefined)) return undefined;
    this.questions.push(...rows.questions);
    const { source, operators, sortedBy } = rows;
    // The sorts of all vgroups run at the same time, and each keeps its memory until the end. So
    // each gets only a share of the query's budget.
    const sorts = operators.some(
      (one) => one.kind === 'sort' && (one.limit ?? Infinity) > FEW_TOP_ROWS.value,
    );
    const common = {
      kind: 'part',
      merge: source.merge,
      columns: source.columns,
      operators,
      partial,
      precision: this.#precision,
      memoryShare: sorts ? 1 / Math.min(MAX_MEMORY_SHARES.value, source.targets.length) : 1,
    } as const;
    // Targets with the same fragment get the same part object, so that the vgroups of one dnode can
    // share a request.
    const parts = new Map<Fragment, PlanPart>();
    const targets = source.targets.map(({ vgId, fragment }) => {
      if (!parts.has(fragment)) parts.set(fragment, { source: fragment, ...common });
      return { vgId, fragment, part: parts.get(fragment)! };
    });
    const gather: Gather = { ...source, targets, merge: { kind: 'concat' }, columns };
    this.gathers.push(gather);
    return sortedBy.length === 0 ? gather : { ...gather, sortedBy };
  }
}

function withSkipped({ limit, offset }: RowLimit): RowLimit {
  return { limit: limit === undefined ? undefined : offset + limit, offset: 0 };
}
