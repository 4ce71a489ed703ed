/** The questions about tags whose answers can spare a series check its plan, which reads rows. */
import type { Condition } from '@tdnode/contracts';
import { listedValues, onlyTag } from '../operators/listed-values.ts';
import type { QueryPlan } from '../physical/nodes.ts';
import type { TagQuestion } from './tag-spans.ts';

/**
 * If these tags tell the tables apart, each group of a check's plan has one table at most. Undefined
 * if the plan does more than aggregate a scan.
 */
export function groupTagsOf({ root }: QueryPlan): TagQuestion | undefined {
  if (root.kind !== 'gather' || root.merge.kind !== 'aggregate') return undefined;
  const tags = root.merge.shape.groupBy.filter((key) => key.kind === 'tag');
  return { table: root.table, targets: root.targets, tags };
}

/**
 * The question's tags, and those that its filter compares with one value. If they tell all tables of
 * its vgroups apart, the answer to the question is yes, whatever those values are.
 */
export function identifyingTagsOf({ table, targets, tags }: TagQuestion): TagQuestion['tags'] {
  const { filter } = targets[0]!.fragment;
  const colIds = filter === undefined ? [] : fixedTagsOf(filter);
  const fixed = table.schema.tags.filter(({ colId }) => colIds.includes(colId));
  return [...tags, ...fixed.map(({ colId, type }) => ({ kind: 'tag', colId, type }) as const)];
}

/** Asks about `tags` among all tables of a question's vgroups. */
export function overAllTables(
  { table, targets }: TagQuestion,
  tags: TagQuestion['tags'],
): TagQuestion {
  const unfiltered = targets.map(({ vgId, fragment }) => ({
    vgId,
    fragment: { ...fragment, filter: undefined },
  }));
  return { table, targets: unfiltered, tags };
}

function fixedTagsOf(condition: Condition): number[] {
  if (condition.kind === 'and') return condition.parts.flatMap(fixedTagsOf);
  const colId = onlyTag(condition);
  return colId !== undefined && listedValues(condition)?.length === 1 ? [colId] : [];
}
