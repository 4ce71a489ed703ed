/**
 * `interp(column)`: the value at a point in time. The fragment produces one row per table
 * (`exec/fragment/run-interp.ts`); if several tables have a value, this aggregator keeps the first.
 */
import type { FunctionDefinition } from './aggregator.ts';
import { Edge } from './edge.ts';

export const interp: FunctionDefinition = {
  name: 'interp',
  isSelector: false,
  family: 'interp',
  isExpandable: true,
  parameters: ['flag'],
  optional: 1,
  onSupertables: 'yes',
  mixesSeries: true,
  order: 'time',
  seesNull: true,
  ofNoRows: null,
  carries: false,
  splits: 'no',
  needsTime: true,
  doc: {
    usage: 'interp(column), interp(column, 1), interp(*)',
    description:
      'Value at the times given by `range(from, to) every(step)`, `range(time)` or `where ts = …`. Between rows, `fill` decides; without it there is no result. A second argument of 1 ignores the rows in which any interpolated column is NULL. With `interval`, evaluated at each window start from the first row to the last. On a supertable without `group by tbname`, the first table with a value is used.',
    statistics: 'none',
    example: 'select interp(a) from t1 where ts = 1609459206000 fill(linear)',
  },
  partialColumns: 2,
  accepts: () => true,
  result: (type, bytes) => ({ type, bytes }),
  create: (call) => new Edge(call, 'last_row'),
};
