/** Each aggregate in SQL, and its result by the textbook. NaN and undefined stand for NULL. */
import { SqlType, isUnsignedType, sqlTypes, type SqlDialect } from '@tdnode/common';
import type { Row, Value } from './cases.ts';

type Present = Exclude<Value, null>;

/** One series. All but `rows` leave out the NULLs. */
export interface Input {
  readonly type: SqlType;
  readonly rows: readonly Row[];
  readonly values: readonly Present[];
  readonly numbers: readonly number[];
  readonly times: readonly number[];
}

export interface Reference {
  /** `$` is the column. */
  readonly sql: string;
  /** A list is the rows of the result, in any order. */
  readonly of: (input: Input) => Value | undefined | readonly Value[];
  /** For a result that is computed in doubles, the size of its terms, given that of the largest finite value. */
  readonly scale?: (largest: number) => number;
  /** Whether the series is left out, because its result is an error or only rounding noise. */
  readonly excludes?: (input: Input) => boolean;
  /** Replaces the definition's test, where that is not about the column. */
  readonly accepts?: (type: SqlType) => boolean;
  readonly dialect?: SqlDialect;
}

export function ascending<V extends Value>(values: readonly V[]): V[] {
  const present = values.filter((value) => value !== null);
  const nulls = values.filter((value) => value === null);
  return [...nulls, ...present.sort((a, b) => Number(a > b) - Number(a < b))];
}

const distinct = <V>(values: readonly V[]): V[] => [...new Set(values)];
const total = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
const mean = (numbers: readonly number[]): number => total(numbers) / numbers.length;
const least = ({ values }: Input): Present | undefined => ascending(distinct(values))[0];
const greatest = ({ values }: Input): Present | undefined => ascending(distinct(values)).at(-1);
const span = ({ times }: Input): number => times.at(-1)! - times[0]!;
const orNull = (values: readonly Value[]): readonly Value[] =>
  values.length > 0 ? values : [null];
const anyType = (): boolean => true;
const linear = (largest: number): number => largest;
const squared = (largest: number): number => largest ** 2;
/** Values times milliseconds. */
const overTime = (largest: number): number => largest * 2 ** 31;

function minus(a: Present | undefined, b: Present | undefined): number {
  return typeof a === 'bigint' && typeof b === 'bigint' ? Number(a - b) : Number(a) - Number(b);
}

function sum(values: readonly Present[]): Value {
  if (values.length === 0) return null;
  if (typeof values[0] === 'number') return total(values.map(Number));
  return values.map(BigInt).reduce((a, b) => a + b);
}

function exceeds64Bits(value: Value, type: SqlType): boolean {
  const [min, max] = sqlTypes[isUnsignedType(type) ? SqlType.UBIGINT : SqlType.BIGINT].range!;
  return typeof value === 'bigint' && (value < min || value > max);
}

/** The sum of some of the values may be a partial state. */
function mayOverflow({ values, type }: Input): boolean {
  const withSign = (sign: number): Present[] => values.filter((value) => Number(value) * sign > 0);
  return [1, -1].some((sign) => exceeds64Bits(sum(withSign(sign)), type));
}

/** The sum of the squared deviations. */
function squares({ numbers }: Input): number {
  const middle = mean(numbers);
  return numbers.length === 0 ? NaN : total(numbers.map((value) => (value - middle) ** 2));
}

const variance = (input: Input): number => squares(input) / input.values.length;
const sampleVariance = (input: Input): number => squares(input) / (input.values.length - 1);

/** The sum of a term for each value but the first. */
function overSteps({ values }: Input, term: (i: number) => number): number {
  return values.length === 0 ? NaN : total(values.slice(1).map((_, i) => term(i + 1)));
}

function area(input: Input): number {
  const { numbers, times } = input;
  return overSteps(
    input,
    (i) => ((numbers[i - 1]! + numbers[i]!) / 2) * (times[i]! - times[i - 1]!),
  );
}

function heldArea(input: Input): number {
  const { numbers, times } = input;
  return overSteps(input, (i) => numbers[i - 1]! * (times[i]! - times[i - 1]!));
}

function increase(input: Input): number {
  const { values, numbers } = input;
  return overSteps(input, (i) => {
    const change = minus(values[i], values[i - 1]);
    return change >= 0 ? change : numbers[i]!;
  });
}

function rate(input: Input): number {
  const { numbers, values } = input;
  if (numbers.length === 1) return 0;
  const resets = overSteps(input, (i) => (numbers[i]! < numbers[i - 1]! ? numbers[i - 1]! : 0));
  const isWide = typeof values[0] === 'bigint';
  const growth = isWide ? increase(input) : resets + numbers.at(-1)! - numbers[0]!;
  return (Math.max(0, growth) * 1000) / span(input);
}

function instantRate({ values, times }: Input): number {
  if (values.length === 1) return 0;
  const [before = NaN, last = NaN] = values.slice(-2);
  const growth = last < before ? Number(last) : minus(last, before);
  return (growth * 1000) / (times.at(-1)! - times.at(-2)!);
}

/** The value at a position among the ascending ones, from 0, or halfway between two. */
function valueAt({ numbers }: Input, position: number): number {
  const sorted = ascending(numbers);
  return sorted[Math.floor(position)]! / 2 + sorted[Math.ceil(position)]! / 2;
}

const median = (input: Input): number => valueAt(input, (input.values.length - 1) / 2);

function mode({ values }: Input): Present | undefined {
  const countOf = (value: Present): number => values.filter((other) => other === value).length;
  return ascending(distinct(values)).sort((a, b) => countOf(b) - countOf(a))[0];
}

function lineOf({ numbers }: Input): Value {
  if (numbers.length === 0) return null;
  const middle = (numbers.length - 1) / 2;
  const slope =
    total(numbers.map((y, x) => (x - middle) * y)) /
    total(numbers.map((_, x) => (x - middle) ** 2));
  const text = (value: number): string => (Number.isFinite(value) ? value.toFixed(6) : '-nan');
  return `{slop:${text(slope)}, intercept:${text(mean(numbers) - slope * middle)}}`;
}

/** Whether a value is so large or small that rounding decides a quotient of deviations. */
function isIllConditioned({ numbers }: Input): boolean {
  const exponents = numbers.map((value) => Math.abs(Math.log2(Math.abs(value))));
  return exponents.some((exponent) => exponent > 20 && exponent < Infinity);
}

/** A measure of the regression of a column on itself, which has one value unless it is undefined. */
function regression(name: string, value: number): Reference {
  return {
    sql: `${name}($, $)`,
    of: (input) => (squares(input) > 0 ? value : null),
    scale: linear,
    excludes: isIllConditioned,
  };
}

function bits(name: string, combine: (a: bigint, b: bigint) => bigint): Reference {
  const of = ({ values }: Input): Value =>
    values.length === 0 ? null : values.map(BigInt).reduce(combine);
  return { sql: `${name}($)`, of, excludes: (input) => exceeds64Bits(of(input), input.type) };
}

const top = ({ values }: Input): Value[] => ascending(values).slice(-2);
const bottom = ({ values }: Input): Value[] => ascending(values).slice(0, 2);
const joined = (values: readonly Present[]): Value =>
  values.length === 0 ? null : values.join('|');
const isText = (type: SqlType): boolean => sqlTypes[type].family === 'string';

export const REFERENCES: Readonly<Record<string, Reference>> = {
  apercentile: {
    sql: 'apercentile($, 50)',
    of: (input) => valueAt(input, Math.max(0, input.values.length / 2 - 1)),
    scale: linear,
  },
  avg: { sql: 'avg($)', of: ({ numbers }) => mean(numbers), scale: linear },
  'avg distinct': {
    sql: 'avg(distinct $)',
    of: ({ values }) => mean(distinct(values).map(Number)),
    scale: linear,
  },
  bit_and: bits('bit_and', (a, b) => a & b),
  bit_or: bits('bit_or', (a, b) => a | b),
  bool_and: { sql: 'bool_and($)', of: least },
  bool_or: { sql: 'bool_or($)', of: greatest },
  bottom: { sql: 'bottom($, 2)', of: bottom },
  'bottom or null': { sql: 'bottom($, 2)', of: (input) => orNull(bottom(input)), dialect: 33 },
  corr: regression('corr', 1),
  count: { sql: 'count($)', of: ({ values }) => values.length },
  'count distinct': { sql: 'count(distinct $)', of: ({ values }) => distinct(values).length },
  covar_pop: { sql: 'covar_pop($, $)', of: variance, scale: squared },
  covar_samp: { sql: 'covar_samp($, $)', of: sampleVariance, scale: squared },
  first: { sql: 'first($)', of: ({ values }) => values[0] },
  first_max: { sql: 'first_max($)', of: ({ values }) => values[0] },
  first_time: { sql: 'first_time($)', of: ({ times }) => times[0] },
  histogram: {
    sql: "histogram($, 'user_input', '[0, 1e999]', 0)",
    of: ({ numbers }) =>
      `{"lower_bin":0, "upper_bin":"inf", "count":${numbers.filter((value) => value > 0).length}}`,
  },
  // One bucket has no quantile, whatever its count. See testdata/histogram-quantile.txt for results.
  histogram_quantile: {
    sql: "histogram_quantile(0.5, '+Inf', $)",
    of: () => null,
  },
  hyperloglog: { sql: 'hyperloglog($)', of: ({ values }) => distinct(values).length },
  increase: { sql: 'increase($)', of: increase, scale: linear },
  increase_within: { sql: 'increase_within($)', of: increase, scale: linear },
  'increase with tolerance': { sql: 'increase($, 0.5)', of: increase, scale: linear },
  irate: { sql: 'irate($)', of: instantRate, scale: linear },
  last: { sql: 'last($)', of: ({ values }) => values.at(-1) },
  last_max: { sql: 'last_max($)', of: ({ values }) => values.at(-1) },
  last_row: { sql: 'last_row($)', of: ({ rows }) => rows.at(-1)!.value },
  last_time: { sql: 'last_time($)', of: ({ times }) => times.at(-1) },
  leastsquares: { sql: 'leastsquares($, 0, 1)', of: lineOf, excludes: isIllConditioned },
  max: { sql: 'max($)', of: greatest },
  median: { sql: 'median($)', of: median, scale: linear },
  min: { sql: 'min($)', of: least },
  mode: { sql: 'mode($)', of: mode },
  percentile: { sql: 'percentile($, 50)', of: median, scale: linear },
  percentile_disc: { sql: 'percentile_disc(1) within group (order by $)', of: greatest },
  percentile_nearest: { sql: 'percentile_nearest($, 100)', of: (input) => Number(greatest(input)) },
  rate: { sql: 'rate($)', of: rate, scale: linear },
  regr_avgx: { sql: 'regr_avgx(1, $)', of: ({ numbers }) => mean(numbers), scale: linear },
  regr_avgy: { sql: 'regr_avgy($, 1)', of: ({ numbers }) => mean(numbers), scale: linear },
  regr_count: { sql: 'regr_count($, $)', of: ({ values }) => values.length },
  regr_intercept: regression('regr_intercept', 0),
  regr_r2: regression('regr_r2', 1),
  regr_slope: regression('regr_slope', 1),
  regr_sxx: { sql: 'regr_sxx(1, $)', of: squares, scale: squared },
  regr_sxy: { sql: 'regr_sxy($, $)', of: squares, scale: squared },
  regr_syy: { sql: 'regr_syy($, 1)', of: squares, scale: squared },
  sample: { sql: 'sample($, 3)', of: ({ values }) => values },
  'sample or null': { sql: 'sample($, 3)', of: ({ values }) => orNull(values), dialect: 33 },
  spread: { sql: 'spread($)', of: (input) => minus(greatest(input), least(input)) },
  stddev: { sql: 'stddev($)', of: (input) => Math.sqrt(variance(input)), scale: linear },
  stddev_samp: {
    sql: 'stddev_samp($)',
    of: (input) => Math.sqrt(sampleVariance(input)),
    scale: linear,
  },
  string_agg: { sql: "string_agg($, '|')", of: ({ values }) => joined(values), accepts: isText },
  'string_agg distinct': {
    sql: "string_agg(distinct $, '|' order by $)",
    of: ({ values }) => joined(ascending(distinct(values))),
    accepts: isText,
  },
  sum: { sql: 'sum($)', of: ({ values }) => sum(values), scale: linear, excludes: mayOverflow },
  'sum distinct': {
    sql: 'sum(distinct $)',
    of: ({ values }) => sum(distinct(values)),
    scale: linear,
    excludes: mayOverflow,
  },
  tail: { sql: 'tail($, 2)', of: ({ rows }) => rows.slice(-2).map(({ value }) => value) },
  time_in_state: { sql: 'time_in_state($)', of: heldArea },
  top: { sql: 'top($, 2)', of: top },
  'top or null': { sql: 'top($, 2)', of: (input) => orNull(top(input)), dialect: 33 },
  twa: {
    sql: 'twa($)',
    of: (input) => (input.values.length === 1 ? input.numbers[0] : area(input) / span(input)),
    scale: linear,
  },
  twa_area: { sql: 'twa_area($)', of: area, scale: overTime },
  twa_step: { sql: 'twa_step($)', of: (input) => heldArea(input) / span(input), scale: linear },
  unique: { sql: 'unique($)', of: ({ values }) => distinct(values), dialect: 2 },
  'unique with null': {
    sql: 'unique($)',
    of: ({ rows }) => distinct(rows.map(({ value }) => value)),
  },
  'value at first': { sql: 'cols(first($), $)', of: ({ values }) => values[0], accepts: anyType },
  'value at last': { sql: 'cols(last($), $)', of: ({ values }) => values.at(-1), accepts: anyType },
  'value at least': { sql: 'cols(max($), $)', of: greatest, accepts: anyType },
  'value at mode': { sql: 'cols(mode($), $)', of: mode, accepts: anyType },
  var_pop: { sql: 'var_pop($)', of: variance, scale: squared },
  var_samp: { sql: 'var_samp($)', of: sampleVariance, scale: squared },
};

/** The aggregates that have no reference, and why. */
export const EXEMPT: Readonly<Record<string, string>> = {
  'irate by series': 'it adds up results of irate; see testdata/mixed-series.txt',
  'rate by series': 'it adds up results of rate; see testdata/mixed-series.txt',
  elapsed: 'it takes only the time of a row',
  'elapsed sliding': 'it takes only the time of a row',
  'pg interval avg': 'no column has its type',
  'pg interval sum': 'no column has its type',
  'sum or null': 'only rollups call it, for the states of `sum`',
  'twa sliding': 'its state is that of `twa`, three times',
};
