/** `max(column)`: the greatest value. */
import { isStringType } from '@tdnode/common';
import type { FunctionDefinition } from './aggregator.ts';
import { Extreme } from './extreme.ts';
import { TextExtreme } from './text-extreme.ts';
import { isOrdered } from './types.ts';
import { storedResult } from './stored-states.ts';

export const max: FunctionDefinition = {
  name: 'max',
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
  stored: storedResult('max'),
  ranked: 'greatest',
  doc: {
    usage: 'max(column)',
    description:
      'Largest number, timestamp, BOOL or string (in byte order). Columns selected beside it are those of its row.',
    statistics: 'block maxima',
    example: 'select max(a), tbname from st',
  },
  partialColumns: 2,
  accepts: isOrdered,
  result: (type, bytes) => ({ type, bytes }),
  create: (call) => (isStringType(call.type) ? new TextExtreme(true) : new Extreme(call, true)),
  resultOf: ([values]) => values,
};
