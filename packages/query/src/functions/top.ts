/** `top(column, k)`: the k greatest values, 1 ≤ k ≤ 100, each with its row's time. */
import type { FunctionDefinition } from './aggregator.ts';
import { Ranking } from './ranking.ts';
import { isNumeric } from './types.ts';

export const top: FunctionDefinition = {
  name: 'top',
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
    usage: 'top(column, k)',
    description:
      'The k largest values, 1 ≤ k ≤ 100, with their timestamps. Only tags and `tbname` may accompany it.',
    statistics: 'skips blocks',
    example: 'select top(a, 2) from t1',
  },
  partialColumns: 2,
  accepts: isNumeric,
  result: (type, bytes) => ({ type, bytes }),
  create: (call) => new Ranking(call, true),
};

/** `top` with a row of NULL for a group or window that has only NULLs. */
export const topOrNull: FunctionDefinition = {
  ...top,
  name: 'top or null',
  seesNull: true,
  create: (call) => new Ranking(call, true, { listsNull: true }),
};
