/** Leaves out the vgroups whose tables cannot meet a fragment's condition on tags. Pure. */
import { SqlType } from '@tdnode/common';
import { ANY_VALUE, tagValueHash, valueHashOf, type Condition } from '@tdnode/contracts';
import { listedValues, onlyTag } from '../operators/listed-values.ts';
import type { PlanTable } from '../types/metadata.ts';
import { mapGathers, type PlanTarget, type QueryPlan } from './nodes.ts';
import { MAX_VGROUP_LOOKUPS } from '../tuning/thresholds.ts';
import { unlessOff } from '../tuning/rule-switches.ts';

/** Returns a test that is false only for the vgroups that lack this `tagValueHash`. */
export type TagLookup = (db: string, hash: number) => (vgId: number) => boolean;

interface Choice {
  readonly table: PlanTable;
  readonly lookUp: TagLookup;
  readonly budget: { values: number };
}

/**
 * Returns the plan with only the targets that can match. With the basis `grants`, the statement's
 * own conditions are ignored, so that the choice says nothing about tables that the user cannot see.
 */
export function chooseVgroups(
  plan: QueryPlan,
  lookUp: TagLookup,
  basis: 'conditions' | 'grants',
): QueryPlan {
  const budget = { values: MAX_VGROUP_LOOKUPS.value };
  const root = mapGathers(plan.root, (gather) => {
    const { table, targets: all } = gather;
    if (all.length < 2) return gather;
    const condition = basis === 'grants' ? table.permitted : all[0]!.fragment.filter;
    if (condition === undefined) return gather;
    const targets = matching(all, condition, { table, lookUp, budget });
    return targets.length === all.length ? gather : { ...gather, targets, chosenFrom: all.length };
  });
  return root === plan.root ? plan : (unlessOff('chooseVgroups', { ...plan, root }) ?? plan);
}

function matching(
  targets: readonly PlanTarget[],
  condition: Condition,
  choice: Choice,
): readonly PlanTarget[] {
  if (choice.budget.values <= 0) return targets;
  if (condition.kind === 'and')
    return condition.parts.reduce((left, part) => matching(left, part, choice), targets);
  if (condition.kind !== 'or') return withListedValue(targets, condition, choice);
  const found = new Set<PlanTarget>();
  for (const part of condition.parts) {
    for (const target of matching(targets, part, choice)) found.add(target);
    if (found.size === targets.length) break;
  }
  return targets.filter((target) => found.has(target));
}

function withListedValue(
  targets: readonly PlanTarget[],
  condition: Condition,
  { table, lookUp, budget }: Choice,
): readonly PlanTarget[] {
  const colId = onlyTag(condition);
  if (colId === undefined || !isComparedAsStored(table, colId)) return targets;
  const values = listedValues(condition);
  if (values === undefined || values.length > budget.values) return targets;
  budget.values -= values.length;
  const tests = [...values.map(valueHashOf), ANY_VALUE].map((valueHash) =>
    lookUp(table.db, tagValueHash(table.uid, colId, valueHash)),
  );
  return targets.filter(({ vgId }) => tests.some((mayHave) => mayHave(vgId)));
}

/** Vnodes round FLOAT tags, and convert TIMESTAMP tags to a statement's finer precision. */
function isComparedAsStored({ schema, coarserPrecision }: PlanTable, colId: number): boolean {
  const type = schema.tags.find((tag) => tag.colId === colId)?.type;
  if (type === SqlType.TIMESTAMP) return coarserPrecision === undefined;
  return type !== undefined && type !== SqlType.FLOAT;
}
