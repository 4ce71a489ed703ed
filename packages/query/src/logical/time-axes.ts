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
  /** Tables are joined on this time, which suggests that they hold series. */
  readonly isShared: boolean;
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
  const flags = { isLookUp: false, isShared: false, isOptional: false };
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
  const { type, near, keepsRightTime = false, limit, condition } = node;
  const own = timeAxesOf(node.left, exprs);
  if (type === 'mark' || type === 'single') return own;
  if (near !== undefined && !keepsRightTime) {
    // The right rows count as values at the time of their left row.
    const [driving = own[0]] = axesReadBy([near.left], own);
    const fields = new Set([...(driving?.fields ?? []), ...fieldsOf(node.right)]);
    return driving === undefined
      ? timeAxesOf(node.right, exprs)
      : own.map((axis) => (axis === driving ? { ...axis, fields } : axis));
  }
  const left = own.map((axis) => ({ ...axis, isOptional: axis.isOptional || type === 'full' }));
  const onlyFilters = type === 'anti' || (limit !== undefined && !keepsRightTime);
  const right = timeAxesOf(node.right, exprs).map((axis) => ({
    ...axis,
    isOptional: axis.isOptional || type !== 'inner',
    ...(onlyFilters && { isLookUp: true, onlyFilters: true as const }),
  }));
  const rightFields = new Set<Expr>(fieldsOf(node.right));
  const isAcross = (one: Expr): boolean =>
    new Set(fieldsIn([one]).map((field) => rightFields.has(field))).size === 2;
  // An outer join keeps rows that fail its condition, so that says nothing about one side alone.
  const conditions = conjunctsOf(condition).filter((one) => type === 'inner' || isAcross(one));
  if (type !== 'full') return linked([...left, ...right], conditions, merged);
  // Either side of a full join may be missing, so the shared time is that of the other.
  return linked([...left, ...right], conditions, (a, b) => {
    const time = exprs.call('coalesce', [a.time, b.time]);
    const { equal, ...rest } = merged(a, b);
    return { ...rest, time, equal: [time, ...equal], isOptional: false };
  });
}

type Merge = (first: TimeAxis, second: TimeAxis) => TimeAxis;

/** One side of an equality, and the only axis whose fields it reads. */
interface Operand {
  readonly expr: Expr;
  readonly axis: TimeAxis;
}

/** The axes of the rows that meet the conditions. Only equalities between two axes change them. */
function linked(
  axes: readonly TimeAxis[],
  conditions: readonly Expr[],
  merge: Merge,
): readonly TimeAxis[] {
  if (axes.length < 2) return axes;
  let result = axes;
  for (const condition of conditions) {
    if (condition.kind !== 'call' || condition.name !== '=') continue;
    const [left, right] = condition.args.map((expr) => asOperand(expr, result));
    if (left === undefined || right === undefined || left.axis === right.axis) continue;
    const isInOrder = result.indexOf(left.axis) < result.indexOf(right.axis);
    result = isInOrder ? equated(result, left, right, merge) : equated(result, right, left, merge);
  }
  return result;
}

function asOperand(expr: Expr, axes: readonly TimeAxis[]): Operand | undefined {
  const read = axesReadBy([expr], axes);
  return read.length === 1 ? { expr, axis: read[0]! } : undefined;
}

/** The axes of the rows in which two operands are equal. `first` is of the earlier table. */
function equated(
  axes: readonly TimeAxis[],
  first: Operand,
  second: Operand,
  merge: Merge,
): readonly TimeAxis[] {
  const replaceBoth = (shared: TimeAxis): TimeAxis[] =>
    axes.with(axes.indexOf(first.axis), shared).filter((axis) => axis !== second.axis);

  // `a.ts = b.ts`: the tables share one time.
  if (isTime(first) && isTime(second)) return replaceBoth(merge(first.axis, second.axis));

  // TDengine 3's `timetruncate(a.ts, 1s) = timetruncate(b.ts, 1s)`: the times differ, and that of
  // the first table counts for both.
  if (isTruncatedTime(first) && isTruncatedTime(second))
    return replaceBoth(merge(first.axis, { ...second.axis, equal: [], isOptional: true }));

  // `meters.location = sites.name`, a tag and a column: the rows of `sites` describe the meters.
  const onlyFilters = first.axis.onlyFilters ?? second.axis.onlyFilters;
  if (onlyFilters || readsOnlyTags(first) === readsOnlyTags(second)) return axes;
  const lookUp = readsOnlyTags(first) ? second.axis : first.axis;
  return axes.with(axes.indexOf(lookUp), { ...lookUp, isLookUp: true });
}

function isTime({ expr, axis }: Operand): boolean {
  return axis.equal.includes(expr);
}

function isTruncatedTime({ expr, axis }: Operand): boolean {
  return expr.kind === 'call' && expr.name === 'timetruncate' && axis.equal.includes(expr.args[0]!);
}

function readsOnlyTags({ expr, axis }: Operand): boolean {
  return readsOnly(expr, axis.tags);
}

function merged(a: TimeAxis, b: TimeAxis): TimeAxis {
  const onlyFilters = a.onlyFilters ?? b.onlyFilters;
  return {
    time: a.isOptional && !b.isOptional ? b.time : a.time,
    equal: [...a.equal, ...b.equal],
    fields: new Set([...a.fields, ...b.fields]),
    tags: new Set([...a.tags, ...b.tags]),
    // A join to tags counts alike before and after the join on time.
    isLookUp: onlyFilters ? a.isLookUp && b.isLookUp : a.isLookUp || b.isLookUp,
    isShared: a.isShared || b.isShared || !onlyFilters,
    isOptional: a.isOptional && b.isOptional,
  };
}
