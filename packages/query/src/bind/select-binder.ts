import { invalidOperation } from '@tdnode/common';
import type { Call, ColumnReference, Expression, OrderItem } from '@tdnode/sql';
import { findFunction } from '../functions/table.ts';
import { fieldsIn, type Expr, type Field } from '../logical/expr.ts';
import type { SortKey } from '../logical/nodes.ts';
import { ALL_TIME, timeConstant } from '../logical/ranges.ts';
import { MAX_TIME } from '../types/all-time.ts';
import { BIGINT, BOOL, TIMESTAMP } from '../scalar/value-types.ts';
import { bindAggregateCall } from './aggregate-call.ts';
import type { Aggregation } from './aggregation.ts';
import { bindCols } from './cols.ts';
import type { AddedRows, BindContext, BoundCall, Site } from './context.ts';
import { exactForm, withExactInput } from './exact-integers.ts';
import type { ExplicitSelect } from './explicit-select.ts';
import { bindConjuncts, bindExpression } from './expression.ts';
import { itemOfKey } from './items.ts';
import { IS_FILLED, ORIGIN } from './look-around.ts';
import { MIXED_UP } from './refuse.ts';
import { isPinned, type Scope } from './scope.ts';
import { sortKeysOf } from './sort-keys.ts';
import { Subqueries } from './subquery.ts';
import { bareName, definitionOf, hasAggregate, ordinalOf, windowPartOf } from './syntax.ts';
import type { SelectRange } from './time-range.ts';
import { WindowCalls } from './window-call.ts';

/**
 * Whether a name may refer to an alias of the select list: never, only if no column has that name,
 * or in preference to columns that are not keys of the groups.
 */
type Aliases = 'none' | 'last' | 'first';

/** The pseudo columns of `range`. */
const POINT_COLUMNS: ReadonlySet<string | undefined> = new Set([
  '_irowts',
  '_irowts_origin',
  '_isfilled',
]);

/**
 * Binds the expressions of one select, over its input rows or its result rows, and collects the
 * aggregates, window functions and subqueries in them.
 */
export class SelectBinder {
  /** The site of expressions over the input rows. */
  readonly rows: Site;
  readonly rowSubqueries: Subqueries;
  readonly resultSubqueries = new Subqueries((expr) => this.lift(expr));
  readonly windows: WindowCalls;
  readonly added: AddedRows | undefined;
  /**
   * Set before result expressions are bound: the aggregate, the keys of `partition by`, and the
   * time range of `where`.
   */
  aggregation: Aggregation | undefined;
  partitionKeys: readonly Expr[] = [];
  #range: SelectRange = { ...ALL_TIME, rest: [], isInDoubt: () => false };
  /** For series over a window join: the number of the left row, and the time of its matches. */
  joinWindow: { readonly row: Expr; readonly time: Expr } | undefined;
  /** Whether an expression needs the rows' times. */
  usesTime = false;
  /** The fields of the enclosing select that the results use. */
  readonly outerFields = new Set<Field>();
  readonly #select: ExplicitSelect;
  readonly #context: BindContext;
  readonly #scope: Scope;
  /** Bound items and keys, so that an alias or an ordinal resolves to the same object. */
  readonly #bound = new Map<Expression, Expr>();

  constructor(select: ExplicitSelect, scope: Scope, context: BindContext) {
    this.#select = select;
    this.#scope = scope;
    this.#context = context;
    this.windows = new WindowCalls(context, select.namedWindows);
    this.added = context.dialect.addedRows?.();
    this.rowSubqueries = new Subqueries((expr) => expr, select.where);
    this.rows = this.#site('invalid column name', (part) => this.#ofRows(part, this.rows, 'none'));
  }

  /** A plan that depends on it cannot be reused with another where clause. */
  get range(): SelectRange {
    this.#context.reuse.forbid();
    return this.#range;
  }

  set range(range: SelectRange) {
    this.#range = range;
  }

  /** Restates an expression over the input rows in terms of the result rows. */
  lift(expr: Expr): Expr {
    return this.aggregation === undefined ? expr : this.aggregation.lift(expr);
  }

  /** A key of `group by` or `partition by`. */
  key(expression: Expression, reason: string): Expr {
    const bind = (): Expr => bindExpression(expression, { ...this.rows, reason });
    return exactForm(this.#once(expression, bind));
  }

  /** An item of the select list. */
  item(expression: Expression): Expr {
    return this.lift(
      this.#once(expression, () => bindExpression(expression, this.#results('none', true))),
    );
  }

  /** The conditions of `having`, or of `qualify`. */
  conditions(condition: Expression | undefined, clause: 'having' | 'qualify'): Expr[] {
    return bindConjuncts(condition, this.#results('first', clause === 'qualify'), clause).map(
      (one) => this.lift(one),
    );
  }

  /**
   * A key of `order by` or `distinct on`. With time windows, the time column stands for the
   * window's start, unless it is a partition key.
   */
  orderKey(key: Expression): Expr {
    const item = itemOfKey(key, this.#select.items);
    if (item !== undefined) return this.item(item.expression);
    const position = ordinalOf(key);
    if (position !== undefined)
      throw invalidOperation('invalid column name', `the result has no column ${position + 1}`);
    const start = this.aggregation?.window?.start;
    const column = isPinned(key) ? undefined : this.#scope.find(key);
    const isTime = column?.role === 'time' && !this.partitionKeys.includes(column.expr);
    if (start !== undefined && isTime) return start;
    return this.lift(this.#once(key, () => bindExpression(key, this.#results('last', true))));
  }

  order(items: readonly OrderItem[]): SortKey[] {
    return items.flatMap((item) => sortKeysOf(item, this.orderKey(item.expression), this.#context));
  }

  #once(expression: Expression, bind: () => Expr): Expr {
    let expr = this.#bound.get(expression);
    if (expr === undefined) this.#bound.set(expression, (expr = bind()));
    return expr;
  }

  #site(reason: string, special: Site['special'], context = this.#context): Site {
    return { context, scope: this.#scope, reason, special };
  }

  #results(aliases: Aliases, allowsWindows: boolean): Site {
    const special: Site['special'] = (part) => {
      if (part.kind === 'column') return this.#ofName(part, aliases);
      if ('select' in part)
        return this.rowSubqueries.known(part) ?? this.resultSubqueries.bind(part, site);
      if (part.kind !== 'call') return undefined;
      if (part.over === undefined) {
        const lift = allowsWindows ? (expr: Expr) => this.lift(expr) : undefined;
        return this.added?.bind(part, site, lift) ?? this.#ofCall(part, aliases);
      }
      if (!allowsWindows) return undefined;
      return this.windows.bind(
        part,
        part.over,
        this.#results(aliases === 'none' ? 'none' : 'last', false),
        (expr) => this.lift(expr),
      );
    };
    const site = this.#site('invalid column name', special, this.#context.ofResults);
    return site;
  }

  #ofRows(part: Expression, site: Site, aliases: Aliases): Expr | undefined {
    if ('select' in part) return this.rowSubqueries.bind(part, site);
    if (part.kind === 'call') return this.added?.bind(part, site);
    if (part.kind !== 'column' || aliases === 'none' || this.#scope.has(part)) return undefined;
    const aliased = this.#aliased(part);
    return aliased && bindExpression(aliased, this.rows);
  }

  #aliased(reference: ColumnReference): Expression | undefined {
    const name = bareName(reference);
    return name === undefined
      ? undefined
      : this.#select.items.find(({ alias }) => alias === name)?.expression;
  }

  #ofName(reference: ColumnReference, aliases: Aliases): Expr | undefined {
    const isColumn = this.#scope.has(reference) && !this.#isOwnPseudoColumn(reference);
    const column = aliases === 'first' && isColumn ? this.#scope.find(reference) : undefined;
    const isKey = column !== undefined && this.aggregation?.isKey(column.expr) === true;
    const aliased =
      (aliases === 'first' && !isKey) || (aliases === 'last' && !isColumn)
        ? this.#aliased(reference)
        : undefined;
    if (aliased !== undefined) return this.item(aliased);
    if (isColumn) return undefined;
    return this.#pseudoColumn(reference) ?? this.#outerColumn(reference);
  }

  #outerColumn(reference: ColumnReference): Expr | undefined {
    // Require a qualifier. Otherwise, in `delete … where id in (select id from t)`, an `id` that
    // `t` lacks would mean the outer column, and match every row.
    if (reference.table === undefined && this.#scope.members.length > 0) return undefined;
    const column = this.#scope.outer?.find(reference);
    if (column === undefined) return undefined;
    for (const field of fieldsIn([column.expr])) this.outerFields.add(field);
    return column.expr;
  }

  /** Whether the select's window clause or `range` defines the name. It then hides a column of the input. */
  #isOwnPseudoColumn(reference: ColumnReference): boolean {
    const { window, range } = this.#select;
    if (POINT_COLUMNS.has(bareName(reference))) return range !== undefined;
    return window !== undefined && windowPartOf(reference) !== undefined;
  }

  #pseudoColumn(reference: ColumnReference): Expr | undefined {
    const { exprs, dialect } = this.#context;
    const { aggregation } = this;
    const name = bareName(reference);
    const bound = (time: number): Expr =>
      Math.abs(time) === MAX_TIME ? exprs.constant(null, TIMESTAMP) : timeConstant(time, exprs);
    if (name === '_qstart') return bound(this.range.from);
    if (name === '_qend') return bound(this.range.to);
    if (name === '_qduration') {
      const between = exprs.call('-', [bound(this.range.to), bound(this.range.from)]);
      if (!dialect.countsLastTick) return between;
      return exprs.call('integer +', [between, exprs.constant(1, BIGINT)]);
    }
    if (name === '_isfilled' && aggregation !== undefined && this.#select.range !== undefined)
      return aggregation.call({
        definition: findFunction('interp')!,
        input: exprs.boolean(false),
        parameters: [IS_FILLED],
        result: BOOL,
      });
    if (name === '_irowts_origin' && aggregation !== undefined && this.#select.range !== undefined)
      return aggregation.call({
        definition: findFunction('interp')!,
        // Of the time column itself, `interp` returns the point; of a copy, the row's time.
        input: exprs.call('coalesce', [this.#scope.time!.expr, exprs.constant(null, TIMESTAMP)]),
        parameters: [ORIGIN],
        result: TIMESTAMP,
      });
    const part = windowPartOf(reference);
    if (part === undefined) return undefined;
    if (aggregation?.window === undefined)
      throw invalidOperation('invalid column name', `${name} requires a window clause`);
    const { start, end } = aggregation.window;
    return part === 'duration' ? exprs.call('-', [end, start]) : aggregation.window[part];
  }

  #ofCall(call: Call, aliases: Aliases): Expr | undefined {
    if (call.name === 'cols') return this.#ofCols(call, aliases);
    const definition = definitionOf(call);
    if (definition === undefined) return undefined;
    const { aggregation } = this;
    if (definition.family === 'series' && aggregation !== undefined)
      return this.#seriesOfWindows(call, aggregation);
    if (call.args.some(hasAggregate))
      throw invalidOperation('not support column types', 'aggregates cannot be nested');
    if (this.#scope.members.length === 0) return undefined;
    const bound = bindAggregateCall(call, this.#arguments(aliases));
    this.usesTime ||= definition.needsTime === true;
    // `fill` would give an integer result no fractions.
    if (this.#select.fill !== undefined) return this.#addCall(call, bound);
    return withExactInput(bound, (one) => this.#addCall(call, one), this.#context.exprs);
  }

  #addCall(call: Call, bound: BoundCall): Expr {
    if (this.aggregation !== undefined) return this.aggregation.call(bound);
    const { joinWindow } = this;
    if (joinWindow !== undefined)
      return this.windows.addSeries(call, bound, [joinWindow.row], joinWindow.time);
    return this.windows.addSeries(call, bound, this.partitionKeys, this.#scope.time!.expr);
  }

  #ofCols(call: Call, aliases: Aliases): Expr {
    const bound = bindCols(call, this.#arguments(aliases));
    // Its selector has made the select an aggregate.
    return this.aggregation!.call(bound);
  }

  /** The site of an aggregate's arguments. */
  #arguments(aliases: Aliases): Site {
    const site: Site = this.#site('illegal column name', (part) =>
      this.#ofRows(part, site, aliases),
    );
    return site;
  }

  /** `diff(max(x)) … interval(1d)`: a series over the windows of each group. */
  #seriesOfWindows(call: Call, { window, keyFields }: Aggregation): Expr {
    if (window === undefined || !call.args.some(hasAggregate)) {
      if (this.#select.window?.kind === 'interval')
        throw invalidOperation('column projection is not compatible with interval');
      throw invalidOperation(
        MIXED_UP,
        `${call.name} returns a row per input row: aggregate or filter it in an outer query`,
      );
    }
    const bound = bindAggregateCall(call, this.#results('none', false));
    return this.windows.addSeries(
      call,
      { ...bound, input: bound.input && this.lift(bound.input), keepsFrom: undefined },
      keyFields,
      window.start,
    );
  }
}
