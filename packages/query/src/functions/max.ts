/** `max(column)`: the greatest value. */
import { SqlType } from '@tdnode/common';
import type { FunctionDefinition } from './aggregator.ts';
import { Extreme } from './extreme.ts';
import { isNumeric } from './types.ts';

export const max: FunctionDefinition = {
  name: 'max',
  isSelector: true,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onStables: 'yes',
  doc: {
    usage: 'max(column)',
    says: 'Largest value or timestamp. As the only function, it may be accompanied by the timestamp, tags and `tbname` of its row.',
    statistics: 'block maxima',
    example: 'select max(a), tbname from st',
  },
  partialColumns: 2,
  accepts: (type) => isNumeric(type) || type === SqlType.TIMESTAMP,
  result: (type, bytes) => ({ type, bytes }),
  create: (call) => new Extreme(call, true),
  resultOf: ([values]) => values,
};
