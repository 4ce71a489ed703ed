/**
 * Pushes series functions such as `diff` down to the vnodes, if they run per table of a scan.
 * Vnodes read every table in time order.
 */
import type { SeriesFragment } from '@tdnode/contracts';
import { fieldOfScan, isPerTable, separatesTables } from '../logical/properties.ts';
import { functionCallOf } from './aggregate-shape.ts';
import { gathered, overFields, selectorOf, type PushDown } from './lowering.ts';
import { openScan } from './push-scan.ts';

export const pushSeries: PushDown = (node, wanted, lowering) => {
  if (node.kind !== 'window' || !node.dropsEmptyRows || node.input.kind !== 'scan')
    return undefined;
  const { input: scan, partitionBy, orderBy, calls, limit, keepsFrom } = node;
  const isByTable =
    separatesTables(scan, partitionBy) && partitionBy.every((key) => isPerTable(scan, key));
  if (!isByTable || orderBy[0]?.expr !== fieldOfScan(scan, 'time')) return undefined;
  return overFields(wanted, lowering.exprs, (fields) => {
    const { columns, filter } = openScan(scan, lowering);
    const fragment: SeriesFragment = {
      kind: 'series',
      tables: selectorOf(scan.table),
      filter: filter.condition,
      functions: calls.map(({ name, args, parameters }) =>
        functionCallOf({ name, input: args[0], parameters, carries: false }, columns, true, false),
      ),
      types: calls.map(({ field }) => field.type),
      outputs: fields.map((field) => {
        const index = calls.findIndex((call) => call.field === field);
        return index < 0 ? columns.rowOutput(field) : { kind: 'series', index };
      }),
      scan: { columns: columns.list, from: filter.from, to: filter.to },
      limit,
      ...(keepsFrom !== undefined && { keepsFrom }),
      memoryBudgetBytes: lowering.environment.memoryBudgetBytes,
    };
    return gathered(scan, fragment, { kind: 'concat' }, fields, lowering);
  });
};
