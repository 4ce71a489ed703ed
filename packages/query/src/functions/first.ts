/** `first(column)`: the earliest value that is not NULL. */
import type { FunctionDefinition } from './aggregator.ts';
import { Edge } from './edge.ts';
import { storedEdge } from './stored-states.ts';

export const first: FunctionDefinition = {
  name: 'first',
  isSelector: true,
  family: 'aggregate',
  isExpandable: true,
  parameters: [],
  onSupertables: 'yes',
  order: 'oldest',
  seesNull: false,
  ofNoRows: null,
  carries: true,
  splits: 'edge',
  stored: storedEdge('first'),
  doc: {
    usage: 'first(column), first(*)',
    description: 'Oldest non-NULL value.',
    statistics: 'skips blocks',
    example: 'select first(a), first(s) from st',
  },
  partialColumns: 2,
  accepts: () => true,
  result: (type, bytes) => ({ type, bytes }),
  create: (call) => new Edge(call, 'first'),
  resultOf: ([values]) => values,
};
