/** A select with everything spelled out on which the dialects differ. The binder takes nothing else. */
import { invalidOperation } from '@tdnode/common';
import type { Expression, LimitClause, OrderItem, SelectBranch, SelectItem } from '@tdnode/sql';
import type { RowLimit } from '../plan/metadata.ts';
import type { Scope } from './scope.ts';

/**
 * `listed`: the select list has the column. The others were added by the dialect, so positions in `order by` skip them. Outside
 * of a subquery, a listed column of the same name hides one that is `weak`, and one that is `nameless` has no name.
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
  /** The order in which both count. */
  readonly groupOrder: readonly OrderItem[];
  readonly groupLimit: LimitClause | undefined;
  readonly dropsEmptyRows: boolean;
  /** It is a subquery in an expression, which TDengine 2.1 does not have. */
  readonly isValue: boolean;
}

/** How a dialect reads a statement. */
export interface Dialect {
  /** From a select whose items are expanded and whose keys are expressions. Throws TaosError. */
  readonly explicit: (select: ExplicitSelect, scope: Scope) => ExplicitSelect;
  /** The `where` of `explicit(select)`; the plan cache and `delete` need no more. */
  readonly where: (
    select: Pick<SelectBranch, 'where' | 'groupBy'>,
    scope: Scope,
  ) => Expression | undefined;
  /** The same for the condition of a join. */
  readonly condition: (condition: Expression, scope: Scope) => Expression;
  /** Arithmetic on integers gives integers, not doubles. */
  readonly hasExactIntegers: boolean;
  /** `order by` and `limit` after `union all` belong to its last select. */
  readonly arrangesLastBranch: boolean;
  /** The shortest `interval` and `sliding`. */
  readonly minWindowTicks: number;
}

/** A limit clause; a negative limit is none. */
export function rowLimitOf(clause: LimitClause | undefined): RowLimit {
  if (clause === undefined) return { limit: undefined, offset: 0 };
  if (clause.offset < 0) throw invalidOperation('soffset/offset can not be less than 0');
  return { limit: clause.limit < 0 ? undefined : clause.limit, offset: clause.offset };
}
