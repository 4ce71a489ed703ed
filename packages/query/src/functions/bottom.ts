/** `bottom(column, k)`: the k least values, 1 ≤ k ≤ 100, each with its row's time. */
import type { FunctionDefinition } from './aggregator.ts';
import { Ranking } from './ranking.ts';
import { isNumeric } from './types.ts';

export const bottom: FunctionDefinition = {
  name: 'bottom',
  isSelector: true,
  family: 'entries',
  isExpandable: false,
  parameters: ['entries'],
  onSupertables: 'yes',
  order: 'given',
  seesNull: false,
  ofNoRows: null,
  carries: false,
  splits: 'no',
  doc: {
    usage: 'bottom(column, k)',
    description:
      'The k smallest values, 1 ≤ k ≤ 100, with their timestamps. Only tags and `tbname` may accompany it.',
    statistics: 'skips blocks',
    example: 'select bottom(a, 2) from t1',
  },
  partialColumns: 2,
  accepts: isNumeric,
  result: (type, bytes) => ({ type, bytes }),
  create: (call) => new Ranking(call, false),
};

/** `bottom` with a row of NULL for a group or window that has only NULLs. */
export const bottomOrNull: FunctionDefinition = {
  ...bottom,
  name: 'bottom or null',
  seesNull: true,
  create: (call) => new Ranking(call, false, { listsNull: true }),
};
