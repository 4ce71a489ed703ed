/**
 * Compiles the select list to rows. In InfluxQL each call is a separate series, and arithmetic
 * joins these by time. Calls that can share their input become one branch of the query, and most
 * selects have only one. Pure.
 */
import {
  arePointwise,
  familyOf,
  keyOf,
  operandsOf,
  SELECTORS,
  type Operand,
} from '../functions.ts';
import { InfluxQueryError } from '../query-error.ts';
import type { Call, Expression, Reference } from '../syntax.ts';
import type { TimeRange } from '../time-range.ts';
import { accepted, aggregateRows, inputOf, selectorRows } from './aggregates.ts';
import { hasAny, NEVER } from './condition.ts';
import { integralRows } from './integral.ts';
import { columnsSql, filtered, over, type Rows, type Scope } from './rows.ts';
import { distinctRows, extremeRows, sampleRows } from './selectors.ts';
import { scopeOfArgument, transformRows } from './transforms.ts';
import { isNull, isNumeric, NULL, valueOf, type Value } from './values.ts';

/** The points of a select in a time range that meet its condition, with a value for each reference. */
export type PointSource = (references: readonly Reference[], range: TimeRange) => Rows;

/** Rows with a value for each of these operands. */
interface Branch {
  readonly operands: readonly Operand[];
  readonly rows: Rows;
}

/** The only call of the expressions, if it picks points. */
function selectorOf(operands: readonly Operand[]): Call | undefined {
  const [call, other] = operands.filter((one) => one.kind === 'call');
  return other === undefined && SELECTORS.has(call?.name ?? '') ? call : undefined;
}

/** Throws InfluxQueryError for unknown functions and for columns that cannot be combined. */
export function checkColumns(columns: readonly Expression[]): void {
  const visit = (expressions: readonly Expression[]): void => {
    for (const operand of operandsOf(expressions)) if (operand.kind === 'call') visit(operand.args);
  };
  visit(columns);
  if (columns.some((column) => operandsOf([column]).length === 0))
    throw new InfluxQueryError('field must contain at least one variable');
  const hasReference = columns.some(({ kind }) => kind === 'reference');
  if (hasReference && !arePointwise(columns) && selectorOf(operandsOf(columns)) === undefined)
    throw new InfluxQueryError('mixing aggregate and non-aggregate queries is not supported');
}

/** The rows of a select list, in no particular order. Throws InfluxQueryError. */
export function columnRows(
  columns: readonly Expression[],
  points: PointSource,
  scope: Scope,
): Rows {
  const operands = operandsOf(columns);
  const selector = selectorOf(operands);
  const branch =
    selector === undefined
      ? joined(operands, points, scope)
      : picked(
          selector,
          operands.filter((one) => one !== selector),
          points,
          scope,
        );
  return computed(columns, branch, scope, () => true);
}

/** The values of a call's arguments. */
function argumentRows(args: readonly Expression[], points: PointSource, scope: Scope): Rows {
  const operands = operandsOf(args);
  const branch = operands.every((one) => one.kind === 'reference')
    ? { operands, rows: points(operands, scope.range) }
    : joined(operands, points, scope);
  return computed(args, branch, scope, (operand) => isFilledWindow(operand, scope));
}

/** The tags of a measurement are not values that a function could take. */
function withoutTags(rows: Rows, args: number): Rows {
  if (!rows.isStored) return rows;
  return { ...rows, values: rows.values.map((one, i) => (i < args && one.isTag ? NULL : one)) };
}

function isFilledWindow(operand: Operand, { windows }: Scope): boolean {
  return windows !== undefined && operand.kind === 'call' && familyOf(operand) === 'aggregate';
}

/** Applies arithmetic to the operands of a branch, after `fill(number)` to those that `fills` names. */
function computed(
  expressions: readonly Expression[],
  { operands, rows }: Branch,
  scope: Scope,
  fills: (operand: Operand) => boolean,
): Rows {
  const { fill } = scope;
  const values = new Map(
    operands.map((operand, i) => {
      const value = rows.values[i]!;
      const takesFill = isNumeric(value.kind) ? fills(operand) : isFilledWindow(operand, scope);
      return [keyOf(operand), typeof fill === 'number' && takesFill ? orElse(value, fill) : value];
    }),
  );
  return {
    ...rows,
    values: expressions.map((one) => valueOf(one, (operand) => values.get(keyOf(operand))!)),
  };
}

function orElse(value: Value, fill: number): Value {
  const { sql, kind, isTag, isFilled } = value;
  if (kind === undefined || isTag === true || isFilled === true) return value;
  const whole = `(${BigInt(Math.trunc(fill))})`;
  const constants = {
    float: `(${fill})`,
    integer: whole,
    unsigned: whole,
    string: "''",
    boolean: 'false',
  };
  return { sql: isNull(value) ? constants[kind] : `coalesce(${sql}, ${constants[kind]})`, kind };
}

/** A call that needs a branch of its own. `beside` are other values of the points that it picks. */
function picked(call: Call, beside: readonly Operand[], points: PointSource, scope: Scope): Branch {
  const operands = [call, ...beside];
  const tags = call.name === 'top' || call.name === 'bottom' ? call.args.slice(1, -1) : [];
  const input = withoutTags(argumentRows([call.args[0]!, ...beside, ...tags], points, scope), 1);
  if (familyOf(call) === 'aggregate') return { operands, rows: selectorRows(call, input, scope) };
  if (isNull(accepted(call, input.values[0]!)))
    return { operands, rows: filtered({ ...input, values: operands.map(() => NULL) }, NEVER) };
  if (call.name === 'integral') return { operands, rows: integralRows(call, input, scope) };
  if (call.name === 'distinct') return { operands, rows: distinctRows(input, scope) };
  return {
    operands,
    rows: (call.name === 'sample' ? sampleRows : extremeRows)(call, input, scope),
  };
}

/** Equal for operands that can be computed from the same rows. */
function branchKey(operand: Operand): string {
  if (operand.kind === 'reference') return 'points';
  const family = familyOf(operand);
  const input = inputOf(operand);
  const isPointwise = arePointwise([input]);
  if (family === 'transform') return `${operand.name === 'cumulative_sum'} ${isPointwise}`;
  return family === 'aggregate' && isPointwise ? 'aggregates' : keyOf(operand);
}

function branchOf(operands: readonly Operand[], points: PointSource, scope: Scope): Branch {
  if (operands.every((one) => one.kind === 'reference')) {
    const rows = points(operands, scope.range);
    // A point needs one of the fields, while a subquery keeps all its rows.
    const fields = rows.values.filter(({ isTag }) => !rows.isStored || isTag !== true);
    const isKnown = !rows.isStored && !fields.every(isNull);
    return { operands, rows: isKnown ? rows : filtered(rows, hasAny(fields)) };
  }
  const calls = operands as readonly Call[];
  const first = calls[0]!;
  const family = familyOf(first);
  if (family !== 'aggregate' && family !== 'transform') return picked(first, [], points, scope);
  const inner = family === 'transform' ? scopeOfArgument(first, scope) : scope;
  const input = withoutTags(argumentRows(calls.map(inputOf), points, inner), calls.length);
  return {
    operands,
    rows: (family === 'transform' ? transformRows : aggregateRows)(calls, input, scope),
  };
}

/** The branches of the operands, with their values of one series and time in one row. */
function joined(operands: readonly Operand[], points: PointSource, scope: Scope): Branch {
  const groups = Map.groupBy(operands, (operand) => branchKey(operand));
  const branches = Array.from(groups.values(), (group) => branchOf(group, points, scope));
  if (branches.length === 1) return branches[0]!;
  const { query } = scope;
  const hasUniqueTimes = branches.every(({ rows }) => rows.hasUniqueTimes);
  const all = query.union(
    branches.map(({ operands: own, rows }) => {
      // Rows with equal times are paired in their order.
      const sql = rows.hasUniqueTimes ? '1' : `row_number() ${over(rows, '', [rows.time])}`;
      const values = operands.map((operand) => rows.values[own.indexOf(operand)] ?? NULL);
      return { ...rows, values: [{ sql, kind: 'integer' }, ...values] };
    }),
  );
  const [number, ...values] = all.values;
  const merged = values.map((one) => (isNull(one) ? one : { ...one, sql: `max(${one.sql})` }));
  const keys = [...columnsSql(all.keys), all.time, number!.sql];
  const clauses = ` group by ${keys.join(', ')} order by ${keys.join(', ')}`;
  return { operands, rows: query.step({ ...all, values: merged, hasUniqueTimes }, clauses) };
}
