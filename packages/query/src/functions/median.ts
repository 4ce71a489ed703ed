/** `median(column)`: the exact 50th percentile, over any number of tables. */
import type { FunctionDefinition } from './aggregator.ts';
import { percentile } from './percentile.ts';

export const median: FunctionDefinition = {
  ...percentile,
  name: 'median',
  parameters: [],
  onSupertables: 'yes',
  doc: {
    usage: 'median(column)',
    description:
      'The middle value, or the mean of the two middle values, as DOUBLE. Holds 8 bytes per value in memory, or only counts if the values have few decimals and a short range.',
    statistics: 'none',
    example: 'select median(a) from st',
  },
  create: (call) => percentile.create({ ...call, parameters: [50] }),
};
