/** Types shared by the parts of the binder. */
import type { Call, Expression, FromSelect, SelectBranch, SelectStatement } from '@tdnode/sql';
import type { FunctionDefinition } from '../functions/aggregator.ts';
import type { Expr, Exprs, Field, Named } from '../logical/expr.ts';
import type { AggregateNode, LogicalNode } from '../logical/nodes.ts';
import type { ValueType } from '../scalar/scalar-function.ts';
import type { PlanEnvironment } from '../types/metadata.ts';
import type { Demand } from './demand.ts';
import type { ExplicitSelect, Visibility } from './explicit-select.ts';
import type { PlanReuse } from './plan-reuse.ts';
import type { Scope } from './scope.ts';
import type { SubqueryValues } from './subquery-values.ts';

/** The state for binding one statement. */
export interface BindContext {
  readonly environment: PlanEnvironment;
  readonly exprs: Exprs;
  readonly dialect: Dialect;
  /** The context of the outermost select's results, if they have another dialect. */
  readonly ofResults?: BindContext;
  readonly reuse: PlanReuse;
  /** Undefined if the plan only describes the result, and will not run. */
  readonly subqueryValues: SubqueryValues | undefined;
  readonly sources: Sources;
  /** The names of the pivots' columns that had to be cut. */
  readonly cutNames: Set<string>;
  /** The scopes of the selects around the subquery that is being bound. */
  readonly enclosing: readonly Scope[];
  /**
   * Binds a subquery. Its `where` and its items may use the names of `outer`, and a `*` in it
   * expands only to the columns that `ofStars` demands.
   */
  readonly bindQuery: (select: SelectStatement, outer?: Scope, ofStars?: Demand) => BoundQuery;
}

/** Binds the selects in `from` clauses; see `source-queries.ts`. */
export interface Sources {
  /** The result has the demanded columns, and those that the item renames. Throws TaosError. */
  bind(item: FromSelect, demand: Demand, context: BindContext): BoundQuery;
  /** What a query's stars stand for, if its reader has this demand. */
  starsOf(select: SelectStatement, demand: Demand): Demand;
}

/**
 * The rules of a dialect that has logical types, for the clauses that compare or combine values.
 * They throw TaosError.
 */
export interface Typing {
  /** The operands of a comparison, converted to one type. */
  readonly comparable: (
    op: string,
    a: Expr,
    b: Expr,
    context: BindContext,
  ) => readonly [Expr, Expr];
  /** The values in their common type. */
  readonly unified: (values: readonly Expr[], context: BindContext) => readonly Expr[];
  /** Restates a condition on input rows, so that the planner sees the time range that it implies. */
  readonly withTimeBounds: (condition: Expr, context: BindContext) => Expr;
  /** `timeTicks` for the plan cache; undefined if the time needs the binder. */
  readonly writtenTicks: (
    time: Expression,
    comparison: string,
    environment: PlanEnvironment,
  ) => number | bigint | undefined;
}

/** How a dialect reads a statement. */
export interface Dialect {
  /**
   * Rewrites a select whose items are expanded and whose keys are resolved to expressions. Throws
   * TaosError.
   */
  readonly explicit: (select: ExplicitSelect, scope: Scope) => ExplicitSelect;
  /** Rewrites a condition as `explicit` does that of `where`. */
  readonly condition: (condition: Expression, scope: Scope) => Expression;
  /** Binds an expression that has a meaning of its own in the dialect; undefined for any other. */
  readonly expression?: (expression: Expression, site: Site) => Expr | undefined;
  /** Restates a select before its items are expanded. */
  readonly written?: (select: SelectBranch, scope: Scope) => SelectBranch;
  /** Binds the calls of aggregates, if not all have their plain meaning. */
  readonly aggregate?: (call: Call, site: Site) => BoundCall;
  /**
   * The dialects that `update` and `delete` use instead of this one: one to find their rows, and
   * one to compute new values.
   */
  readonly inCorrections?: { readonly rows: Dialect; readonly values: Dialect };
  readonly addedRows?: () => AddedRows;
  /** Without it, expressions have only storage types. */
  readonly typing?: Typing;
  /** NULL sorts after all values, unless `order by` places it. */
  readonly hasNullsHigh: boolean;
  /** For `shown as double`, see `exact-integers.ts`. */
  readonly integerArithmetic: 'exact' | 'shown as double' | 'in doubles';
  /** Strings and BOOL are numbers where a number is expected; see `conversions.ts`. */
  readonly convertsOperands: boolean;
  /** `order by` and `limit` after `union all` belong to its last select. */
  readonly arrangesLastBranch: boolean;
  /** The shortest `interval` and `sliding`. */
  readonly minWindowTicks: number;
  /** `fill(linear)` skips and fills the NULLs of windows that have a row. */
  readonly interpolatesNulls: boolean;
  /** `diff`, `statecount`, `stateduration` and `unique` return rows of NULL. */
  readonly keepsNullRows: boolean;
  readonly hasTailNewestFirst: boolean;
  /** Over a window join, functions such as `csum` start again for each left row. */
  readonly hasSeriesPerLeftRow: boolean;
  /**
   * The dialect makes conversions that others refuse: a number to a condition, a time to a factor,
   * a fraction to an operand of a bit operator, any string to the number that it starts with, and a
   * number to the string of a fill. It also lets windows of months slide.
   */
  readonly isLenient: boolean;
  /** `diff`, `irate`, `twa` and similar functions merge the tables of a group into one series. */
  readonly mergesTables: boolean;
  /** `diff` gives BIGINT or DOUBLE, whatever the width of its input. */
  readonly widensDifferences: boolean;
  /** `fill` also fills the columns that are selected beside a selector. */
  readonly fillsCompanions: boolean;
  /** A time that is cast to a string is its number of ticks. */
  readonly castsTimesAsTicks: boolean;
  /** `_qduration` counts the ticks from `_qstart` to `_qend`, both included. */
  readonly countsLastTick: boolean;
  /** `twa` and `elapsed` extend to the bounds of windows that overlap. */
  readonly linksSlidingWindows?: true;
  /** The type that a result reports for a column of the literal NULL. Default: BOOL. */
  readonly nullType?: ValueType;
}

/** A query as a logical plan. */
export interface BoundQuery {
  readonly node: LogicalNode;
  readonly columns: readonly ResultField[];
  /**
   * The conditions of a correlated subquery, over the outer fields and fields of `node`. The caller
   * must apply them.
   */
  readonly correlation: readonly Expr[];
  /** The conditions are over the rows below the query's aggregate or limit; see `dependent-join.ts`. */
  readonly isDependent?: true;
  /**
   * Set if the query's columns use outer fields. `node` then lacks those columns, and the caller
   * computes them after its join.
   */
  readonly afterJoin?: { readonly values: readonly Named[]; readonly isMatched: Field };
  /** Of a correlated aggregate without groups; `node` then is only the aggregate. */
  readonly onlyRow: OnlyRow | undefined;
}

/**
 * An aggregate without groups has a row even where no input row matches, so its other clauses are
 * evaluated with the outer rows.
 */
export interface OnlyRow {
  /** Adds the aggregate's results, and those of the subqueries after it, to each outer row. */
  readonly join: (outer: LogicalNode, condition: Expr | undefined) => LogicalNode;
  /**
   * Evaluated over the joined rows: the columns, and whether `having` and `limit` keep the row
   * (never NULL).
   */
  readonly values: readonly Expr[];
  readonly exists: Expr;
}

/** An aggregate's call with its arguments bound. */
export interface BoundCall {
  readonly definition: FunctionDefinition;
  /** Undefined for `count(*)`. */
  readonly input: Expr | undefined;
  readonly parameters: readonly number[];
  readonly result: ValueType;
  /** For series functions: see `WindowNode.keepsFrom`. */
  readonly keepsFrom?: number | undefined;
}

/** Collects the calls of one select that add rows to its result. */
export interface AddedRows {
  readonly isEmpty: boolean;
  /** Undefined for any other call. `lift` is given where the call may be an item. */
  bind(call: Call, site: Site, lift?: (expr: Expr) => Expr): Expr | undefined;
  /** Adds the groups that are missing within the range of `where`, if a call asks for that. */
  fill(aggregate: AggregateNode, where: readonly Expr[]): FilledGroups | undefined;
  /** Adds the other rows, before the result is ordered. */
  finish(input: LogicalNode): LogicalNode;
}

export interface FilledGroups {
  readonly node: LogicalNode;
  /** Restates an expression over the aggregate in terms of `node`. */
  readonly lift: (expr: Expr) => Expr;
}

/** One column of a query's result. */
export interface ResultField {
  readonly field: Field;
  readonly name: string;
  readonly visibility: Visibility;
  /** A computed DOUBLE, whose last digits may be rounding error. */
  readonly isComputed: boolean;
  /** The field is the exact form of a DOUBLE; see `exact-integers.ts`. */
  readonly isShownAsDouble?: true;
}

/**
 * The position of an expression in its select, which determines what names, aggregates and
 * subqueries mean.
 */
export interface Site {
  readonly context: BindContext;
  readonly scope: Scope;
  /** The reason in the error for an unknown name. */
  readonly reason: string;
  /**
   * Binds a subexpression whose meaning depends on the site. Returns undefined to bind it normally.
   */
  readonly special: (part: Expression) => Expr | undefined;
}

/** A site that allows only the scope's columns and scalar functions. */
export function plainSite(context: BindContext, scope: Scope, reason: string): Site {
  return { context, scope, reason, special: () => undefined };
}
