/** `min(column)`: the least value. */
import { SqlType } from '@tdnode/common';
import type { FunctionDefinition } from './aggregator.ts';
import { Extreme } from './extreme.ts';
import { isNumeric } from './types.ts';

export const min: FunctionDefinition = {
  name: 'min',
  isSelector: true,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onStables: 'yes',
  doc: {
    usage: 'min(column)',
    says: 'Smallest value or timestamp. A selector, like `max`.',
    statistics: 'block minima',
    example: 'select min(a), tbname from st',
  },
  partialColumns: 2,
  accepts: (type) => isNumeric(type) || type === SqlType.TIMESTAMP,
  result: (type, bytes) => ({ type, bytes }),
  create: (call) => new Extreme(call, false),
  resultOf: ([values]) => values,
};
