/** `last_row(column)`: the value of the latest row, NULL or not. */
import type { FunctionDefinition } from './aggregator.ts';
import { Edge } from './edge.ts';

export const lastRow: FunctionDefinition = {
  name: 'last_row',
  isSelector: true,
  family: 'last_row',
  isExpandable: true,
  parameters: [],
  onSupertables: 'yes',
  order: 'newest',
  seesNull: true,
  ofNoRows: null,
  carries: true,
  splits: 'edge',
  doc: {
    usage: 'last_row(column), last_row(*)',
    description: 'Value in the newest row, even if NULL.',
    statistics: 'newest row',
    example: 'select last_row(a) from t1',
  },
  partialColumns: 2,
  accepts: () => true,
  result: (type, bytes) => ({ type, bytes }),
  create: (call) => new Edge(call, 'last_row'),
  resultOf: ([values]) => values,
};
