/**
 * Correlation, covariance and linear regression. The input is a `number pair` of y and x. The state
 * is the count, both means, and the sums of squares and products of deviations, which merge as
 * those of `stddev` do.
 */
import { isNullString, SqlType, type F64Vector, type StrVector, type Vector } from '@tdnode/common';
import {
  grown,
  type Aggregator,
  type FunctionDefinition,
  type RowRange,
  type RowSlots,
} from './aggregator.ts';
import { viewOf } from './hashing/byte-words.ts';
import { interpolate } from './interpolate.ts';
import { isNumeric } from './types.ts';

/** The columns of a state. */
const [COUNT, MEAN_Y, MEAN_X, YY, XX, XY, COLUMNS] = [0, 1, 2, 3, 4, 5, 6];
/** The place of x in a pair. */
const X_AT = 8;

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
    const view = viewOf(input.bytes);
    if (this.#tryAddTogether(slot, input, view, from, to)) return;
    for (let row = from; row < to; row++) this.#addRow(slot, input, view, row);
  }

  addRows(input: Vector, { slots, from, to }: RowSlots): boolean {
    if (input.kind !== 'str') return false;
    const view = viewOf(input.bytes);
    for (let row = from; row < to; row++) this.#addRow(slots[row]!, input, view, row);
    return true;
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

  #addRow(slot: number, input: StrVector, view: DataView, row: number): void {
    if (isNullString(input, row)) return;
    const y = view.getFloat64(input.offsets[row]!, true);
    const x = view.getFloat64(input.offsets[row]! + X_AT, true);
    if (x === x && y === y) this.#addPoint(slot, 1, x, y);
  }

  /**
   * Sums the rows' distances from the first point, and merges them as one state. The distances keep
   * the sums small, and are exactly 0 for a constant. Returns false, and does nothing, if a sum is
   * not finite.
   */
  #tryAddTogether(
    slot: number,
    input: StrVector,
    view: DataView,
    from: number,
    to: number,
  ): boolean {
    const { offsets } = input;
    const hasNulls = input.nulls !== undefined;
    let count = 0;
    let firstX = 0;
    let firstY = 0;
    let sumX = 0;
    let sumY = 0;
    let xx = 0;
    let yy = 0;
    let xy = 0;
    for (let row = from; row < to; row++) {
      if (hasNulls && isNullString(input, row)) continue;
      const y = view.getFloat64(offsets[row]!, true);
      const x = view.getFloat64(offsets[row]! + X_AT, true);
      if (x !== x || y !== y) continue;
      if (count++ === 0) {
        firstX = x;
        firstY = y;
      }
      const dx = x - firstX;
      const dy = y - firstY;
      sumX += dx;
      sumY += dy;
      xx += dx * dx;
      yy += dy * dy;
      xy += dx * dy;
    }
    if (!Number.isFinite(xx + yy)) return false;
    if (count === 0) return true;
    const shiftX = sumX / count;
    const shiftY = sumY / count;
    this.#addPoint(slot, count, firstX + shiftX, firstY + shiftY);
    this.#state[XX]![slot]! += xx - sumX * shiftX;
    this.#state[YY]![slot]! += yy - sumY * shiftY;
    this.#state[XY]![slot]! += xy - sumX * shiftY;
    return true;
  }

  /** Adds `count` rows that all have these values. */
  #addPoint(slot: number, count: number, x: number, y: number): void {
    const state = this.#state;
    const before = state[COUNT]![slot]!;
    const share = count / (before + count);
    const meanX = state[MEAN_X]![slot]!;
    const meanY = state[MEAN_Y]![slot]!;
    // An infinity has no deviation from the mean. NaN makes the result the same wherever it is
    // among the rows.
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
    order: 'any',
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
