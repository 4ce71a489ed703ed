/** `count(*)` over a scan of tags is the number of tables, which a vnode knows without listing them. */
import type { CountTablesFragment } from '@tdnode/contracts';
import { aggregateMergeOf } from './aggregate-shape.ts';
import { gathered, overFields, selectorOf, type PushDown } from './lowering.ts';
import { openScan } from './push-scan.ts';

export const pushTableCount: PushDown = (node, wanted, lowering) => {
  if (node.kind !== 'aggregate' || node.input.kind !== 'scan' || !node.input.tagsOnly)
    return undefined;
  if (node.keys.length > 0 || node.calls.some(({ input }) => input !== undefined)) return undefined;
  const scan = node.input;
  return overFields(wanted, lowering.exprs, (fields) => {
    const { columns, filter } = openScan(scan, lowering);
    const merge = aggregateMergeOf(node, fields, columns, [], false);
    const fragment: CountTablesFragment = {
      kind: 'count-tables',
      tables: selectorOf(scan.table),
      filter: filter.condition,
      functions: merge.shape.functions.length,
      memoryBudgetBytes: lowering.environment.memoryBudgetBytes,
    };
    return gathered(scan, fragment, merge, fields, lowering);
  });
};
