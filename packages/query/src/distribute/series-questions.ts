/**
 * Builds the questions about tags that can replace a series check, which finds out whether a group
 * contains more than one table. The check's own plan reads rows; these read only tags.
 */
import type { Condition } from '@tdnode/contracts';
import { listedValues, onlyTag } from '../operators/listed-values.ts';
import type { QueryPlan } from '../physical/nodes.ts';
import type { TagQuestion } from './tag-spans.ts';

/**
 * Returns the question about the tags by which a check's plan groups. If no two tables have the
 * same values of them, each group has at most one table. Undefined if the plan does more than
 * aggregate a scan.
 */
export function groupTagsOf({ root }: QueryPlan): TagQuestion | undefined {
  if (root.kind !== 'gather' || root.merge.kind !== 'aggregate') return undefined;
  const tags = root.merge.shape.groupBy.filter((key) => key.kind === 'tag');
  return { table: root.table, targets: root.targets, tags };
}

/**
 * Returns the question's tags, plus the tags that its filter fixes to one value. For
 * `where site = 'a' group by dev`, those are `dev` and `site`. If no two tables of the vgroups
 * agree in both, then `dev` identifies a table within any one site.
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
