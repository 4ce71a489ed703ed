/** `last(column)`: the latest value that is not NULL. */
import type { FunctionDefinition } from './aggregator.ts';
import { Edge } from './edge.ts';
import { storedEdge } from './stored-states.ts';

export const last: FunctionDefinition = {
  name: 'last',
  isSelector: true,
  family: 'aggregate',
  isExpandable: true,
  parameters: [],
  onSupertables: 'yes',
  order: 'newest',
  seesNull: false,
  ofNoRows: null,
  carries: true,
  splits: 'edge',
  stored: storedEdge('last'),
  doc: {
    usage: 'last(column), last(*)',
    description: 'Newest non-NULL value.',
    statistics: 'newest row',
    example: 'select last(a) from t1',
  },
  partialColumns: 2,
  accepts: () => true,
  result: (type, bytes) => ({ type, bytes }),
  create: (call) => new Edge(call, 'last'),
  resultOf: ([values]) => values,
};
