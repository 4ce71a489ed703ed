import { invalidOperation, SqlType } from '@tdnode/common';
import type { Call } from '@tdnode/sql';
import type { BindContext, FilledGroups, Site } from '../../bind/context.ts';
import { bindExpression } from '../../bind/expression.ts';
import { newField, type Expr, type Field } from '../../logical/expr.ts';
import {
  filtered,
  joined,
  type AggregateNode,
  type LogicalNode,
  type WindowCall,
} from '../../logical/nodes.ts';
import { timeConstant } from '../../logical/ranges.ts';
import { splitByTime } from '../../logical/time-range.ts';
import { BIGINT, INT, INTERVAL, isNullLiteral } from '../../scalar/value-types.ts';
import { MAX_TIME } from '../../types/all-time.ts';
import { bucketed, isOffset, isZone } from './buckets.ts';
import { carriedValue, type Carried, type FilledRow } from './carried-values.ts';
import { coerced, labelled } from './coercion.ts';
import { integerBucket, integerRange } from './integer-buckets.ts';
import { callArguments, optionOf, type CallArguments } from './named-options.ts';
import { arithmetic } from './operators.ts';
import { argumentAs } from './time-arguments.ts';
import { isWhole, TEXT } from './type-rules.ts';

export function invalidGapFill(why: string): Error {
  return invalidOperation('invalid parameters', `time_bucket_gapfill ${why}`);
}

/** The first and the last bucket to fill. */
interface BucketRange {
  readonly first: Expr;
  readonly last: Expr;
}

/**
 * TimescaleDB's `time_bucket_gapfill(width, time [, zone] [, start, finish])`. The rows are grouped
 * by `time_bucket`. Each group's row is then repeated for the buckets up to the next one, and the
 * first row also for those before it.
 */
export class GapFill {
  /** Over the input rows. */
  readonly bucket: Expr;
  readonly #context: BindContext;
  readonly #time: Expr;
  readonly #width: Expr;
  readonly #zone: readonly Expr[];
  readonly #bounds: readonly (Expr | undefined)[];
  /** Integers are filled as BIGINT, because the bucket after the last may not fit their type. */
  readonly #isOfIntegers: boolean;

  constructor(call: Call, site: Site) {
    const { context } = site;
    const args = callArguments(
      call,
      call.args.map((arg) => bindExpression(arg, site)),
    );
    const [width, time] = args.positional;
    if (width === undefined || time === undefined || call.args.length > 5)
      throw invalidGapFill('takes a width, a time, and optionally a zone, a start and a finish');
    this.#context = context;
    this.#time = time;
    this.#isOfIntegers = isWhole(time);
    if (time.type !== SqlType.TIMESTAMP && !this.#isOfIntegers)
      throw invalidGapFill('takes a timestamp, a date or an integer');
    const { zone, start, finish } = optionsOf(args, this.#isOfIntegers, context);
    if (zone !== undefined && this.#isOfIntegers) throw invalidGapFill('of integers takes no zone');
    this.#zone = zone === undefined ? [] : [zone];
    this.#bounds = [start, finish].map((bound) => {
      if (bound === undefined || isNullLiteral(bound)) return undefined;
      if (bound.kind !== 'constant') throw invalidGapFill('takes a constant start and finish');
      return coerced(bound, this.#isOfIntegers ? BIGINT : time, context);
    });
    if (this.#isOfIntegers) {
      this.bucket = integerBucket([width, time], context);
      this.#width = coerced(width, BIGINT, context);
    } else {
      this.#width = coerced(width, INTERVAL, context);
      this.bucket = this.#bucketOf(time);
    }
  }

  /** The keys other than the bucket, which are the same in a group's missing buckets. */
  keysBeside({ keys }: AggregateNode): Field[] {
    return keys.filter(({ expr }) => expr !== this.bucket).map(({ field }) => field);
  }

  fill(
    aggregate: AggregateNode,
    where: readonly Expr[],
    carried: readonly Carried[],
  ): FilledGroups {
    const context = this.#context;
    const { exprs } = context;
    const key = aggregate.keys.find(({ expr }) => expr === this.bucket)?.field;
    if (key === undefined || aggregate.window !== undefined)
      throw invalidGapFill('must be a key of group by, without a window clause');
    const own = this.#isOfIntegers ? coerced(key, BIGINT, context) : key;
    const calls: WindowCall[] = [];
    const neighbour = (value: Expr, offset: 1 | -1, ignoresNulls = false): Field => {
      const field = newField('neighbour', value);
      const frame = { unit: 'rows', from: offset, to: offset } as const;
      calls.push({
        field,
        name: offset > 0 ? 'lead' : 'lag',
        args: [value],
        parameters: [offset, Number(ignoresNulls)],
        frame,
      });
      return field;
    };
    const range = this.#range(where);
    const buckets = {
      own,
      previous: neighbour(own, -1),
      next: neighbour(own, 1),
      step: newField('bucket', own),
    };
    const filled = exprs.when(exprs.call('>', [buckets.step, range.last]), own, buckets.step);
    const row: FilledRow = {
      filled,
      own,
      next: buckets.next,
      first: range.first,
      inNextRow: (value) => neighbour(value, 1),
      lastKnown: (value) => neighbour(value, -1, true),
    };
    const isOwn = exprs.call('=', [filled, own]);
    const replaced = new Map<Expr, Expr>([[key, coerced(filled, key, context)]]);
    for (const { field } of [...aggregate.calls, ...aggregate.companions])
      replaced.set(field, exprs.when(isOwn, field));
    for (const call of carried) replaced.set(call.field, carriedValue(call, row, exprs));
    const partitionBy = this.keysBeside(aggregate);
    const groups = filtered(aggregate, [exprs.isNotNull(key)], exprs);
    const ordered: LogicalNode = {
      kind: 'window',
      // Without other keys, the range is filled even if it has no rows.
      input: partitionBy.length > 0 ? groups : joined('left', ONE_ROW, groups, undefined),
      partitionBy,
      orderBy: [{ expr: key, descending: false }],
      calls,
      dropsEmptyRows: false,
      keepsFrom: undefined,
      limit: undefined,
    };
    const isKept = exprs.call('or', [exprs.call('<=', [filled, range.last]), isOwn]);
    return {
      node: filtered(this.#repeated(ordered, buckets, range), [isKept], exprs),
      lift: exprs.mapper((part) => replaced.get(part)),
    };
  }

  /**
   * Repeats each row for its own bucket and for the missing buckets that it stands for. A bucket
   * after the range is replaced by the first such bucket, so that the sequence does not step all
   * the way there.
   */
  #repeated(
    input: LogicalNode,
    { own, previous, next, step }: Buckets,
    { first, last }: BucketRange,
  ): LogicalNode {
    const { exprs } = this.#context;
    const least = (a: Expr, b: Expr): Expr => exprs.call('pg least', [a, b], own);
    const greatest = (a: Expr, b: Expr): Expr => exprs.call('pg greatest', [a, b], own);
    const ownStep = least(own, this.#bucketAfter(last));
    return {
      kind: 'sequence',
      input,
      field: step,
      start: exprs.when(exprs.call('is null', [previous]), least(first, ownStep), ownStep),
      stop: greatest(ownStep, least(last, this.#justBefore(next))),
      step: { next: greatest(first, this.#bucketAfter(step)) },
    };
  }

  #bucketOf(value: Expr): Expr {
    if (this.#isOfIntegers) return integerBucket([this.#width, value], this.#context);
    return bucketed([this.#width, value, ...this.#zone], this.#context)!;
  }

  /**
   * The start of the next bucket. Adding the width is not enough: the calendar and clock changes
   * can make a bucket shorter than its width, or up to twice as long.
   */
  #bucketAfter(bucket: Expr): Expr {
    const context = this.#context;
    const { exprs } = context;
    if (this.#isOfIntegers) return arithmetic('+', bucket, this.#width, context);
    const ahead = (widths: number): Expr => {
      const stride = arithmetic('*', this.#width, exprs.constant(widths, INT), context);
      return this.#bucketOf(coerced(arithmetic('+', bucket, stride, context), this.#time, context));
    };
    const ifLater = (one: Expr, otherwise: Expr): Expr =>
      exprs.when(exprs.call('>', [one, bucket]), one, otherwise);
    const later = ifLater(ahead(1), ahead(2));
    // That step may have skipped a short bucket, so check the bucket just before it.
    return ifLater(this.#bucketOf(this.#justBefore(later)), later);
  }

  #range(where: readonly Expr[]): BucketRange {
    const { exprs, subqueryValues } = this.#context;
    const { from, to } = this.#boundsIn(where);
    const [start, finish] = this.#bounds;
    const required = (bound: Expr | undefined, which: string): Expr => {
      if (bound !== undefined) return bound;
      // A plan that only describes the result lacks the values of parameters and subqueries.
      if (subqueryValues === undefined) return exprs.constant(null, this.#time);
      throw invalidGapFill(`has no ${which}: pass one, or bound the time in where`);
    };
    return {
      first: this.#bucketOf(start ?? required(from, 'start')),
      last: this.#bucketOf(finish ? this.#justBefore(finish) : required(to, 'finish')),
    };
  }

  /** The first and the last time that the conditions allow; NULL if they allow none. */
  #boundsIn(where: readonly Expr[]): Readonly<Record<'from' | 'to', Expr | undefined>> {
    const { exprs } = this.#context;
    if (this.#isOfIntegers) return integerRange(where, this.#time, this.#context);
    const { from, to } = splitByTime(where, [this.#time], exprs);
    const constant = (time: number): Expr | undefined => {
      if (Math.abs(time) < MAX_TIME) return labelled(timeConstant(time, exprs), this.#time, exprs);
      return from > to ? exprs.constant(null, this.#time) : undefined;
    };
    return { from: constant(from), to: constant(to) };
  }

  #justBefore(time: Expr): Expr {
    const { exprs } = this.#context;
    const one = exprs.constant(1, BIGINT);
    if (this.#isOfIntegers) return arithmetic('-', time, one, this.#context);
    return exprs.call('-', [time, one], time);
  }
}

/** The arguments after the time. */
function optionsOf(
  args: CallArguments,
  isOfIntegers: boolean,
  context: BindContext,
): Readonly<Record<'zone' | 'start' | 'finish', Expr | undefined>> {
  const options = args.positional.slice(2);
  const positionalZone =
    !isOfIntegers && startsWithZone(options, args) ? options.shift() : undefined;
  const [start, finish, surplus] = options;
  if (surplus !== undefined) throw invalidGapFill('of integers takes no zone');
  const zone = optionOf(args, 'timezone', positionalZone);
  return {
    zone: zone === undefined || zone === positionalZone ? zone : argumentAs(zone, TEXT, context),
    start: optionOf(args, 'start', start),
    finish: optionOf(args, 'finish', finish),
  };
}

function startsWithZone(options: readonly Expr[], { named }: CallArguments): boolean {
  const [first] = options;
  if (first === undefined) return false;
  // Two options are the start and the finish, unless a name gives the finish.
  if (options.length === 2) return named.has('finish');
  return options.length === 3 || isZone(first) || isOffset(first);
}

/** The bucket of a group's row, those of its neighbours, and the one that it is repeated for. */
interface Buckets {
  readonly own: Expr;
  readonly previous: Field;
  readonly next: Field;
  readonly step: Field;
}

const ONE_ROW: LogicalNode = { kind: 'values', fields: [], rows: [[]] };
