/**
 * A select in which everything that differs between dialects is explicit. It is the binder's only
 * input.
 */
import { invalidOperation } from '@tdnode/common';
import type { Expression, LimitClause, OrderItem, SelectBranch, SelectItem } from '@tdnode/sql';
import type { RowLimit } from '../types/metadata.ts';

/**
 * `listed`: the column is in the select list. The others were added by the dialect, so ordinals in
 * `order by` skip them. Seen from an enclosing query, a `weak` column is hidden by a listed one of
 * the same name, and a `nameless` one has no name.
 */
export type Visibility = 'listed' | 'added' | 'weak' | 'nameless';

/** One column of the result: `*` and `last(a, b)` are expanded. */
export interface ExplicitItem extends SelectItem {
  readonly name: string;
  readonly visibility: Visibility;
  readonly isComputed: boolean;
}

/** `orderBy` and `limit` apply to the whole result, after `groupOrder`, `slimit` and `groupLimit`. */
export interface ExplicitSelect extends SelectBranch {
  readonly items: readonly ExplicitItem[];
  /** The groups that `slimit` counts, and whose rows `groupLimit` counts. */
  readonly limitKeys: readonly Expression[];
  /** The order in which `slimit` and `groupLimit` count. */
  readonly groupOrder: readonly OrderItem[];
  readonly groupLimit: LimitClause | undefined;
  readonly dropsEmptyRows: boolean;
  /** See `AggregateNode.needsInput`. */
  readonly needsInput: boolean;
  /** Tables without matching rows have groups too; see `empty-groups.ts`. */
  readonly hasEmptyGroups: boolean;
  /** The select is a subquery in an expression, which TDengine 2.1 does not support. */
  readonly isValue: boolean;
}

/** Converts a limit clause. A negative limit means no limit. */
export function rowLimitOf(clause: LimitClause | undefined): RowLimit {
  if (clause === undefined) return { limit: undefined, offset: 0 };
  if (clause.offset < 0) throw invalidOperation('soffset/offset can not be less than 0');
  return { limit: clause.limit < 0 ? undefined : clause.limit, offset: clause.offset };
}
