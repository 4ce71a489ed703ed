/** `derivative(column, unit, flag)`: the rate of change between consecutive values. */
import { precisionOfTicks, SqlType, timeArithmetic } from '@tdnode/common';
import { difference } from './cells.ts';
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
        const change = difference(value, beforeValue);
        // Two rows of a subquery may have equal times, and then have no derivative.
        const elapsed = change === change ? Math.abs(times.between(beforeTime, time)) / unit : 0;
        beforeValue = value;
        beforeTime = time;
        return elapsed === 0 || (onlyGrowth && change < 0) ? NaN : change / elapsed;
      },
    };
  },
});
