/** `min(column)`: the least value. */
import { isStringType } from '@tdnode/common';
import type { FunctionDefinition } from './aggregator.ts';
import { Extreme } from './extreme.ts';
import { TextExtreme } from './text-extreme.ts';
import { isOrdered } from './types.ts';
import { storedResult } from './stored-states.ts';

export const min: FunctionDefinition = {
  name: 'min',
  isSelector: true,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onSupertables: 'yes',
  order: 'any',
  seesNull: false,
  ofNoRows: null,
  carries: true,
  splits: 'idempotent',
  stored: storedResult('min'),
  ranked: 'least',
  doc: {
    usage: 'min(column)',
    description:
      'Smallest number, timestamp, BOOL or string (in byte order). A selector, like `max`.',
    statistics: 'block minima',
    example: 'select min(a), tbname from st',
  },
  partialColumns: 2,
  accepts: isOrdered,
  result: (type, bytes) => ({ type, bytes }),
  create: (call) => (isStringType(call.type) ? new TextExtreme(false) : new Extreme(call, false)),
  resultOf: ([values]) => values,
};
