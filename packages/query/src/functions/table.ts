/** All aggregate functions by name. A new function is one file and one line here. */
import type { FunctionCall } from '@tdnode/contracts';
import type { FunctionDefinition } from './aggregator.ts';
import { apercentile } from './apercentile.ts';
import { avg } from './avg.ts';
import { bitAnd, bitOr, boolAnd, boolOr } from './bits.ts';
import { bottom, bottomOrNull } from './bottom.ts';
import { increase, timeInState, tolerantIncrease, twaStep } from './consecutive.ts';
import { count } from './count.ts';
import { corr, covarPop, covarSamp, regressions } from './covariance.ts';
import { csum } from './csum.ts';
import { derivative } from './derivative.ts';
import { diff } from './diff.ts';
import { avgDistinct, countDistinct, sumDistinct } from './distinct.ts';
import { firstMax, lastMax } from './edge-max.ts';
import { firstTime, lastTime } from './edge-time.ts';
import { elapsed, slidingElapsed } from './elapsed.ts';
import { first } from './first.ts';
import { histogramQuantile } from './histogram-quantile.ts';
import { histogram } from './histogram.ts';
import { hyperloglog } from './hyperloglog.ts';
import { increaseWithin } from './increase-within.ts';
import { interp } from './interp.ts';
import { intervalAvg, intervalSum } from './interval-sum.ts';
import { irate } from './irate.ts';
import { lastRow } from './last-row.ts';
import { last } from './last.ts';
import { leastsquares } from './leastsquares.ts';
import { mavg } from './mavg.ts';
import { max } from './max.ts';
import { median } from './median.ts';
import { min } from './min.ts';
import { mode } from './mode.ts';
import { percentileDisc } from './percentile-disc.ts';
import { percentile, percentileNearest } from './percentile.ts';
import { irateBySeries, rateBySeries } from './rate-by-series.ts';
import { rate } from './rate.ts';
import { sample, sampleOrNull, tail, unique, uniqueWithNull } from './row-subsets.ts';
import { valueAtFirst, valueAtLast, valueAtLeast } from './row-value.ts';
import { spread } from './spread.ts';
import { statecount, stateduration } from './state-series.ts';
import { stddev, stddevSamp, varPop, varSamp } from './stddev.ts';
import { stringAgg, stringAggDistinct } from './string-agg.ts';
import { sum, sumOrNull } from './sum.ts';
import { top, topOrNull } from './top.ts';
import { slidingTwa, twa, twaArea } from './twa.ts';
import { valueAtMode } from './value-at-mode.ts';

/** Every function, by name ascending. */
export const allFunctions: readonly FunctionDefinition[] = [
  apercentile,
  avg,
  bitAnd,
  bitOr,
  boolAnd,
  boolOr,
  bottom,
  corr,
  count,
  countDistinct,
  covarPop,
  covarSamp,
  csum,
  derivative,
  diff,
  elapsed,
  first,
  firstMax,
  firstTime,
  histogram,
  histogramQuantile,
  hyperloglog,
  increase,
  increaseWithin,
  interp,
  irate,
  last,
  lastMax,
  lastRow,
  lastTime,
  leastsquares,
  mavg,
  max,
  median,
  min,
  mode,
  percentile,
  percentileDisc,
  percentileNearest,
  rate,
  ...regressions,
  sample,
  spread,
  statecount,
  stateduration,
  stddev,
  stddevSamp,
  stringAgg,
  sum,
  tail,
  timeInState,
  top,
  twa,
  twaArea,
  twaStep,
  unique,
  varPop,
  varSamp,
];

/** Forms of these functions that the binder chooses. They have no entry in the reference. */
export const functionForms: readonly FunctionDefinition[] = [
  avgDistinct,
  bottomOrNull,
  intervalAvg,
  intervalSum,
  irateBySeries,
  rateBySeries,
  sampleOrNull,
  slidingElapsed,
  slidingTwa,
  stringAggDistinct,
  sumDistinct,
  sumOrNull,
  tolerantIncrease,
  topOrNull,
  uniqueWithNull,
  valueAtFirst,
  valueAtLast,
  valueAtLeast,
  valueAtMode,
];

const byName = new Map<string, FunctionDefinition>(
  [...allFunctions, ...functionForms].flatMap((one) =>
    [one.name, ...(one.aliases ?? [])].map((name) => [name, one] as const),
  ),
);

/** The definition for a function name or alias; undefined if it is unknown. */
export function findFunction(name: string): FunctionDefinition | undefined {
  return byName.get(name);
}

/** The number of columns in a call's partial state. */
export function partialColumnsOf(call: FunctionCall): number {
  const { partialColumns } = findFunction(call.name)!;
  return typeof partialColumns === 'number' ? partialColumns : partialColumns(call);
}
