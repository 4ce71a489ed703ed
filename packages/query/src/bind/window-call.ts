/**
 * Binds window functions: calls with `over`, and series functions such as `diff`, which run over
 * each partition in time order.
 */
import { invalidOperation, SqlType } from '@tdnode/common';
import {
  build,
  type Call,
  type Expression,
  type FrameBound,
  type NamedWindow,
  type Over,
} from '@tdnode/sql';
import { findFunction } from '../functions/table.ts';
import { isOnNumberLine } from '../functions/types.ts';
import { newField } from '../logical/expr.ts';
import type { Expr, Field } from '../logical/expr.ts';
import type { LogicalNode, SortKey, WindowCall, WindowNode } from '../logical/nodes.ts';
import { withSeriesInGroups } from '../logical/series.ts';
import type { Frame, PlanEnvironment } from '../types/metadata.ts';
import { changesClocks } from '../scalar/postgres/zones.ts';
import { findScalar } from '../scalar/table.ts';
import { typeOf } from '../scalar/value-types.ts';
import { findWindowFunction } from '../window/functions.ts';
import { bindAggregateCall } from './aggregate-call.ts';
import { asNumberLiteral, foldNumber } from './constant.ts';
import { unified } from './conversions.ts';
import type { BindContext, BoundCall, Site } from './context.ts';
import { exactForm, isShownAsDouble, shownAsDouble } from './exact-integers.ts';
import { bindExpression, ticksOfDuration } from './expression.ts';
import { sortKeysOf } from './sort-keys.ts';
import { explainUnknownFunction } from './unknown-function.ts';
import { bareInvalid } from './refuse.ts';
import { comparedForm } from './equal-intervals.ts';

/** The partitions and their order. */
interface Layout {
  readonly partitionBy: readonly Expr[];
  readonly orderBy: readonly SortKey[];
  readonly dropsEmptyRows: boolean;
}

const UP_TO_PEERS: Frame = { unit: 'range', from: -Infinity, to: 0 };

/** Collects the window functions of one select, and builds a node for each layout. */
export class WindowCalls {
  readonly #context: BindContext;
  readonly #named: readonly NamedWindow[];
  readonly #fields = new Map<Call, Expr>();
  readonly #nodes = new Map<string, Layout & { readonly calls: WindowCall[] }>();
  /** The least `keepsFrom` of the series functions without `over`. */
  #keepsFrom: number | undefined;

  constructor(context: BindContext, named: readonly NamedWindow[] = []) {
    this.#context = context;
    this.#named = named;
  }

  get isEmpty(): boolean {
    return this.#nodes.size === 0;
  }

  /**
   * Binds a call with `over`. `site` is that of its arguments and keys, and `lift` restates them
   * over the current stage's rows.
   */
  bind(call: Call, over: Over, site: Site, lift: (expr: Expr) => Expr): Expr {
    const known = this.#fields.get(call);
    if (known !== undefined) return known;
    const { partitionBy, orderBy, frame } = this.#resolved(over, 0);
    const layout = {
      partitionBy: partitionBy.map((key) =>
        comparedForm(lift(bindExpression(key, site)), site.context),
      ),
      orderBy: orderBy.flatMap((item) =>
        sortKeysOf(item, lift(bindExpression(item.expression, site)), site.context),
      ),
      dropsEmptyRows: false,
    };
    const key = orderBy.length === 1 ? layout.orderBy.at(-1)!.expr : undefined;
    const bound = bindFunction(call, layout.orderBy.at(-1)?.expr, site);
    const framed = {
      ...bound,
      args: bound.args.map(lift),
      frame: frame === undefined ? UP_TO_PEERS : bindFrame(frame, key, site),
    };
    return this.#addExactly(call, layout, framed);
  }

  /** A function such as `lag` returns one of its values, and so keeps their exact form. */
  #addExactly(written: Call, layout: Layout, call: WindowCall): Expr {
    const [value, ...others] = call.args;
    const isExact = value !== undefined && others.length === 0 && isShownAsDouble(value);
    if (!isExact || findWindowFunction(call.name) === undefined)
      return this.#add(written, layout, call);
    const exact = exactForm(value);
    const field = newField(call.field.name, typeOf(exact));
    this.#add(written, layout, { ...call, field, args: [exact] });
    const shown = shownAsDouble(field, this.#context.exprs);
    this.#fields.set(written, shown);
    return shown;
  }

  /** Adds a call of a series function without `over`. */
  addSeries(call: Call, bound: BoundCall, partitionBy: readonly Expr[], time: Expr): Expr {
    const layout = {
      partitionBy,
      orderBy: [{ expr: time, descending: false }],
      dropsEmptyRows: true,
    };
    if (bound.keepsFrom !== undefined)
      this.#keepsFrom = Math.min(bound.keepsFrom, this.#keepsFrom ?? Infinity);
    return this.#fields.get(call) ?? this.#add(call, layout, callOf(bound));
  }

  /**
   * Lifts all arguments and keys, and returns a function that stacks the window nodes on an input.
   * `outerKeys` precede each layout's partition keys.
   */
  finish(
    lift: (expr: Expr) => Expr,
    outerKeys: readonly Expr[],
  ): (below: LogicalNode) => LogicalNode {
    // Rows are dropped last, so that the other functions see them all.
    const layouts = [...this.#nodes.values()].toSorted(
      (a, b) => Number(a.dropsEmptyRows) - Number(b.dropsEmptyRows),
    );
    const parts = layouts.map(({ partitionBy, orderBy, calls, dropsEmptyRows }) => ({
      partitionBy: [...new Set([...outerKeys, ...partitionBy.map(lift)])],
      orderBy: orderBy.map(({ expr, descending }) => ({ expr: lift(expr), descending })),
      calls: calls.map((call) => ({ ...call, args: call.args.map(lift) })),
      dropsEmptyRows,
      keepsFrom: dropsEmptyRows ? this.#keepsFrom : undefined,
    }));
    return (below) =>
      parts.reduce<LogicalNode>(
        (input, part) => this.#bySeries({ kind: 'window', input, limit: undefined, ...part }),
        below,
      );
  }

  /** Partitions the series functions without `over` by series too, so that none mixes devices. */
  #bySeries(node: WindowNode): WindowNode {
    const { dialect, exprs } = this.#context;
    if (!node.dropsEmptyRows || dialect.mergesTables) return node;
    const values = node.calls.flatMap(({ args }) => args);
    const found = withSeriesInGroups(node.input, node.partitionBy, values, exprs);
    if (found === undefined) return node;
    return { ...node, input: found.node, partitionBy: [...node.partitionBy, ...found.series] };
  }

  #add(written: Call, layout: Layout, call: WindowCall): Field {
    const { partitionBy, orderBy, dropsEmptyRows } = layout;
    const key = [
      partitionBy.map(({ id }) => id),
      orderBy.map(({ expr, descending }) => (descending ? -expr.id : expr.id)),
      dropsEmptyRows,
    ].join(';');
    const node = this.#nodes.getOrInsertComputed(key, () => ({ calls: [], ...layout }));
    node.calls.push(call);
    this.#fields.set(written, call.field);
    return call.field;
  }

  #resolved(over: Over, depth: number): Over {
    if (over.base === undefined) return over;
    const named = this.#named.find(({ name }) => name === over.base);
    if (named === undefined || depth > this.#named.length)
      throw invalidOperation(
        'invalid expression',
        `the window clause does not define ${over.base}`,
      );
    const base = this.#resolved(named.over, depth + 1);
    if (over.partitionBy.length > 0 || (over.orderBy.length > 0 && base.orderBy.length > 0))
      throw invalidOperation(
        'invalid expression',
        `the partitions and the order of window ${over.base} cannot be replaced`,
      );
    return {
      ...base,
      orderBy: [...base.orderBy, ...over.orderBy],
      frame: over.frame ?? base.frame,
    };
  }
}

function callOf({ definition: { name }, input, parameters, result }: BoundCall): WindowCall {
  const field = newField(`${name}(${input?.kind === 'field' ? input.name : '…'})`, result);
  return { field, name, args: input === undefined ? [] : [input], parameters, frame: UP_TO_PEERS };
}

function bindFunction(call: Call, lastKey: Expr | undefined, site: Site): WindowCall {
  const { name } = call;
  const own = findWindowFunction(name);
  if (own !== undefined) {
    const args = bindOwnArguments(call, site);
    const bound =
      (call.distinct ?? call.filter ?? call.within) === undefined
        ? own.bind(args, call.ignoresNulls === true)
        : undefined;
    if (bound === undefined) throw invalidOperation('invalid parameters', `usage: ${own.usage}`);
    const { result, parameters } = bound;
    return {
      field: newField(`${name}()`, result),
      name,
      args: bound.args.map((at) => args[at]!),
      parameters,
      frame: UP_TO_PEERS,
    };
  }
  if (findFunction(name) === undefined)
    throw bareInvalid(
      findScalar(name) === undefined
        ? explainUnknownFunction(name)
        : `${name} is not a window function`,
    );
  const bound = bindAggregateCall(withTimeAsValue(call), site);
  const { family, onSupertables, consecutive } = bound.definition;
  if (family === 'series' && lastKey?.type !== SqlType.TIMESTAMP)
    throw invalidOperation(
      'invalid parameters',
      `${name} needs a window that is ordered by a time`,
    );
  const isFramed =
    (family === 'aggregate' || family === 'last_row') &&
    onSupertables === 'yes' &&
    consecutive === undefined;
  if (family !== 'series' && !isFramed)
    throw invalidOperation('invalid parameters', `${name} cannot be used as a window function`);
  return callOf(bound);
}

/**
 * Restates `first_time(x)` as `first` of the time of the rows in which `x` is not NULL, and
 * `last_time` likewise. Within a frame, an aggregate gets positions in place of times, so the time
 * must be its value.
 */
function withTimeAsValue(call: Call): Call {
  const selector = findFunction(call.name)?.timeOf;
  if (selector === undefined) return call;
  const args = call.args.map((value) =>
    build.cases([{ when: build.isNull(value), result: build.NULL }], build.column('_rowts')),
  );
  return { ...call, name: selector, args };
}

/** The arguments of a function such as `lag`: a value, a count, and a default for the value. */
function bindOwnArguments({ name, args }: Call, site: Site): readonly Expr[] {
  const { context } = site;
  const countAt = name === 'ntile' ? 0 : 1;
  const bound = args.map((argument, i) =>
    bindExpression(
      i === countAt ? asNumberLiteral(argument, context.environment, 'int4') : argument,
      site,
    ),
  );
  if (bound.length !== 3) return bound;
  const [value, fallback] = unified([bound[0]!, bound[2]!], context);
  return [value!, bound[1]!, fallback!];
}

/** A frame has a fixed length in ticks, which not every range of PostgreSQL has. */
function checkTypedRange(offset: Expression, key: Expr, { timeZone }: PlanEnvironment): void {
  if (key.logical === 'time' || (key.logical === 'date' && offset.kind !== 'duration'))
    throw invalidOperation(
      'invalid parameters',
      `this range is not supported over the type ${key.logical}`,
    );
  const hasDays = offset.kind === 'duration' && (offset.unit === 'd' || offset.unit === 'w');
  if (hasDays && key.logical === undefined && changesClocks(timeZone))
    throw invalidOperation(
      'invalid parameters',
      `days differ in length in ${timeZone.name}: give the range in hours, or order by ts::timestamp`,
    );
}

/** `key`: the only sort key, if there is just one. */
function bindFrame(
  { unit, from, to }: NonNullable<Over['frame']>,
  key: Expr | undefined,
  { context }: Site,
): Frame {
  const offsetOf = ({ side, offset }: FrameBound): number => {
    if (side === 'current') return 0;
    const sign = side === 'preceding' ? -1 : 1;
    if (offset === undefined) return sign * Infinity;
    const size =
      offset.kind === 'duration'
        ? ticksOfDuration(offset, context)
        : Number(foldNumber(offset)?.value);
    if (unit === 'rows' && (offset.kind === 'duration' || !Number.isInteger(size)))
      throw invalidOperation(
        'invalid parameters',
        'a frame of rows takes whole numbers; use range for a duration',
      );
    if (unit === 'range' && (key === undefined || !isOnNumberLine(key.type)))
      throw invalidOperation(
        'invalid parameters',
        'a range with an offset needs one sort key, a number or a time',
      );
    if (unit === 'range' && context.dialect.typing !== undefined)
      checkTypedRange(offset, key!, context.environment);
    return sign * size + 0;
  };
  const frame = { unit, from: offsetOf(from), to: offsetOf(to) };
  if (frame.from === Infinity || frame.to === -Infinity)
    throw invalidOperation(
      'invalid parameters',
      'a frame cannot start at unbounded following, or end at unbounded preceding',
    );
  return frame;
}
