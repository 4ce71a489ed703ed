/**
 * The time axes of a plan node. A table has one. A join has those of its inputs, unless its
 * condition makes them one. A subquery has its first timestamp column, or the times of several
 * joined tables if it selects them.
 */
import { SqlType } from '@tdnode/common';
import { conjunctsOf, fieldsIn, readsOnly, type Expr, type Exprs, type Field } from './expr.ts';
import {
  inputsOf,
  type JoinNode,
  type LogicalNode,
  type ProjectNode,
  type ScanNode,
} from './nodes.ts';
import { fieldOfScan, fieldsOf, isPerTable } from './properties.ts';

/** A time, and the values that belong to it. */
export interface TimeAxis {
  readonly time: Expr;
  /** The expressions that equal the time wherever they are not NULL, and the time itself. */
  readonly equal: readonly Expr[];
  readonly fields: ReadonlySet<Expr>;
  /** The tags and table names among the fields. */
  readonly tags: ReadonlySet<Expr>;
  /** Its rows describe those of another axis: they are joined to its tags, or only filter it. */
  readonly isLookUp: boolean;
  /** It is the right side of a semi or anti join. */
  readonly onlyFilters?: true;
  /** An outer join adds rows that lack this time. */
  readonly isOptional: boolean;
}

const known = new WeakMap<LogicalNode, readonly TimeAxis[]>();

/** The axes in the order of their tables. */
export function timeAxesOf(node: LogicalNode, exprs: Exprs): readonly TimeAxis[] {
  let axes = known.get(node);
  if (axes === undefined) known.set(node, (axes = derived(node, exprs)));
  return axes;
}

/** The axes whose fields the expressions read. */
export function axesReadBy(read: readonly Expr[], axes: readonly TimeAxis[]): TimeAxis[] {
  const fields = fieldsIn(read);
  return axes.filter((axis) => fields.some((field) => axis.fields.has(field)));
}

function derived(node: LogicalNode, exprs: Exprs): readonly TimeAxis[] {
  switch (node.kind) {
    case 'scan':
      return ofScan(node);
    case 'filter':
      return linked(timeAxesOf(node.input, exprs), conjunctsOf(node.condition), merged);
    case 'sort':
    case 'limit':
    case 'window':
      return timeAxesOf(node.input, exprs);
    case 'project':
      return ofProjection(node, exprs);
    case 'join':
      return ofJoin(node, exprs);
    case 'values':
    case 'aggregate':
    case 'fill':
    case 'sequence':
    case 'set':
      return ofFirstTime(node);
  }
}

function axisOf(time: Expr, fields: readonly Expr[], tags: readonly Expr[] = []): TimeAxis {
  const flags = { isLookUp: false, isOptional: false };
  return { time, equal: [time], fields: new Set(fields), tags: new Set(tags), ...flags };
}

function ofScan(scan: ScanNode): TimeAxis[] {
  const time = fieldOfScan(scan, 'time');
  const fields = [...scan.sources.keys()];
  const tags = scan.table.kind === 'normal' ? [] : fields.filter((one) => isPerTable(scan, one));
  return time === undefined ? [] : [axisOf(time, fields, tags)];
}

function ofFirstTime(node: LogicalNode): TimeAxis[] {
  const time = firstTimeOf(node);
  return time === undefined ? [] : [axisOf(time, fieldsOf(node))];
}

/** The first timestamp column of a node that holds instants, and does not pass on a tag. */
export function firstTimeOf(node: LogicalNode): Field | undefined {
  return fieldsOf(node).find(
    (field) =>
      field.type === SqlType.TIMESTAMP && field.logical === undefined && !isTag(node, field),
  );
}

/** Whether a field of the node passes on a tag or a table's name. */
export function isTag(node: LogicalNode, expr: Expr): boolean {
  if (node.kind === 'scan') return node.sources.has(expr) && isPerTable(node, expr);
  if (node.kind === 'set')
    return node.inputs.every(({ node: input, columns }) =>
      node.fields.some((field, i) => field === expr && isTag(input, columns[i]!)),
    );
  const named =
    node.kind === 'aggregate'
      ? [...node.keys, ...node.companions]
      : node.kind === 'project'
        ? node.outputs
        : [];
  const source = named.find(({ field }) => field === expr)?.expr ?? expr;
  return inputsOf(node).some((input) => isTag(input, source));
}

function ofProjection(node: ProjectNode, exprs: Exprs): readonly TimeAxis[] {
  const { input, outputs } = node;
  const [first] = ofFirstTime(node);
  if (first === undefined) return [];
  const within = (fields: ReadonlySet<Expr>): Field[] =>
    outputs.flatMap(({ field, expr }) =>
      expr.kind !== 'constant' && readsOnly(expr, fields) ? [field] : [],
    );
  const restate = exprs.mapper((part) => outputs.find(({ expr }) => expr === part)?.field);
  const kept = timeAxesOf(input, exprs).flatMap((axis): TimeAxis[] => {
    const equal = outputs.flatMap(({ field, expr }) => (axis.equal.includes(expr) ? [field] : []));
    if (equal.length === 0) return [];
    const own = restate(axis.time);
    const time = readsOnly(own, first.fields) ? own : equal[0]!;
    const { fields, tags } = axisOf(time, within(axis.fields), within(axis.tags));
    return [{ ...axis, time, equal: [...new Set([time, ...equal])], fields, tags }];
  });
  const ofFirst = kept.find(({ equal }) => equal.includes(first.time));
  if (ofFirst === undefined) return [first];
  return kept.length > 1 ? kept : [{ ...ofFirst, fields: first.fields, isLookUp: false }];
}

function ofJoin(node: JoinNode, exprs: Exprs): readonly TimeAxis[] {
  const { type, near, limit, condition } = node;
  const own = timeAxesOf(node.left, exprs);
  if (type === 'mark' || type === 'single') return own;
  if (near !== undefined) {
    // The right rows count as values at the time of their left row.
    const [driving = own[0]] = axesReadBy([near.left], own);
    const fields = new Set([...(driving?.fields ?? []), ...fieldsOf(node.right)]);
    return driving === undefined
      ? timeAxesOf(node.right, exprs)
      : own.map((axis) => (axis === driving ? { ...axis, fields } : axis));
  }
  const left = own.map((axis) => ({ ...axis, isOptional: axis.isOptional || type === 'full' }));
  const right = timeAxesOf(node.right, exprs).map((axis) => ({
    ...axis,
    isOptional: axis.isOptional || type !== 'inner',
    ...((type === 'anti' || limit !== undefined) && { isLookUp: true, onlyFilters: true as const }),
  }));
  const rightFields = new Set<Expr>(fieldsOf(node.right));
  const isAcross = (one: Expr): boolean =>
    new Set(fieldsIn([one]).map((field) => rightFields.has(field))).size === 2;
  const conditions = conjunctsOf(condition).filter((one) => type === 'inner' || isAcross(one));
  if (type !== 'full') return linked([...left, ...right], conditions, merged);
  return linked([...left, ...right], conditions, (a, b) => {
    const time = exprs.call('coalesce', [a.time, b.time]);
    const { equal, ...rest } = merged(a, b);
    return { ...rest, time, equal: [time, ...equal], isOptional: false };
  });
}

/** The axes of the rows that meet the conditions. */
function linked(
  axes: readonly TimeAxis[],
  conditions: readonly Expr[],
  merge: (a: TimeAxis, b: TimeAxis) => TimeAxis,
): readonly TimeAxis[] {
  let result = axes;
  for (const condition of axes.length > 1 ? conditions : []) {
    if (condition.kind !== 'call' || condition.name !== '=') continue;
    const sides = condition.args.map((arg) => axesReadBy([arg], result));
    const [a, b] = sides.map(([axis, other]) => (other === undefined ? axis : undefined));
    if (a === undefined || b === undefined || a === b) continue;
    const [x, y] = condition.args as readonly [Expr, Expr];
    const areEqual = a.equal.includes(x) && b.equal.includes(y);
    if (areEqual || (isTruncated(x, a) && isTruncated(y, b))) {
      const [first, second] = result.indexOf(a) < result.indexOf(b) ? [a, b] : [b, a];
      const one = merge(first, areEqual ? second : { ...second, equal: [], isOptional: true });
      result = result.flatMap((axis) => (axis === second ? [] : [axis === first ? one : axis]));
    } else if (readsOnly(x, a.tags) !== readsOnly(y, b.tags) && !a.onlyFilters && !b.onlyFilters) {
      const lookUp = readsOnly(x, a.tags) ? b : a;
      result = result.map((axis) => (axis === lookUp ? { ...axis, isLookUp: true } : axis));
    }
  }
  return result;
}

/** TDengine 3 also joins on `timetruncate` of both times. The first table then has the time. */
function isTruncated(expr: Expr, { equal }: TimeAxis): boolean {
  return expr.kind === 'call' && expr.name === 'timetruncate' && equal.includes(expr.args[0]!);
}

function merged(a: TimeAxis, b: TimeAxis): TimeAxis {
  return {
    time: a.isOptional && !b.isOptional ? b.time : a.time,
    equal: [...a.equal, ...b.equal],
    fields: new Set([...a.fields, ...b.fields]),
    tags: new Set([...a.tags, ...b.tags]),
    isLookUp: a.isLookUp && b.isLookUp,
    isOptional: a.isOptional && b.isOptional,
  };
}
