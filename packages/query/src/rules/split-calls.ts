import { SqlType, isFloatType } from '@tdnode/common';
import { findFunction } from '../functions/table.ts';
import { newField, type Expr, type Exprs, type Field, type Named } from '../logical/expr.ts';
import type { AggregateCall } from '../logical/nodes.ts';
import { BIGINT, DOUBLE } from '../scalar/value-types.ts';

/** Splits aggregate calls into those below a join, and those above it that combine their results. */
export class CallSplitter {
  readonly below: AggregateCall[] = [];
  readonly above: AggregateCall[] = [];
  /** Whether the first call below selects a row by time, which the call above then needs. */
  selectsRow = false;
  readonly #isMovable: (expr: Expr) => boolean;
  readonly #time: Expr | undefined;
  readonly #exprs: Exprs;

  /** `isMovable`: an input can be computed below. `time`: the time axis, if it is known there. */
  constructor(isMovable: (expr: Expr) => boolean, time: Expr | undefined, exprs: Exprs) {
    this.#isMovable = isMovable;
    this.#time = time;
    this.#exprs = exprs;
  }

  /** The call's result over the calls above; undefined if it cannot be split. */
  split({ field, name, input }: AggregateCall): Named | undefined {
    const expr = input === undefined ? this.#count(input) : this.#resultOf(name, input);
    return expr && { field, expr };
  }

  #resultOf(name: string, input: Expr): Expr | undefined {
    const exprs = this.#exprs;
    const isMovable = this.#isMovable(input);
    const { splits } = findFunction(name)!;
    if (splits === 'distinct' || (splits === 'idempotent' && !isMovable))
      return added(this.above, name, input);
    if (!isMovable) return undefined;
    if (splits === 'count') return this.#count(input);
    if (splits === 'edge') return this.#edge(name, input);
    // Such a sum could overflow in a group that the join would have dropped.
    const isWide = input.type === SqlType.BIGINT || input.type === SqlType.UBIGINT;
    if (splits === 'mean') {
      const sum = isWide
        ? this.#twice('sum', exprs.call('cast', [input], DOUBLE))
        : this.#sum(input);
      const mean = exprs.call('/', [sum, this.#count(input)], DOUBLE);
      // Division gives NULL for an infinite sum, but the mean is then that same infinity.
      return isFloatType(input.type) ? exprs.call('coalesce', [mean, sum]) : mean;
    }
    if (splits === 'sum' && !isWide) return this.#sum(input);
    return splits === 'idempotent' ? this.#twice(name, input) : undefined;
  }

  /**
   * The sum of the groups' sums. A group with opposite infinities has values but a NULL sum, and
   * the total must then be NULL too.
   */
  #sum(input: Expr): Expr {
    const exprs = this.#exprs;
    const total = this.#twice('sum', input);
    if (!isFloatType(input.type)) return total;
    const count = added(this.below, 'count', input);
    const groupsWithValues = added(
      this.above,
      'count',
      exprs.call('nullif', [count, exprs.constant(0, BIGINT)]),
    );
    const groupsWithSum = added(this.above, 'count', added(this.below, 'sum', input));
    const isDefined = exprs.call('=', [groupsWithSum, groupsWithValues]);
    return exprs.call('if', [isDefined, total, exprs.constant(null, DOUBLE)], DOUBLE);
  }

  #twice(name: string, input: Expr): Field {
    return added(this.above, name, added(this.below, name, input));
  }

  #count(input: Expr | undefined): Expr {
    const exprs = this.#exprs;
    const zero = exprs.constant(0, BIGINT);
    const count = added(this.below, 'count', input);
    // A row that an outer join adds counts once. A count of 0 must remain "no result".
    const addend =
      input === undefined
        ? exprs.call('coalesce', [count, exprs.constant(1, BIGINT)])
        : exprs.call('nullif', [count, zero]);
    return exprs.call('coalesce', [added(this.above, 'sum', addend), zero]);
  }

  /** A group has one time, so all such calls must select the same row. */
  #edge(name: string, input: Expr): Expr | undefined {
    if (this.#time === undefined) return undefined;
    const { order, seesNull } = findFunction(name)!;
    if (input === this.#time && !seesNull)
      return added(this.above, order === 'oldest' ? 'min' : 'max', added(this.below, name, input));
    if (this.selectsRow)
      return seesNull && this.below[0]!.name === name ? this.#twice(name, input) : undefined;
    this.selectsRow = true;
    const result = this.#twice(name, input);
    this.below.unshift(this.below.pop()!);
    return result;
  }
}

/** The field of a call, which is appended unless the list has it. */
function added(calls: AggregateCall[], name: string, input: Expr | undefined): Field {
  const known = calls.find((call) => call.name === name && call.input === input);
  if (known !== undefined) return known.field;
  const { type, bytes } = input ?? BIGINT;
  const text = input === undefined ? '*' : input.kind === 'field' ? input.name : '…';
  const field = newField(`${name}(${text})`, findFunction(name)!.result(type, bytes));
  calls.push({ field, name, input, parameters: [], carries: false });
  return field;
}
