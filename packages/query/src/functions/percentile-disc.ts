import { isStringType, isWideType, SqlType } from '@tdnode/common';
import type { FunctionDefinition } from './aggregator.ts';
import { mode, ValueCounts } from './mode.ts';
import { Percentile } from './percentile.ts';
import { isOrdered } from './types.ts';
import type { Key } from './value-key.ts';

/** The position of the result among `count` ascending values, from 0. */
function rankOf([fraction, isDescending]: readonly number[], count: number): number {
  const position = Math.max(1, Math.ceil(fraction! * count));
  return isDescending === 1 ? count - position : position - 1;
}

function keyAtRank(
  parameters: readonly number[],
  counts: ReadonlyMap<Key, number>,
): Key | undefined {
  const entries = [...counts].sort(([a], [b]) => (a < b ? -1 : 1));
  let left = rankOf(
    parameters,
    entries.reduce((sum, [, count]) => sum + count, 0),
  );
  return entries.find(([, count]) => (left -= count) < 0)?.[0];
}

/** The standard's discrete percentile. Its parameters are the fraction, and whether the order descends. */
export const percentileDisc: FunctionDefinition = {
  ...mode,
  name: 'percentile_disc',
  parameters: ['number', 'flag'],
  order: 'any',
  doc: {
    usage: 'percentile_disc(fraction) within group (order by x)',
    description:
      'The first value at or beyond this fraction of the ordered values, in the input type. Holds the values in memory.',
    statistics: 'none',
    example: 'select percentile_disc(0.5) within group (order by a) from t1',
  },
  accepts: isOrdered,
  create(call) {
    const { type, parameters, ticksPerSecond } = call;
    const isWide = type === SqlType.TIMESTAMP ? ticksPerSecond > 1000 : isWideType(type);
    // A list of doubles is far cheaper, where it is exact.
    if (isStringType(type) || isWide)
      return new ValueCounts(type, (counts) => keyAtRank(parameters, counts));
    return new Percentile(call, (values) => values.neighbours(rankOf(parameters, values.count))[0]);
  },
};
