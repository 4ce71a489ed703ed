/**
 * `distinct on (keys) … order by keys, ts` needs only the oldest or the newest row of each key. The
 * vnodes send candidates for it, and the sort and the limit choose among those.
 */
import { canFail, fieldsIn, isVolatile, newField, type Expr } from '../logical/expr.ts';
import { aggregated, type LogicalNode, type ScanNode } from '../logical/nodes.ts';
import { fieldOfScan, isPerTable } from '../logical/properties.ts';
import type { PushDown } from './lowering.ts';

export const pushDistinctOn: PushDown = (node, wanted, { exprs, lower }) => {
  if (node.kind !== 'limit' || node.keys.length === 0) return undefined;
  const { keys, rows, input: sort } = node;
  if (rows.limit !== 1 || rows.offset !== 0 || sort.kind !== 'sort') return undefined;
  const scan = sort.input;
  if (scan.kind !== 'scan' || keys.some((key) => isVolatile(key) || canFail(key))) return undefined;
  if ((sort.limit ?? scan.order ?? scan.limit ?? scan.tableLimit) !== undefined) return undefined;

  const time = fieldOfScan(scan, 'time');
  const sortedBy = sort.keys.map(({ expr }) => expr);
  if (time === undefined || !sortedBy.includes(time)) return undefined;
  const timeAt = sortedBy.indexOf(time);
  const nullTests = [...keys, time].map((expr) => exprs.call('is null', [expr]));
  const keepsTimeOrder = (expr: Expr): boolean =>
    keys.includes(expr) || nullTests.includes(expr) || isPerTable(scan, expr);
  if (!sortedBy.slice(0, timeAt).every(keepsTimeOrder)) return undefined;

  const among = (input: LogicalNode): LogicalNode => ({ ...node, input: { ...sort, input } });
  const rowKeys = keys.filter((key) => !isPerTable(scan, key));
  if (!sort.keys[timeAt]!.descending)
    return rowKeys.length === 0 ? lower(among({ ...scan, tableLimit: 1 }), wanted) : undefined;
  // Further sort keys decide between tables whose newest rows have the same time.
  const tables = timeAt + 1 < sortedBy.length ? [fieldOfScan(scan, 'tbname')!] : [];
  const needed = [...keys, ...sortedBy, ...wanted, ...tables];
  return lower(among(newestRows(scan, rowKeys, needed)), wanted);
};

/** The fields that `needed` reads, in the newest row for each value of their tags and of `rowKeys`. */
function newestRows(
  scan: ScanNode,
  rowKeys: readonly Expr[],
  needed: readonly Expr[],
): LogicalNode {
  const outputs = fieldsIn(needed).map((field) => ({ field, expr: newField(field.name, field) }));
  const tags = outputs.filter(({ field }) => isPerTable(scan, field));
  const keys = [
    ...tags.map(({ field, expr }) => ({ field: expr, expr: field })),
    ...rowKeys.map((expr) => ({ field: newField('key', expr), expr })),
  ];
  const calls = outputs
    .filter(({ field }) => !isPerTable(scan, field))
    .map(({ field, expr }) => ({
      field: expr,
      name: 'last_row',
      input: field,
      parameters: [],
      carries: false,
    }));
  const input = {
    ...aggregated(scan, keys, calls),
    time: fieldOfScan(scan, 'time'),
    followsTables: true,
    dropsEmptyRows: true,
  };
  return { kind: 'project', input, outputs };
}
