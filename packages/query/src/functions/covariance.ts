/**
 * Correlation, covariance and linear regression. The input is a `number pair` of y and x. The state
 * is the count, both means, and the sums of squares and products of deviations, which merge as
 * those of `stddev` do.
 */
import { SqlType, type F64Vector, type Vector } from '@tdnode/common';
import { grown, type Aggregator, type FunctionDefinition, type RowRange } from './aggregator.ts';
import { isNull } from './cells.ts';
import { interpolate } from './interpolate.ts';
import { isNumeric } from './types.ts';

/** The columns of a state. */
const [COUNT, MEAN_Y, MEAN_X, YY, XX, XY, COLUMNS] = [0, 1, 2, 3, 4, 5, 6];

type Sums = Readonly<Record<'count' | 'meanX' | 'meanY' | 'xx' | 'yy' | 'xy', number>>;

/** NaN if the measure is undefined. */
type Measure = (sums: Sums) => number;

class Moments implements Aggregator {
  readonly #measure: Measure;
  readonly #ofNoRows: number;
  #state: Float64Array[] = Array.from({ length: COLUMNS }, () => new Float64Array(0));

  constructor(measure: Measure, ofNoRows: number) {
    this.#ofNoRows = ofNoRows;
    this.#measure = measure;
  }

  grow(slots: number): void {
    this.#state = this.#state.map((column) => grown(column, slots, 0));
  }

  add(slot: number, input: Vector, { from, to }: RowRange): void {
    if (input.kind !== 'str') return;
    const view = new DataView(input.bytes.buffer, input.bytes.byteOffset);
    for (let row = from; row < to; row++) {
      if (isNull(input, row)) continue;
      const y = view.getFloat64(input.offsets[row]!, true);
      const x = view.getFloat64(input.offsets[row]! + 8, true);
      if (x === x && y === y) this.#addPoint(slot, 1, x, y);
    }
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    return this.#state.map((all) => ({ kind: 'f64', data: all.subarray(0, slots), nullCount: -1 }));
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const other = partial as readonly F64Vector[];
    const count = other[COUNT]!.data[row]!;
    if (count === 0) return false;
    this.#addPoint(slot, count, other[MEAN_X]!.data[row]!, other[MEAN_Y]!.data[row]!);
    for (let at = YY; at <= XY; at++) this.#state[at]![slot]! += other[at]!.data[row]!;
    return false;
  }

  hasResult(slot: number): boolean {
    return this.#state[COUNT]![slot]! > 0;
  }

  result(slots: number): Vector {
    const state = this.#state;
    const data = state[COUNT]!.subarray(0, slots).map((count, slot) =>
      count === 0
        ? this.#ofNoRows
        : this.#measure({
            count,
            meanX: state[MEAN_X]![slot]!,
            meanY: state[MEAN_Y]![slot]!,
            xx: state[XX]![slot]!,
            yy: state[YY]![slot]!,
            xy: state[XY]![slot]!,
          }),
    );
    return { kind: 'f64', data, nullCount: -1 };
  }

  /** Adds `count` rows that all have these values. */
  #addPoint(slot: number, count: number, x: number, y: number): void {
    const state = this.#state;
    const before = state[COUNT]![slot]!;
    const share = count / (before + count);
    const meanX = state[MEAN_X]![slot]!;
    const meanY = state[MEAN_Y]![slot]!;
    // An infinity has no deviation, wherever it is among the rows.
    const dx = Number.isFinite(x) ? x - meanX : NaN;
    const dy = Number.isFinite(y) ? y - meanY : NaN;
    state[COUNT]![slot] = before + count;
    state[MEAN_X]![slot] = interpolate(meanX, x, share);
    state[MEAN_Y]![slot] = interpolate(meanY, y, share);
    state[XX]![slot]! += before * share * dx * dx;
    state[YY]![slot]! += before * share * dy * dy;
    state[XY]![slot]! += before * share * dx * dy;
  }
}

function define(
  name: string,
  description: string,
  measure: Measure,
  ofNoRows: 0 | null = null,
): FunctionDefinition {
  return {
    name,
    isSelector: false,
    family: 'aggregate',
    isExpandable: false,
    packs: 'number pair',
    parameters: [],
    onSupertables: 'yes',
    order: 'mixed',
    seesNull: false,
    ofNoRows,
    carries: false,
    splits: 'no',
    doc: {
      usage: `${name}(y, x)`,
      description: `${description} Only rows with both values count.`,
      statistics: 'none',
      example: `select round(${name}(a, f), 3) from t1`,
    },
    partialColumns: COLUMNS,
    accepts: isNumeric,
    result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
    create: () => new Moments(measure, ofNoRows ?? NaN),
  };
}

export const corr = define(
  'corr',
  "Pearson's correlation coefficient; NULL if either value is constant.",
  ({ xx, yy, xy }) => {
    const scale = Math.sqrt(xx) * Math.sqrt(yy);
    return scale > 0 && scale < Infinity ? Math.max(-1, Math.min(1, xy / scale)) : NaN;
  },
);
export const covarPop = define(
  'covar_pop',
  'Population covariance.',
  ({ count, xy }) => xy / count,
);
export const covarSamp = define(
  'covar_samp',
  'Sample covariance; NULL for a single row.',
  ({ count, xy }) => (count > 1 ? xy / (count - 1) : NaN),
);

function slopeOf({ xx, xy }: Sums): number {
  return xx === 0 ? NaN : xy / xx;
}

/** By name ascending. */
export const regressions: readonly FunctionDefinition[] = [
  define('regr_avgx', 'Mean of x.', ({ meanX }) => meanX),
  define('regr_avgy', 'Mean of y.', ({ meanY }) => meanY),
  {
    ...define('regr_count', 'Number of rows.', ({ count }) => count, 0),
    result: () => ({ type: SqlType.BIGINT, bytes: 8 }),
  },
  define(
    'regr_intercept',
    'y of the least-squares line at x = 0.',
    (sums) => sums.meanY - sums.meanX * slopeOf(sums),
  ),
  define('regr_r2', 'Square of the correlation coefficient; 1 if only y is constant.', (sums) =>
    sums.yy === 0 && sums.xx > 0 ? 1 : (slopeOf(sums) * sums.xy) / sums.yy,
  ),
  define('regr_slope', 'Slope of the least-squares line; NULL if x is constant.', slopeOf),
  define('regr_sxx', 'Sum of the squared deviations of x.', ({ xx }) => xx),
  define('regr_sxy', 'Sum of the products of the deviations.', ({ xy }) => xy),
  define('regr_syy', 'Sum of the squared deviations of y.', ({ yy }) => yy),
];
