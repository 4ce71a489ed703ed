/**
 * Pushes a scan down as a rows or tags fragment, with its filter, order, limit and output
 * expressions.
 */
import type { RowsFragment, TagsFragment, TopRows } from '@tdnode/contracts';
import { conjunctsOf, type Expr } from '../logical/expr.ts';
import type { ScanNode } from '../logical/nodes.ts';
import { fieldOfScan } from '../logical/properties.ts';
import { FragmentColumns } from './fragment-columns.ts';
import { gathered, selectorOf, type Lowering } from './lowering.ts';
import type { Gather } from './nodes.ts';
import { scanFilterOf, type ScanFilter } from './scan-filter.ts';

/**
 * The filter of a fragment over a scan, and the fragment's columns, starting with those of the
 * filter.
 */
export function openScan(
  scan: ScanNode,
  { exprs }: Lowering,
): { readonly columns: FragmentColumns; readonly filter: ScanFilter } {
  const columns = new FragmentColumns(scan.sources, exprs);
  return {
    columns,
    filter: scanFilterOf(
      conjunctsOf(scan.filter),
      fieldOfScan(scan, 'time'),
      columns,
      scan.tagsOnly,
    ),
  };
}

/**
 * `skipsRepeats`: in a scan of one tag, the parent needs each value only once. `top`: the parent
 * needs only these rows.
 */
export function pushScan(
  scan: ScanNode,
  wanted: readonly Expr[],
  lowering: Lowering,
  skipsRepeats = false,
  top?: TopRows,
): Gather {
  const { table, order, limit, tableLimit, near } = scan;
  const { columns, filter } = openScan(scan, lowering);
  // One table is read in time order anyway: only several need a key to be merged by.
  const key = table.kind === 'stable' ? order : undefined;
  const outputs = key === undefined ? wanted : [...wanted, key.expr];
  const descending = order?.descending ?? false;
  const merge: Gather['merge'] =
    key === undefined ? { kind: 'concat' } : { kind: 'ordered', descending, limit };
  const by =
    key === undefined ? 'none' : scan.sources.get(key.expr)?.kind === 'time' ? 'time' : 'name';
  const tables = selectorOf(table);
  const { memoryBudgetBytes } = lowering.environment;
  if (scan.tagsOnly) {
    const fragment: TagsFragment = {
      kind: 'tags',
      tables,
      filter: filter.condition,
      outputs: outputs.map((expr) => columns.tagOutput(expr)),
      distinct: skipsRepeats,
      order: key === undefined ? 'none' : 'name',
      descending,
      limit,
      memoryBudgetBytes,
    };
    return gathered(scan, fragment, merge, wanted, lowering);
  }
  const fragment: RowsFragment = {
    kind: 'rows',
    tables,
    filter: filter.condition,
    scan: { columns: columns.list, from: filter.from, to: filter.to },
    outputs: outputs.map((expr) => columns.rowOutput(expr)),
    order: by,
    descending,
    limit,
    tableLimit,
    memoryBudgetBytes,
    ...(near !== undefined && { near }),
  };
  return gathered(
    scan,
    top === undefined ? fragment : { ...fragment, top },
    merge,
    wanted,
    lowering,
  );
}
