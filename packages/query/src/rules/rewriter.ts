/** Applies the rules to a logical plan, from the leaves up, until none applies. */
import type { Exprs } from '../logical/expr.ts';
import { mapInputs } from '../logical/nodes.ts';
import type { LogicalNode } from '../logical/nodes.ts';
import { boundTimeJoin } from './bound-time-join.ts';
import { boundWindows } from './bound-windows.ts';
import { bucketsIntoWindows, type History } from './buckets-into-windows.ts';
import { chooseMergeJoin } from './choose-merge-join.ts';
import { differencesInTicks } from './differences-in-ticks.ts';
import { dropNullKeys } from './drop-null-keys.ts';
import { filterIntoJoin, pushJoinCondition } from './filter-into-join.ts';
import { filterIntoScan } from './filter-into-scan.ts';
import { freeOrderBelowAggregate, freeOrderBelowSort } from './free-order.ts';
import { liftProjection } from './lift-projection.ts';
import { limitIntoInput } from './limit-into-input.ts';
import { narrowOuterJoin } from './narrow-outer-join.ts';
import { pushFilter } from './push-filter.ts';
import { removeSort } from './remove-sort.ts';
import type { Rule } from './rule.ts';
import { sortIntoAggregate } from './sort-into-aggregate.ts';
import { sortIntoJoin } from './sort-into-join.ts';
import { sortIntoScan } from './sort-into-scan.ts';
import { named, unlessOff, type NamedRule } from '../tuning/rule-switches.ts';

/** Rules by the kind of node that they match, in the order in which they are tried. */
type Rules = { readonly [Kind in LogicalNode['kind']]?: readonly NamedRule<Rule>[] };

const RULES: Rules = {
  filter: named({
    liftProjection,
    differencesInTicks,
    filterIntoScan,
    narrowOuterJoin,
    boundTimeJoin,
    filterIntoJoin,
    pushFilter,
    boundWindows,
  }),
  project: named({ liftProjection, differencesInTicks }),
  aggregate: named({ liftProjection, differencesInTicks }),
  window: named({ liftProjection, differencesInTicks, dropNullKeys }),
  join: named({ pushJoinCondition, chooseMergeJoin }),
  sort: named({
    liftProjection,
    differencesInTicks,
    dropNullKeys,
    removeSort,
    sortIntoScan,
    sortIntoAggregate,
    sortIntoJoin,
  }),
  limit: named({ liftProjection, limitIntoInput }),
};

const ORDER_RULES: Rules = {
  aggregate: named({ freeOrderBelowAggregate }),
  sort: named({ freeOrderBelowSort }),
};

/** The rules that do not rely on the order of a join's rows, so that its inputs can still be exchanged. */
export const FILTER_RULES: Rules = {
  ...RULES,
  join: named({ pushJoinCondition }),
  sort: named({ liftProjection, dropNullKeys }),
};

/**
 * Returns a function that rewrites plans of one statement. It memoizes the nodes that it has
 * rewritten.
 */
export function rewriter(exprs: Exprs, rules: Rules): (node: LogicalNode) => LogicalNode {
  const done = new Map<LogicalNode, LogicalNode>();
  const rewrite = (original: LogicalNode): LogicalNode => {
    const known = done.get(original);
    if (known !== undefined) return known;
    let node = mapInputs(original, rewrite);
    for (const { name, rule } of rules[node.kind] ?? []) {
      const changed = unlessOff(name, rule(node, exprs));
      if (changed === undefined) continue;
      node = rewrite(changed);
      break;
    }
    done.set(original, node).set(node, node);
    return node;
  };
  return rewrite;
}

/**
 * A rewriter with all rules, in four passes: the ordinary rules, buckets into windows, the ordinary
 * rules again for what that has changed, and last the rules that free the order of groups.
 */
export function fullRewriter(exprs: Exprs, history: History): (node: LogicalNode) => LogicalNode {
  const rewrite = rewriter(exprs, RULES);
  const withWindows = rewriter(exprs, {
    aggregate: [{ name: 'bucketsIntoWindows', rule: bucketsIntoWindows(history) }],
  });
  const withFreeOrder = rewriter(exprs, ORDER_RULES);
  return (node) => withFreeOrder(rewrite(withWindows(rewrite(node))));
}
