/** `statecount` and `stateduration`: how long a condition has held, in rows and in time. */
import { SqlType, precisionOfTicks, timeArithmetic } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { seriesFunction } from './series.ts';

/** The comparison operators. A call's parameter is an index into this list. */
export const STATE_OPERATORS = ['lt', 'gt', 'le', 'ge', 'ne', 'eq'];
const TESTS: readonly ((a: number | bigint, b: number) => boolean)[] = [
  (a, b) => a < b,
  (a, b) => a > b,
  (a, b) => a <= b,
  (a, b) => a >= b,
  (a, b) => Number(a) !== b,
  (a, b) => Number(a) === b,
];

const NOT_HELD = -1;
const OPERATORS = "`'lt' 'gt' 'le' 'ge' 'ne' 'eq'`";

/** For a FLOAT column the bound is rounded to FLOAT, as in `where`. */
function testOf({ parameters, type }: FunctionCall): (value: number | bigint) => boolean {
  const test = TESTS[parameters[0]!]!;
  const bound = type === SqlType.FLOAT ? Math.fround(parameters[1]!) : parameters[1]!;
  return (value) => test(value, bound);
}

export const statecount = seriesFunction({
  name: 'statecount',
  parameters: ['operator', 'number'],
  keepsFrom: () => 0,
  doc: {
    usage: "statecount(column, 'gt', value)",
    description: `Number of consecutive rows that have met the condition, or -1 if this row does not. Operators: ${OPERATORS}.`,
    example: "select ts, statecount(a, 'gt', 1) from t1",
  },
  result: () => ({ type: SqlType.BIGINT, bytes: 8 }),
  start(call) {
    const holds = testOf(call);
    let count = 0;
    return {
      next(value) {
        count = holds(value) ? count + 1 : 0;
        return count === 0 ? NOT_HELD : count;
      },
    };
  },
});

export const stateduration = seriesFunction({
  name: 'stateduration',
  parameters: ['operator', 'number', 'duration'],
  optional: 1,
  keepsFrom: () => 0,
  doc: {
    usage: "stateduration(column, 'gt', value, unit)",
    description:
      'Time for which the condition has held, from 0, or -1 if this row does not meet it. In ticks or whole units such as `1s`. Operators as for `statecount`.',
    example: "select ts, stateduration(a, 'gt', 1, 1s) from t1",
  },
  result: () => ({ type: SqlType.BIGINT, bytes: 8 }),
  start(call) {
    const holds = testOf(call);
    const times = timeArithmetic(precisionOfTicks(call.ticksPerSecond));
    const unit = call.parameters[2] ?? 1;
    let since = NaN;
    return {
      next(value, time) {
        if (!holds(value)) since = NaN;
        else if (since !== since) since = time;
        return since === since ? Math.trunc(times.between(since, time) / unit) : NOT_HELD;
      },
    };
  },
});
