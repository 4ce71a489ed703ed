/** What a plan knows about rows that are still in their vgroups. */
import type { GroupKey, PartOperator, RowOutput } from '@tdnode/contracts';
import type { Gather, SortColumn } from '../physical/nodes.ts';
import type { PlanColumn } from '../types/metadata.ts';
import type { SpanLookup, TagQuestion, TagSpan } from './tag-spans.ts';

/** A tag or the name of the table that a row comes from. */
export type TableKey = Extract<GroupKey, { kind: 'tag' | 'tbname' }>;

/** The rows of a node, as each vgroup can produce its share of them. */
export interface Distribution {
  readonly source: Gather;
  readonly operators: readonly PartOperator[];
  /** The node's columns, followed by those that only `sortedBy` needs. */
  readonly columns: readonly PlanColumn[];
  /** For each column, what it tells of the row's table. */
  readonly tableKeys: readonly (TableKey | undefined)[];
  /** Interleaving the vgroups by these columns restores the node's order. Empty: one follows the other. */
  readonly sortedBy: readonly SortColumn[];
  /** Whether the rows of each table are contiguous. */
  readonly isByTable: boolean;
  /** The tags on whose spans this depends. */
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

/** How far the rows with equal keys reach, and the question whose answer says so, if any. */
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
