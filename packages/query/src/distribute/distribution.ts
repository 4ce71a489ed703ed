/** What a plan knows about rows that are still in their vgroups. */
import type { GroupKey, PartOperator, RowOutput } from '@tdnode/contracts';
import type { Gather, SortColumn } from '../physical/nodes.ts';
import type { PlanColumn } from '../types/metadata.ts';
import type { SpanLookup, TagQuestion, TagSpan } from './tag-spans.ts';

/** A tag or the name of the table that a row comes from. */
export type TableKey = Extract<GroupKey, { kind: 'tag' | 'tbname' }>;

/**
 * Describes how each vgroup computes its share of a node's rows: it runs the fragment of `source`,
 * and then `operators`.
 */
export interface Distribution {
  readonly source: Gather;
  readonly operators: readonly PartOperator[];
  /** The node's columns, followed by those that only `sortedBy` needs. */
  readonly columns: readonly PlanColumn[];
  /** For each column, the tag or table name that it contains; undefined for any other column. */
  readonly tableKeys: readonly (TableKey | undefined)[];
  /**
   * The gather restores the node's order by merging the vgroups' rows on these columns. If there
   * are none, it concatenates the vgroups.
   */
  readonly sortedBy: readonly SortColumn[];
  /** Whether the rows of each table are contiguous. */
  readonly isByTable: boolean;
  /** The questions about tags whose answers this distribution relies on. */
  readonly questions: readonly TagQuestion[];
}

export function tableKeyOf(
  output: GroupKey | RowOutput | { kind: 'series' },
): TableKey | undefined {
  return output.kind === 'tag' || output.kind === 'tbname' ? output : undefined;
}

export function isSameKey(a: TableKey | undefined, b: TableKey | undefined): boolean {
  if (a?.kind === 'tag') return b?.kind === 'tag' && a.colId === b.colId;
  return a !== undefined && b?.kind === 'tbname';
}

/**
 * Returns the span of `keys`: whether rows with equal keys lie in one table, in one vgroup, or
 * anywhere. `questions` has the question that was put to `lookUp`, if one was needed.
 */
export function spanOfKeys(
  source: Gather,
  keys: readonly (TableKey | undefined)[],
  lookUp: SpanLookup | undefined,
): { readonly span: TagSpan; readonly questions: readonly TagQuestion[] } {
  if (source.table.kind !== 'stable' || keys.some((key) => key?.kind === 'tbname'))
    return { span: 'table', questions: [] };
  const tags = keys.filter((key) => key?.kind === 'tag');
  if (tags.length === 0 || lookUp === undefined) return { span: 'any', questions: [] };
  const question = { table: source.table, targets: source.targets, tags };
  return { span: lookUp(question), questions: [question] };
}
