/** Evaluates one call of a window operator, over partitions in memory or over a paged one. */
import {
  SqlType,
  isWideType,
  ticksPerSecond,
  type Batch,
  type Claim,
  type Precision,
  type Vector,
} from '@tdnode/common';
import { NO_INPUT, type FunctionCall } from '@tdnode/contracts';
import { ColumnBuilder } from '../../column-builder.ts';
import type { Series } from '../../functions/aggregator.ts';
import { valueOf } from '../../functions/cells.ts';
import { findFunction } from '../../functions/table.ts';
import type { WindowFunctionCall, WindowFunctions } from '../../physical/nodes.ts';
import { framedAggregate } from '../../window/framed-aggregate.ts';
import type { WindowRows } from '../../window/frames.ts';
import { findWindowFunction, type WindowFunction } from '../../window/functions.ts';
import { PagedAggregate } from '../../window/paged-aggregate.ts';
import { pagedNumbers } from '../../window/paged-functions.ts';
import { FrameEdge, type PagedCall, type PagedPartition } from '../../window/paged-partition.ts';
import { timesOf } from '../rows/time-order.ts';
import { PIECE_ROWS } from '../../tuning/thresholds.ts';

export class WindowCall {
  readonly #written: WindowFunctionCall;
  readonly #type: SqlType;
  readonly #precision: Precision;
  /** The column of the last sort key. */
  readonly #key: number | undefined;
  /** Undefined for an aggregate or a series function, which `#call` describes. */
  readonly #own: WindowFunction | undefined;
  readonly #call: FunctionCall;

  constructor(node: WindowFunctions, index: number, precision: Precision) {
    const inputs = node.input.columns;
    this.#written = node.calls[index]!;
    const { name, args, parameters } = this.#written;
    this.#type = node.columns[inputs.length + index]!.type;
    this.#precision = precision;
    this.#key = node.partitioning.order.at(-1)?.column;
    this.#own = findWindowFunction(name);
    const type = inputs[args[0] ?? -1]?.type ?? SqlType.BIGINT;
    this.#call = {
      name,
      input: args[0] ?? NO_INPUT,
      type,
      parameters,
      ticksPerSecond: ticksPerSecond(precision),
      isWhole: true,
      tracksRow: false,
      carries: false,
      hasWideState: isWideType(type),
    };
  }

  /** False for an aggregate that retains its values, if it would copy them for every frame. */
  get canBePaged(): boolean {
    if (this.#own !== undefined || this.#isSeries) return true;
    const { unit, from, to } = this.#written.frame;
    if (from === -Infinity && to === Infinity) return true;
    if (unit === 'range' && this.#key === undefined) return true;
    const definition = findFunction(this.#call.name)!;
    if (
      definition.splits === 'idempotent' ||
      definition.order === 'oldest' ||
      definition.order === 'newest'
    )
      return true;
    return definition.create(this.#call).heldBytes === undefined;
  }

  /** The call's column. Yields its current memory use at each yield point. */
  *evaluate(batch: Batch, rows: WindowRows): Generator<number, Vector> {
    const { parameters, frame } = this.#written;
    const type = this.#type;
    const args = this.#written.args.map((at) => batch.columns[at]!);
    if (this.#own !== undefined) return this.#own.evaluate({ rows, args, parameters, frame, type });
    if (!this.#isSeries) {
      const frames = rows.frames(frame);
      if (rows.count > PIECE_ROWS.value) yield rows.count * 8;
      return yield* framedAggregate(this.#call, args[0], frames, type);
    }
    const { bounds, count } = rows;
    const times = this.#timesOf(batch);
    const builder = new ColumnBuilder(count, type);
    for (let p = 1; p < bounds.length; p++) {
      const series = this.#startSeries();
      for (let row = bounds[p - 1]!; row < bounds[p]!; row++) {
        builder.appendValue(nextOf(series, args[0]!, times, row), 1);
        if ((row + 1) % PIECE_ROWS.value === 0) yield count * 8;
      }
    }
    return builder.finish();
  }

  /** `claim` pays for what the call keeps between pages. */
  paged(partition: PagedPartition, claim: Claim): PagedCall {
    const input = { ...this.#written, partition, type: this.#type };
    if (this.#own !== undefined) return this.#own.paged(input);
    if (this.#isSeries) return this.#pagedSeries();
    if (this.#call.input === NO_INPUT) {
      const from = new FrameEdge(partition, input.frame, 'from');
      const to = new FrameEdge(partition, input.frame, 'to');
      return pagedNumbers((row) => Math.max(0, to.of(row) - from.of(row)));
    }
    const aggregate = new PagedAggregate(this.#call, input, claim);
    return (page) => aggregate.evaluate(page);
  }

  #pagedSeries(): PagedCall {
    const series = this.#startSeries();
    return (page) => {
      const input = page.columns[this.#call.input]!;
      const times = this.#timesOf(page);
      const builder = new ColumnBuilder(page.rows, this.#type);
      for (let row = 0; row < page.rows; row++)
        builder.appendValue(nextOf(series, input, times, row), 1);
      return builder.finish();
    };
  }

  get #isSeries(): boolean {
    return findFunction(this.#call.name)!.family === 'series';
  }

  #startSeries(): Series {
    return findFunction(this.#call.name)!.start!(this.#call);
  }

  #timesOf({ rows, columns }: Batch): Float64Array {
    return timesOf(columns[this.#key!]!, rows, this.#precision);
  }
}

/** Series functions such as `diff` skip NULL. */
function nextOf(
  series: Series,
  input: Vector,
  times: Float64Array,
  row: number,
): number | bigint | null {
  const value = valueOf(input, row);
  return value === null
    ? null
    : series.next(value instanceof Uint8Array ? NaN : value, times[row]!);
}
