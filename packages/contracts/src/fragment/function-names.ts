/** The functions that vnodes can run, by the level that introduced them. The coordinator runs any others itself. */
import { nameFrom } from '@tdnode/codec';
import { Level } from '../levels.ts';

const names = (list: string): string[] => list.trim().split(/,\s+/u);

/** A scalar function or an operator. */
export const scalarName = nameFrom({
  [Level.base]: names(`
    %, &, *, +, -, ->, /, <, <<, <=, <>, =, >, >=, >>, ^, abs, acos, add months, and, ascii, asin,
    atan, atan2, bytewise like, case, cast, ceil, ceiling, char, char_length, coalesce, concat,
    concat_ws, contains, cos, crc32, date, date_part, date_trunc, day, dayofmonth, dayofweek,
    dayofyear, degrees, div0, exp, floor, greatest, hour, if, ifnull, iif, in, integer %, integer *,
    integer +, integer -, integer negative, is distinct from, is null, json <, json <=, json <>,
    json =, json >, json >=, json in, json is distinct from, json like, json match, json sort key,
    least, left, length, like, ln, log, log10, log2, lower, ltrim, match, minute, mod, month,
    negative, not, nullif, nvl, nvl2, or, pi, position, pow, power, quarter, radians, rand, random,
    regexp_matches, repeat, replace, right, round, rtrim, second, sign, sin, split_part, sqrt,
    starts_with, strpos, substr, substring, substring_index, tan, time_bucket, timediff,
    timetruncate, to_char, to_iso8601, to_json, to_timestamp, to_unixtimestamp, trim, trunc,
    truncate, upper, week, weekday, weekofyear, year, |, ||, ~`),
  36: names(`epoch time, keyed text, lenient cast, may hold, number pair`),
  37: names(`
    pg %, pg *, pg +, pg -, pg /, pg acos, pg acosh, pg age, pg as, pg ascii, pg asin, pg asinh,
    pg atanh, pg cbrt, pg chr, pg clock, pg concat_ws, pg cosh, pg cot, pg date, pg decimal,
    pg difference, pg exp, pg gcd, pg greatest, pg hex, pg initcap, pg instant, pg interval,
    pg interval *, pg interval +, pg interval /, pg interval adjust, pg interval field,
    pg interval ticks, pg lcm, pg least, pg like, pg ln, pg local, pg log, pg log10, pg lpad,
    pg ltrim, pg make date, pg make time, pg md5, pg narrow, pg number to_char, pg octet_length,
    pg power, pg quote_ident, pg quote_literal, pg read, pg regexp_count, pg regexp_like,
    pg regexp_replace, pg regexp_substr, pg reverse, pg round, pg round even,
    pg round integer, pg rpad, pg rtrim,
    pg shift, pg sinh, pg split_part, pg sqrt, pg substr, pg tanh, pg time to_char, pg to_hex,
    pg translate, pg trunc, pg width_bucket, pg write, row value`),
  40: names(`pg zoned bucket`),
  // This is also the entry of `integersAsDoubles` and `storedCasts`.
  [Level.labelValues]: names(`as double, label_value, stored as`),
});

/** From this level on, vnodes can compute any expression. */
export const ALL_SCALARS_LEVEL: number = Math.max(...scalarName.levels);

/** An aggregate, a selector, or a function of consecutive rows. */
export const aggregateName = nameFrom({
  [Level.base]: names(`
    apercentile, avg, bit_and, bit_or, bool_and, bool_or, bottom, count, count distinct, csum,
    derivative, diff, elapsed, first, first_max, histogram, hyperloglog, increase, interp, irate,
    last, last_max, last_row, leastsquares, mavg, max, median, min, mode, percentile,
    percentile_nearest, rate, sample, spread, statecount, stateduration, std, stddev, stddev_pop,
    stddev_samp, sum, tail, time_in_state, top, twa, twa_step, unique, var_pop, var_samp, variance`),
  36: names(`
    avg distinct, corr, covar_pop, covar_samp, string_agg, string_agg distinct, sum distinct,
    unique with null`),
  37: names(`
    first_time, increase with tolerance, last_time, percentile_disc, regr_avgx, regr_avgy,
    regr_count, regr_intercept, regr_r2, regr_slope, regr_sxx, regr_sxy, regr_syy,
    pg interval avg, pg interval sum,
    value at first, value at last, value at least`),
  38: names(`
    bottom or null, elapsed sliding, increase_within, sample or null, sum or null, top or null,
    twa sliding, twa_area, value at mode`),
  40: names(`histogram_quantile, rate by series`),
  [Level.seriesInstantRates]: names(`irate by series`),
});
