/** Lowers a sort. With a limit and directly over a scan, the vnodes first discard what they can. */
import type { TopRows } from '@tdnode/contracts';
import type { Expr } from '../logical/expr.ts';
import type { SortKey, SortNode } from '../logical/nodes.ts';
import { Layout, columnsOf, type Lowering, type PushDown } from './lowering.ts';
import type { PhysicalNode, Sort } from './nodes.ts';
import { pushScan } from './push-scan.ts';
import { MAX_TOP_ROWS } from '../tuning/thresholds.ts';

export function lowerSort(node: SortNode, wanted: readonly Expr[], lowering: Lowering): Sort {
  return sortOver(node, wanted, lowering, (columns) => lowering.lower(node.input, columns));
}

export const pushTop: PushDown = (node, wanted, lowering) => {
  if (node.kind !== 'sort' || node.input.kind !== 'scan') return undefined;
  const { input: scan, limit: count = Infinity } = node;
  if (count > MAX_TOP_ROWS.value || scan.tagsOnly || (scan.limit ?? scan.tableLimit) !== undefined)
    return undefined;
  // The sort is stable, so the order of the scan only breaks its ties.
  const sort = scan.order === undefined ? node : { ...node, keys: [...node.keys, scan.order] };
  return sortOver(sort, wanted, lowering, (columns, keys) =>
    pushScan({ ...scan, order: undefined }, columns, lowering, false, { count, keys }),
  );
};

function sortOver(
  node: SortNode,
  wanted: readonly Expr[],
  lowering: Lowering,
  inputOf: (columns: readonly Expr[], keys: TopRows['keys']) => PhysicalNode,
): Sort {
  const layout = new Layout();
  const shown = wanted.map((expr) => layout.add(expr));
  const keys = sortColumns(node.keys, layout, lowering);
  const input = inputOf(layout.exprs, keys);
  return { kind: 'sort', input, keys, shown, limit: node.limit, columns: columnsOf(wanted) };
}

/** `x is null, x` becomes one key, for which the statistics of `x` apply. */
function sortColumns(
  keys: readonly SortKey[],
  layout: Layout,
  { exprs }: Lowering,
): TopRows['keys'] {
  const placesNulls = (key: SortKey | undefined, next: SortKey | undefined): boolean =>
    key?.expr.kind === 'call' &&
    key.descending === next?.descending &&
    key.expr === exprs.call('is null', [next.expr]);
  return keys.flatMap((key, i) => {
    if (placesNulls(key, keys[i + 1])) return [];
    const { expr, descending } = key;
    return [{ column: layout.add(expr), descending, nullsHigh: placesNulls(keys[i - 1], key) }];
  });
}
