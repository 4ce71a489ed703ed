/** `derivative(column, unit, flag)`: the rate of change between consecutive values. */
import { precisionOfTicks, SqlType, timeArithmetic } from '@tdnode/common';
import { seriesFunction } from './series.ts';

export const derivative = seriesFunction({
  name: 'derivative',
  parameters: ['duration', 'flag'],
  optional: 1,
  doc: {
    usage: 'derivative(column, unit, 0)',
    description:
      'Change between consecutive values per time unit (`1s`, `1m`, …). A third argument of 1 omits negative results.',
    example: 'select ts, derivative(f, 1s, 0) from t1',
  },
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
  start({ parameters, ticksPerSecond }) {
    const times = timeArithmetic(precisionOfTicks(ticksPerSecond));
    const unit = parameters[0]!;
    const onlyGrowth = parameters[1] === 1;
    let beforeValue: number | bigint = NaN;
    let beforeTime = NaN;
    return {
      next(value, time) {
        const change = changeOf(beforeValue, value);
        // Two rows of a subquery may have equal times, and then have no derivative.
        const elapsed = change === change ? Math.abs(times.between(beforeTime, time)) / unit : 0;
        beforeValue = value;
        beforeTime = time;
        return elapsed === 0 || (onlyGrowth && change < 0) ? NaN : change / elapsed;
      },
    };
  },
});

/** Subtracts exactly for integers beyond ±2⁵³. NaN if there is no previous value. */
function changeOf(before: number | bigint, value: number | bigint): number {
  if (before !== before || (typeof before === 'number' && typeof value === 'number'))
    return Number(value) - Number(before);
  return Number(BigInt(value) - BigInt(before));
}
