/**
 * Derived properties of a logical node: its fields, their nullability, and the order of its rows.
 */
import { findFunction } from '../functions/table.ts';
import { keepsRightRows } from '../types/metadata.ts';
import { conjunctsOf, fieldsIn, isVolatile, notNullOperand } from './expr.ts';
import type { Expr, Field, Named } from './expr.ts';
import type { AggregateNode, LogicalNode, ScanNode, SortKey } from './nodes.ts';

/** The fields that a node produces. */
export function fieldsOf(node: LogicalNode): Field[] {
  switch (node.kind) {
    case 'scan':
      return fieldsIn([...node.sources.keys()]);
    case 'values':
    case 'set':
      return [...node.fields];
    case 'project':
      return node.outputs.map(({ field }) => field);
    case 'aggregate': {
      const { keys, calls, companions, window } = node;
      const fields = [...keys, ...calls, ...companions].map(({ field }) => field);
      return window === undefined ? fields : [...fields, window.start, window.end];
    }
    case 'sequence':
      return [...fieldsOf(node.input), node.field];
    case 'window':
      return [...fieldsOf(node.input), ...node.calls.map(({ field }) => field)];
    case 'join': {
      if (node.mark !== undefined) return [...fieldsOf(node.left), node.mark.field];
      const fields = [...fieldsOf(node.left), ...fieldsOf(node.right)];
      return node.rowNumber === undefined ? fields : [...fields, node.rowNumber];
    }
    default:
      return fieldsOf(node.input);
  }
}

/**
 * A set that includes every field that any node of a plan reads. It walks the plan's objects
 * generically, so it has those objects too.
 */
export function fieldsReadIn(plan: object): ReadonlySet<object> {
  const parts = new Set<object>([plan]);
  for (const part of parts)
    for (const [name, value] of Object.entries(part) as [string, unknown][]) {
      const isDefinition = name === 'field' || name === 'sources' || name === 'table';
      if (typeof value !== 'object' || value === null || isDefinition) continue;
      if (name !== 'rows' && name !== 'value') parts.add(value);
    }
  return parts;
}

/** Whether the expression is a field of the node that is never NULL. */
export function isNeverNull(node: LogicalNode, expr: Expr): boolean {
  switch (node.kind) {
    case 'scan': {
      const kind = node.sources.get(expr)?.kind;
      return kind === 'time' || kind === 'tbname' || excludesNull(node.filter, expr);
    }
    case 'values':
      return false;
    case 'filter':
      return excludesNull(node.condition, expr) || isNeverNull(node.input, expr);
    case 'project':
      return isNeverNullOf(node.input, node.outputs, expr);
    case 'aggregate':
      return isBound(node, expr) || isNeverNullOf(node.input, node.keys, expr);
    case 'fill':
      return isBound(node, expr);
    case 'join':
      if (keepsRightRows(node.type)) return false;
      return (
        isNeverNull(node.left, expr) || (node.type === 'inner' && isNeverNull(node.right, expr))
      );
    case 'set': {
      const at = node.fields.findIndex((field) => field === expr);
      return at >= 0 && node.inputs.every((input) => isNeverNull(input.node, input.columns[at]!));
    }
    default:
      return isNeverNull(node.input, expr);
  }
}

function excludesNull(condition: Expr | undefined, expr: Expr): boolean {
  return conjunctsOf(condition).some((one) => notNullOperand(one) === expr);
}

function isNeverNullOf(input: LogicalNode, outputs: readonly Named[], expr: Expr): boolean {
  const output = outputs.find(({ field }) => field === expr);
  return output !== undefined && isNeverNull(input, output.expr);
}

function isBound({ window }: Pick<AggregateNode, 'window'>, expr: Expr): boolean {
  return expr === window?.start || expr === window?.end;
}

/**
 * Rows with equal `groups` are contiguous and sorted by `keys`. The groups are in no known order.
 */
export interface RowOrder {
  /** Empty: all rows are sorted by `keys`. */
  readonly groups: readonly Expr[];
  readonly keys: readonly SortKey[];
  /** No two rows of a group have equal keys. */
  readonly isUnique: boolean;
}

const UNORDERED: RowOrder = { groups: [], keys: [], isUnique: false };

/** The order in which a node produces its rows. */
export function orderOf(node: LogicalNode): RowOrder {
  switch (node.kind) {
    case 'scan':
      return orderOfScan(node);
    case 'sort':
      return { groups: [], keys: node.keys, isUnique: false };
    case 'project':
      return renamed(orderOf(node.input), node.outputs);
    case 'aggregate':
      return orderOfAggregate(node);
    case 'window': {
      const { partitionBy, orderBy } = node;
      return { groups: partitionBy, keys: orderBy, isUnique: false };
    }
    case 'join': {
      if (keepsRightRows(node.type)) return UNORDERED;
      const order = orderOf(node.left);
      const hasOneMatch = node.merge !== undefined && isUniqueBy(node.right, node.merge.right);
      return hasOneMatch ? order : { ...order, isUnique: false };
    }
    case 'sequence':
      return { ...orderOf(node.input), isUnique: false };
    case 'fill': {
      const { groups, keys, isUnique } = orderOf(node.input);
      return { groups, keys, isUnique };
    }
    case 'values':
    case 'set':
      return UNORDERED;
    default:
      return orderOf(node.input);
  }
}

/** Whether the rows are sorted by the expression and no two have the same value of it. */
export function isUniqueBy(node: LogicalNode, expr: Expr): boolean {
  const { groups, keys, isUnique } = orderOf(node);
  return isUnique && groups.length === 0 && keys.length === 1 && keys[0]!.expr === expr;
}

/** Whether the rows already are in this order. */
export function isSortedBy(node: LogicalNode, wanted: readonly SortKey[]): boolean {
  const { groups, keys, isUnique } = orderOf(node);
  if (groups.length > 0 || (wanted.length > keys.length && !isUnique)) return false;
  return keys
    .slice(0, wanted.length)
    .every(
      ({ expr, descending }, i) => expr === wanted[i]!.expr && descending === wanted[i]!.descending,
    );
}

/** The field of a scan that holds the time, or the table's name. */
export function fieldOfScan({ sources }: ScanNode, kind: 'time' | 'tbname'): Expr | undefined {
  for (const [field, source] of sources) if (source.kind === kind) return field;
  return undefined;
}

/** Whether the expression has one value for all rows of a table. */
export function isPerTable({ sources }: Pick<ScanNode, 'sources'>, expr: Expr): boolean {
  const isOfTable = (field: Field): boolean => {
    const kind = sources.get(field)?.kind;
    return kind === 'tag' || kind === 'tbname';
  };
  return !isVolatile(expr) && fieldsIn([expr]).every(isOfTable);
}

/** Whether all rows with equal keys come from one table. */
export function separatesTables(scan: ScanNode, keys: readonly Expr[]): boolean {
  return (
    scan.table.kind !== 'stable' || keys.some((key) => scan.sources.get(key)?.kind === 'tbname')
  );
}

function orderOfScan(scan: ScanNode): RowOrder {
  const { order, table } = scan;
  const time = fieldOfScan(scan, 'time');
  if (time === undefined)
    return order === undefined ? UNORDERED : { groups: [], keys: [order], isUnique: true };
  const ascending = { expr: time, descending: false };
  if (table.kind !== 'stable') return { groups: [], keys: [order ?? ascending], isUnique: true };
  if (order === undefined)
    return { groups: [fieldOfScan(scan, 'tbname')!], keys: [ascending], isUnique: true };
  const isByTime = order.expr === time;
  return { groups: [], keys: isByTime ? [order] : [order, ascending], isUnique: !isByTime };
}

function orderOfAggregate({ keys, window, order, calls }: AggregateNode): RowOrder {
  if (order.isFree === true) return UNORDERED;
  const fields = keys.map(({ field }) => field);
  const starts =
    window === undefined ? [] : [{ expr: window.start, descending: order.windowsDescending }];
  const hasEntries = calls.some(({ name }) => findFunction(name)?.family === 'entries');
  // Windows that depend on the rows may start at the same time.
  const isUnique =
    !hasEntries &&
    (window === undefined ||
      !('state' in window.shape || window.shape.kind === 'event' || window.shape.kind === 'count'));
  if (order.groups === 'appearance') return { groups: fields, keys: starts, isUnique };
  const descending = order.groups === 'descending';
  return {
    groups: [],
    keys: [...fields.map((expr) => ({ expr, descending })), ...starts],
    isUnique,
  };
}

/** The order in terms of a projection's outputs, as far as they can express it. */
function renamed({ groups, keys, isUnique }: RowOrder, outputs: readonly Named[]): RowOrder {
  const fieldOf = (wanted: Expr): Field | undefined =>
    outputs.find(({ expr }) => expr === wanted)?.field;
  const newGroups = groups.flatMap((expr) => fieldOf(expr) ?? []);
  if (newGroups.length < groups.length) return UNORDERED;
  const newKeys: SortKey[] = [];
  for (const { expr, descending } of keys) {
    const field = fieldOf(expr);
    if (field === undefined) return { groups: newGroups, keys: newKeys, isUnique: false };
    newKeys.push({ expr: field, descending });
  }
  return { groups: newGroups, keys: newKeys, isUnique };
}
