import { invalidOperation, isFloatType, SqlType } from '@tdnode/common';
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
import { US_PER_HOUR } from '../../types/interval.ts';
import { BIGINT, DOUBLE, INTERVAL, isNullLiteral, NULL } from '../../scalar/value-types.ts';
import { MAX_TIME } from '../../types/all-time.ts';
import { bucketed } from './buckets.ts';
import { coerced, labelled } from './coercion.ts';
import { knownInterval } from './literals.ts';
import { arithmetic } from './operators.ts';

/** A call of `locf` or `interpolate`. `value` is over the groups, and `field` stands for the result. */
export interface Carried {
  readonly name: string;
  readonly value: Expr;
  readonly field: Field;
}

export function invalidGapFill(why: string): Error {
  return invalidOperation('invalid parameters', `time_bucket_gapfill ${why}`);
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
  readonly #bounds: readonly (Expr | undefined)[];
  readonly #bucketOf: (time: Expr) => Expr;

  constructor(call: Call, site: Site) {
    const { context } = site;
    const [width, time, ...options] = call.args.map((arg) => bindExpression(arg, site));
    if (width === undefined || time === undefined || call.args.length > 5)
      throw invalidGapFill('takes a width, a time, and optionally a zone, a start and a finish');
    const zone = options.splice(0, options.length % 2);
    this.#context = context;
    this.#time = time;
    if (this.#time.type !== SqlType.TIMESTAMP) throw invalidGapFill('takes a timestamp or a date');
    this.#width = coerced(width, INTERVAL, context);
    const micros = knownInterval(this.#width)?.micros ?? 0;
    if (zone.length > 0 && micros % US_PER_HOUR !== 0 && US_PER_HOUR % micros !== 0)
      throw invalidGapFill('with a zone takes a width that divides an hour, or whole hours');
    this.#bounds = options.map((bound) => {
      if (bound.kind !== 'constant') throw invalidGapFill('takes a constant start and finish');
      return isNullLiteral(bound) ? undefined : coerced(bound, this.#time, context);
    });
    this.#bucketOf = (value) => bucketed([this.#width, value, ...zone], context)!;
    this.bucket = this.#bucketOf(this.#time);
  }

  fill(
    aggregate: AggregateNode,
    where: readonly Expr[],
    carried: readonly Carried[],
  ): FilledGroups {
    const { exprs } = this.#context;
    const own = aggregate.keys.find(({ expr }) => expr === this.bucket)?.field;
    if (own === undefined || aggregate.window !== undefined)
      throw invalidGapFill('must be a key of group by, without a window clause');
    const calls: WindowCall[] = [];
    const neighbour = (value: Expr, offset: 1 | -1): Field => {
      const field = newField('neighbour', value);
      const frame = { unit: 'rows', from: offset, to: offset } as const;
      calls.push({
        field,
        name: offset > 0 ? 'lead' : 'lag',
        args: [value],
        parameters: [offset, 0],
        frame,
      });
      return field;
    };
    const buckets = {
      own,
      previous: neighbour(own, -1),
      next: neighbour(own, 1),
      filled: newField('bucket', own),
    };
    const only = (op: string, value: Expr, otherwise = exprs.constant(null, NULL)): Expr =>
      exprs.call('case', [exprs.call(op, [buckets.filled, own]), value, otherwise], value);
    const replaced = new Map<Expr, Expr>([[own, buckets.filled]]);
    for (const { field } of [...aggregate.calls, ...aggregate.companions])
      replaced.set(field, only('=', field));
    for (const { name, value, field } of carried) {
      const inGap = name === 'locf' ? value : this.#between(value, neighbour(value, 1), buckets);
      replaced.set(field, only('=', value, only('>', inGap)));
    }
    const partitionBy = aggregate.keys.map(({ field }) => field).filter((key) => key !== own);
    const groups = filtered(aggregate, [exprs.isNotNull(own)], exprs);
    const ordered: LogicalNode = {
      kind: 'window',
      // Without other keys, the range is filled even if it has no rows.
      input: partitionBy.length > 0 ? groups : joined('left', ONE_ROW, groups, undefined),
      partitionBy,
      orderBy: [{ expr: own, descending: false }],
      calls,
      dropsEmptyRows: false,
      keepsFrom: undefined,
      limit: undefined,
    };
    return {
      node: this.#repeated(ordered, buckets, where),
      lift: exprs.mapper((part) => replaced.get(part)),
    };
  }

  #repeated(
    input: LogicalNode,
    { own, previous, next, filled }: Buckets,
    where: readonly Expr[],
  ): LogicalNode {
    const { exprs } = this.#context;
    const [first, last] = this.#range(where).map(this.#bucketOf) as [Expr, Expr];
    const least = (a: Expr, b: Expr): Expr => exprs.call('pg least', [a, b], own);
    const greatest = (a: Expr, b: Expr): Expr => exprs.call('pg greatest', [a, b], own);
    const sequence: LogicalNode = {
      kind: 'sequence',
      input,
      field: filled,
      start: exprs.call('case', [exprs.call('is null', [previous]), least(first, own), own], own),
      stop: greatest(own, least(last, this.#justBefore(next))),
      step: { next: greatest(first, this.#bucketAfter(filled)) },
    };
    const isKept = exprs.call('or', [
      exprs.call('<=', [filled, last]),
      exprs.call('=', [filled, own]),
    ]);
    return filtered(sequence, [isKept], exprs);
  }

  /** The calendar and changes of clocks make a bucket up to half a width shorter or longer. */
  #bucketAfter(bucket: Expr): Expr {
    const context = this.#context;
    const { exprs } = context;
    const ahead = (widths: number): Expr => {
      const stride = arithmetic('*', this.#width, exprs.constant(widths, DOUBLE), context);
      return this.#bucketOf(coerced(arithmetic('+', bucket, stride, context), this.#time, context));
    };
    const nearer = [0.5, 1].map(ahead).flatMap((one) => [exprs.call('>', [one, bucket]), one]);
    return exprs.call('case', [...nearer, ahead(1.5)], bucket);
  }

  /** The first and the last time to fill. */
  #range(where: readonly Expr[]): Expr[] {
    const { exprs, subqueryValues } = this.#context;
    const { from, to } = splitByTime(where, [this.#time], exprs);
    const [start, finish] = this.#bounds;
    const inferred = (time: number, which: string): Expr => {
      if (Math.abs(time) < MAX_TIME) return labelled(timeConstant(time, exprs), this.#time, exprs);
      // A plan that only describes the result lacks the values of parameters and subqueries.
      if (from > to || subqueryValues === undefined) return exprs.constant(null, this.#time);
      throw invalidGapFill(`has no ${which}: pass one, or bound the time in where`);
    };
    return [
      start ?? inferred(from, 'start'),
      finish ? this.#justBefore(finish) : inferred(to, 'finish'),
    ];
  }

  #justBefore(time: Expr): Expr {
    const { exprs } = this.#context;
    return exprs.call('-', [time, exprs.constant(1, BIGINT)], time);
  }

  /** The value on the line from a group's row to the next. */
  #between(value: Expr, nextValue: Expr, { own, next, filled }: Buckets): Expr {
    const { exprs } = this.#context;
    const share = exprs.call('/', [exprs.call('-', [filled, own]), exprs.call('-', [next, own])]);
    const exact = exprs.call('+', [
      value,
      exprs.call('*', [exprs.call('-', [nextValue, value]), share]),
    ]);
    return exprs.call(
      'cast',
      [isFloatType(value.type) ? exact : exprs.call('round', [exact])],
      value,
    );
  }
}

/** The bucket of a group's row, those of its neighbours, and the one that it is repeated for. */
type Buckets = Readonly<Record<'own' | 'previous' | 'next' | 'filled', Field>>;

const ONE_ROW: LogicalNode = { kind: 'values', fields: [], rows: [[]] };
