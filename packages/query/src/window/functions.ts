/** The window functions that are not aggregates: ranks, and values of other rows. */
import { isFloatType } from '@tdnode/common';
import type { SqlType, TagValue, Vector } from '@tdnode/common';
import { isNull } from '../functions/cells.ts';
import { isNumeric } from '../functions/types.ts';
import { ColumnBuilder } from '../column-builder.ts';
import { NO_ROW, takeRows } from '../operators/vectors.ts';
import type { ValueType } from '../scalar/scalar-function.ts';
import { BIGINT, commonType, DOUBLE } from '../scalar/value-types.ts';
import { asNumbers } from '../functions/ranges.ts';
import type { WindowRows } from './frames.ts';
import { pagedFramed, pagedNumbers, pagedShifted, type PagedInput } from './paged-functions.ts';
import { FrameEdge, type PagedCall } from './paged-partition.ts';
import type { Frame } from '../types/metadata.ts';

type Argument = ValueType & { readonly value?: TagValue };

/** One call over the current partitions. */
export interface WindowInput {
  readonly rows: WindowRows;
  readonly args: readonly Vector[];
  readonly parameters: readonly number[];
  readonly frame: Frame;
  readonly type: SqlType;
}

export interface WindowFunction {
  readonly usage: string;
  /**
   * The result's type, the positions of the arguments that are evaluated per row, and the constant
   * ones. Undefined: wrong arguments.
   */
  readonly bind: (
    args: readonly Argument[],
    ignoresNulls: boolean,
  ) =>
    | {
        readonly result: ValueType;
        readonly args: readonly number[];
        readonly parameters: readonly number[];
      }
    | undefined;
  /** The rows that a result depends on. Undefined: any of its partition. */
  readonly reach?: (frame: Frame, parameters: readonly number[]) => Frame | undefined;
  /** A value for every row. */
  readonly evaluate: (input: WindowInput) => Vector;
  /** The same values, for a partition that does not fit in memory. */
  readonly paged: (input: PagedInput) => PagedCall;
}

/** A constant integer of at least `least`. */
function countOf(argument: Argument | undefined, least: number): number | undefined {
  const value = argument !== undefined && isNumeric(argument.type) ? argument.value : undefined;
  return typeof value === 'number' && Number.isInteger(value) && value >= least ? value : undefined;
}

const PEERS: Frame = { unit: 'range', from: 0, to: 0 };

/**
 * A function of a row's position among the `count` rows of its partition, called in their order.
 * `edge` is the position of one edge of its peers, and `previous` the last result.
 */
type Rank = (row: number, count: number, edge: number, previous: number) => number;

/** Both forms of a rank. `side` is the edge of the peers that it needs, if any. */
function byPosition(
  rankOf: (parameters: readonly number[]) => Rank,
  side?: 'from' | 'to',
): Pick<WindowFunction, 'evaluate' | 'paged'> {
  return {
    evaluate({ rows, parameters }) {
      const rank = rankOf(parameters);
      const edges = side && rows.frames(PEERS)[side];
      const data = new Float64Array(rows.count);
      for (let p = 1; p < rows.bounds.length; p++) {
        const first = rows.bounds[p - 1]!;
        const end = rows.bounds[p]!;
        for (let row = first, previous = 0; row < end; row++)
          data[row] = previous = rank(
            row - first,
            end - first,
            (edges?.[row] ?? row) - first,
            previous,
          );
      }
      return { kind: 'f64', data, nullCount: 0 };
    },
    paged({ partition, parameters }) {
      const rank = rankOf(parameters);
      const edge = side && new FrameEdge(partition, PEERS, side);
      let previous = 0;
      return pagedNumbers(
        (row) => (previous = rank(row, partition.count, edge?.of(row) ?? row, previous)),
      );
    },
  };
}

function ranking(
  name: string,
  result: ValueType,
  rank: Rank,
  side?: 'from' | 'to',
): [string, WindowFunction] {
  return [
    name,
    {
      usage: `${name}() over (order by …)`,
      bind: (args) => (args.length === 0 ? { result, args: [], parameters: [] } : undefined),
      ...byPosition(() => rank, side),
    },
  ];
}

const rankings = [
  ranking('row_number', BIGINT, (row) => row + 1),
  ranking('rank', BIGINT, (_row, _count, from) => from + 1, 'from'),
  ranking(
    'dense_rank',
    BIGINT,
    (row, _, from, previous) => previous + Number(from === row),
    'from',
  ),
  ranking('percent_rank', DOUBLE, (_, count, from) => from / Math.max(1, count - 1), 'from'),
  ranking('cume_dist', DOUBLE, (_, count, to) => to / count, 'to'),
];

/** The first buckets are one row larger than the others. */
const ntile: WindowFunction = {
  usage: 'ntile(buckets) over (order by …), with a constant number of buckets',
  bind(args) {
    const buckets = args.length === 1 ? countOf(args[0], 1) : undefined;
    return buckets === undefined ? undefined : { result: BIGINT, args: [], parameters: [buckets] };
  },
  ...byPosition(([buckets = 1]) => (row, count) => {
    const size = Math.floor(count / buckets);
    const large = count % buckets;
    const inLarge = large * (size + 1);
    return 1 + Math.floor(row < inLarge ? row / (size + 1) : large + (row - inLarge) / size);
  }),
};

/** The rows whose value is not NULL, for `ignore nulls`. */
class ValueRows {
  readonly #rows: Int32Array;
  /** For each row, and for the end, the number of non-NULL rows before it. */
  readonly #before: Int32Array;

  constructor(vector: Vector, count: number) {
    const rows = new Int32Array(count);
    this.#before = new Int32Array(count + 1);
    let found = 0;
    for (let row = 0; row < count; row++) {
      if (!isNull(vector, row)) rows[found++] = row;
      this.#before[row + 1] = found;
    }
    this.#rows = rows.subarray(0, found);
  }

  /** The `n`th such row from `edge` on, or before it if `n` is negative. */
  nth(edge: number, n: number): number {
    const at = (this.#before[edge] ?? NaN) + (n > 0 ? n - 1 : n);
    return at >= 0 && at < this.#rows.length ? this.#rows[at]! : NO_ROW;
  }
}

function shifted(name: string, sign: 1 | -1): [string, WindowFunction] {
  const bind: WindowFunction['bind'] = ([value, distance, fallback, surplus], ignoresNulls) => {
    const offset = distance === undefined ? 1 : countOf(distance, -Infinity);
    const result = value && commonType(fallback === undefined ? [value] : [value, fallback]);
    if (result === undefined || offset === undefined || surplus !== undefined) return undefined;
    return {
      result,
      args: fallback === undefined ? [0] : [0, 2],
      parameters: [sign * offset, Number(ignoresNulls)],
    };
  };
  return [
    name,
    {
      usage: `${name}(x [, constant offset [, default]]) over (order by …)`,
      bind,
      reach: (_, [offset = 0, ignoresNulls]) =>
        ignoresNulls === 1 ? undefined : { unit: 'rows', from: offset, to: offset },
      evaluate: evaluateShifted,
      paged: pagedShifted,
    },
  ];
}

function evaluateShifted({
  rows: { bounds, count },
  args,
  parameters: [offset = 0, ignoresNulls],
  type,
}: WindowInput): Vector {
  // The inputs of a DOUBLE result may mix 64-bit integers and fractions.
  const [value, fallback] = args.map((vector): Vector =>
    isFloatType(type) ? { kind: 'f64', data: asNumbers(vector, 0, count), nullCount: -1 } : vector,
  );
  if (fallback === undefined && ignoresNulls !== 1 && value!.kind === 'f64')
    return { kind: 'f64', data: shiftedNumbers(value!.data, bounds, offset), nullCount: -1 };
  const selection = new Int32Array(count);
  const values = ignoresNulls === 1 && offset !== 0 ? new ValueRows(args[0]!, count) : undefined;
  for (let p = 1; p < bounds.length; p++) {
    const [first, end] = [bounds[p - 1]!, bounds[p]!];
    for (let row = first; row < end; row++) {
      const at = values?.nth(offset > 0 ? row + 1 : row, offset) ?? row + offset;
      selection[row] = at >= first && at < end ? at : NO_ROW;
    }
  }
  if (fallback === undefined) return takeRows(value!, selection);
  const builder = new ColumnBuilder(count, type);
  for (let row = 0; row < count; row++) {
    const isOutside = selection[row] === NO_ROW;
    builder.appendRow(isOutside ? fallback : value!, isOutside ? row : selection[row]!);
  }
  return builder.finish();
}

/** Copies all partitions at once, then sets the rows to NULL whose value came from another one. */
function shiftedNumbers(source: Float64Array, bounds: Uint32Array, offset: number): Float64Array {
  const count = bounds.at(-1)!;
  const distance = Math.min(count, Math.abs(offset));
  const data = new Float64Array(count);
  if (offset < 0) data.set(source.subarray(0, count - distance), distance);
  else data.set(source.subarray(distance, count));
  for (let p = 1; p < bounds.length; p++) {
    const first = bounds[p - 1]!;
    const end = bounds[p]!;
    if (offset < 0) data.fill(NaN, first, Math.min(end, first + distance));
    else data.fill(NaN, Math.max(first, end - distance), end);
  }
  return data;
}

/** The value of one row of the frame; `position` counts from 1, and -1 is the last. */
function framed(name: string, position: number | undefined): [string, WindowFunction] {
  const bind: WindowFunction['bind'] = (args, ignoresNulls) => {
    const [value] = args;
    const wanted = position ?? countOf(args[1], 1);
    const isRight = args.length === (position === undefined ? 2 : 1);
    return value === undefined || wanted === undefined || !isRight
      ? undefined
      : { result: value, args: [0], parameters: [wanted, Number(ignoresNulls)] };
  };
  const evaluate = ({
    rows,
    args,
    parameters: [wanted = 1, ignoresNulls],
    frame,
  }: WindowInput): Vector => {
    const { from, to } = rows.frames(frame);
    const values = ignoresNulls === 1 ? new ValueRows(args[0]!, rows.count) : undefined;
    const selection = from.map((first, row) => {
      const edge = wanted < 0 ? to[row]! : first;
      const at = values?.nth(edge, wanted) ?? (wanted < 0 ? edge - 1 : edge + wanted - 1);
      return at >= first && at < to[row]! ? at : NO_ROW;
    });
    return takeRows(args[0]!, selection);
  };
  return [
    name,
    {
      usage: `${name}(x${position === undefined ? ', constant n' : ''}) over (…)`,
      bind,
      reach: (frame) => frame,
      evaluate,
      paged: pagedFramed,
    },
  ];
}

/** The functions that exist only with `over`, by name. */
export const windowFunctions: ReadonlyMap<string, WindowFunction> = new Map([
  ...rankings,
  ['ntile', ntile],
  shifted('lag', -1),
  shifted('lead', 1),
  framed('first_value', 1),
  framed('last_value', -1),
  framed('nth_value', undefined),
]);

export function findWindowFunction(name: string): WindowFunction | undefined {
  return windowFunctions.get(name);
}
