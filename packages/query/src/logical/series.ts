/**
 * The series of a plan node's rows. A series is the rows of one stored table, or the results of an
 * aggregate for one combination of tags. Functions such as `increase` never step from one to another.
 */
import { findFunction } from '../functions/table.ts';
import { fieldsIn, newField, type Expr, type Exprs, type Field } from './expr.ts';
import type {
  AggregateCall,
  JoinNode,
  LogicalNode,
  ProjectNode,
  ScanNode,
  SetNode,
} from './nodes.ts';
import { fieldOfScan, fieldsOf } from './properties.ts';
import { isTag } from './time-axes.ts';

/** Whether the call continues from the previous row of a series. */
export function looksBack({ name, carries }: AggregateCall): boolean {
  return carries || findFunction(name)!.consecutive !== undefined;
}

/** Whether the call takes a row's value to hold until the next row. */
export function holdsValues({ name, carries }: AggregateCall): boolean {
  return carries || findFunction(name)!.consecutive === 'spans';
}

/** The scan whose rows a node passes on, each at most once. */
export interface StoredRows {
  readonly scan: ScanNode;
  /** The node gives them an order of its own. */
  readonly isSorted: boolean;
}

/** Undefined if the node combines, repeats or makes rows. */
export function storedRowsOf(node: LogicalNode): StoredRows | undefined {
  switch (node.kind) {
    case 'scan':
      return { scan: node, isSorted: false };
    case 'project':
    case 'filter':
    case 'limit':
      return storedRowsOf(node.input);
    case 'sort':
    case 'window': {
      const rows = storedRowsOf(node.input);
      return rows && { ...rows, isSorted: true };
    }
    case 'join':
      return isSubqueryJoin(node) ? storedRowsOf(node.left) : undefined;
    case 'values':
    case 'aggregate':
    case 'fill':
    case 'sequence':
    case 'set':
      return undefined;
  }
}

/** A node with the fields that tell its series apart; none if it has only one. */
export interface WithSeries {
  readonly node: LogicalNode;
  readonly series: readonly Field[];
}

interface Search {
  /** Over a join, the series are those of the sides that these expressions read. */
  readonly values: readonly Expr[];
  /** Other rows will be added to the node's, so even a single table must be named. */
  readonly isInUnion: boolean;
  readonly exprs: Exprs;
}

/** Extends the projections in a node, so that it also produces the series of these values. */
export function withSeries(node: LogicalNode, values: readonly Expr[], exprs: Exprs): WithSeries {
  return carry(node, { values, isInUnion: false, exprs });
}

/** Like `withSeries`, without the fields that are among the keys. Undefined if each group has one series. */
export function withSeriesInGroups(
  node: LogicalNode,
  keys: readonly Expr[],
  values: readonly Expr[],
  exprs: Exprs,
): WithSeries | undefined {
  const carried = withSeries(node, values, exprs);
  const series = carried.series.filter((field) => !keys.includes(field));
  return series.length === 0 ? undefined : { node: carried.node, series };
}

function carry(node: LogicalNode, search: Search): WithSeries {
  switch (node.kind) {
    case 'scan': {
      const isNamed = node.table.kind === 'stable' || search.isInUnion;
      return { node, series: isNamed ? fieldsIn([fieldOfScan(node, 'tbname')!]) : [] };
    }
    case 'values':
      return { node, series: [] };
    case 'aggregate': {
      const keys = node.keys.map(({ field }) => field);
      return { node, series: keys.filter((key) => isTag(node, key)) };
    }
    case 'fill':
      return { node, series: node.keys.filter((key) => isTag(node, key)) };
    case 'filter':
    case 'sort':
    case 'limit':
    case 'sequence':
    case 'window': {
      const { node: input, series } = carry(node.input, search);
      return { node: { ...node, input }, series };
    }
    case 'project':
      return carryThroughProjection(node, search);
    case 'join':
      return carryThroughJoin(node, search);
    case 'set':
      // The other operators compare rows by all their fields, so they cannot take another.
      return node.operator === 'union' ? carryThroughUnion(node, search) : { node, series: [] };
  }
}

function carryThroughProjection(node: ProjectNode, search: Search): WithSeries {
  const read = new Set(fieldsIn(search.values));
  const values = node.outputs.filter(({ field }) => read.has(field)).map(({ expr }) => expr);
  const below = carry(node.input, { ...search, values });
  const outputs = [...node.outputs];
  const series = below.series.map((expr) => {
    // In a union, do not reuse a selected output: a union matches the series of its inputs by name,
    // which an alias would change.
    const selected = search.isInUnion ? undefined : outputs.find((one) => one.expr === expr);
    if (selected !== undefined) return selected.field;
    const field = newField(expr.name, expr);
    outputs.push({ field, expr });
    return field;
  });
  return { node: { ...node, input: below.node, outputs }, series };
}

function carryThroughJoin(node: JoinNode, search: Search): WithSeries {
  const read = new Set(fieldsIn(search.values));
  const isRead = (side: LogicalNode): boolean => fieldsOf(side).some((field) => read.has(field));
  const followsRight = !isSubqueryJoin(node) && isRead(node.right);
  const followsLeft = !followsRight || isRead(node.left);
  const left = followsLeft ? carry(node.left, search) : { node: node.left, series: [] };
  const right = followsRight ? carry(node.right, search) : { node: node.right, series: [] };
  return {
    node: { ...node, left: left.node, right: right.node },
    series: [...left.series, ...right.series],
  };
}

/** Inputs share the fields of equal names and types, so a table that is in several of them stays one series. */
function carryThroughUnion(node: SetNode, { values, exprs }: Search): WithSeries {
  const read = new Set(fieldsIn(values));
  const shared = new Map<string, Field>();
  const carried = node.inputs.map(({ node: input, columns }) => {
    const own = columns.filter((_, i) => read.has(node.fields[i]!));
    const below = carry(input, { values: own, isInUnion: true, exprs });
    const byKey = new Map(below.series.map((one, i) => [`${i} ${one.name} ${one.type}`, one]));
    for (const [key, field] of byKey) shared.set(key, newField(field.name, field));
    return { input: below.node, columns, byKey };
  });
  const inputs = carried.map(({ input, columns, byKey }) => {
    const added = [...shared].map(([key, field]) => byKey.get(key) ?? exprs.constant(null, field));
    return { node: input, columns: [...columns, ...added] };
  });
  const series = [...shared.values()];
  return { node: { ...node, fields: [...node.fields, ...series], inputs }, series };
}

/** Such a join only adds a subquery's value to each left row. */
function isSubqueryJoin({ type }: JoinNode): boolean {
  return type === 'mark' || type === 'single';
}
