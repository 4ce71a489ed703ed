/** Vnodes can read in the order of time or of table names, so that the coordinator only merges. */
import { isSortedBy } from '../logical/properties.ts';
import { belowFilters } from './rule.ts';
import type { Rule } from './rule.ts';

export const sortIntoScan: Rule = (node) => {
  if (node.kind !== 'sort') return undefined;
  const [order] = node.keys;
  return belowFilters(node.input, (scan) => {
    if (scan.kind !== 'scan' || order === undefined) return undefined;
    const by = scan.sources.get(order.expr)?.kind;
    const isSupertable = scan.table.kind === 'stable';
    // The scan's existing order by another column would have to break the ties.
    const losesTies = isSupertable && scan.order !== undefined && scan.order.expr !== order.expr;
    if (losesTies || (by !== 'time' && (by !== 'tbname' || !isSupertable))) return undefined;
    const ordered = { ...scan, order };
    return isSortedBy(ordered, node.keys) ? ordered : undefined;
  });
};
