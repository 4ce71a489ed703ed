/**
 * In dialect 2, arithmetic on integers has the type DOUBLE, which rounds beyond 2⁵³. So the binder
 * computes in integers, and wraps the result in `as double`. Whatever needs all digits, such as
 * further arithmetic, a comparison or a key, takes the integer out again: its *exact form*.
 */
import { SqlType } from '@tdnode/common';
import type { Expression } from '@tdnode/sql';
import { isIntegral } from '../functions/types.ts';
import { newField, type Expr, type Exprs, type Field } from '../logical/expr.ts';
import type { LogicalNode, SetNode } from '../logical/nodes.ts';
import { asDouble } from '../scalar/cast.ts';
import { findScalar } from '../scalar/table.ts';
import { BIGINT, commonType, DOUBLE, isInteger } from '../scalar/value-types.ts';
import { foldNumber } from './constant.ts';
import type { BoundCall, BoundQuery } from './context.ts';

/** Gives an integer the type DOUBLE. */
export function shownAsDouble(integer: Expr, exprs: Exprs): Expr {
  // The call would be folded, which leaves no exact form.
  const isLongConstant = integer.kind === 'constant' && typeof integer.value === 'bigint';
  return isLongConstant ? integer : exprs.call(asDouble.name, [integer], DOUBLE);
}

export function isShownAsDouble(value: Expr): boolean {
  return value.kind === 'call' && value.name === asDouble.name;
}

/** The integer behind a value that is shown as a DOUBLE; any other value as it is. */
export function exactForm(value: Expr): Expr {
  return value.kind === 'call' && isShownAsDouble(value) ? value.args[0]! : value;
}

/** Like `exactForm`, but also for arithmetic on integer literals, which is already folded. */
export function exactOperand(value: Expr, written: Expression, exprs: Exprs): Expr {
  if (value.kind !== 'constant' || value.type !== SqlType.DOUBLE) return exactForm(value);
  const isWhole = Number.isSafeInteger(value.value) && foldNumber(written)?.isInteger === true;
  return isWhole ? exprs.constant(value.value, BIGINT) : value;
}

/**
 * The form in which a value is compared with `other`. Rounding cannot carry a number across a small
 * constant, so beside one the DOUBLE stays, which unlike the integer cannot overflow.
 */
export function exactBeside(value: Expr, other: Expr): Expr {
  const isSmall =
    other.kind === 'constant' && Math.abs(Number(other.value)) <= Number.MAX_SAFE_INTEGER;
  return isSmall || !isIntegral(exactForm(other).type) ? value : exactForm(value);
}

/** Calls a scalar function. One that keeps integers, such as `abs` or `case`, gets exact forms. */
export function callExactly(name: string, args: readonly Expr[], exprs: Exprs): Expr {
  const call = exprs.call(name, args);
  if (call.type !== SqlType.DOUBLE || !args.some(isShownAsDouble)) return call;
  const exact = args.map(exactForm);
  const result = findScalar(name)?.result(exact);
  const keepsIntegers = result !== undefined && isIntegral(result.type);
  return keepsIntegers ? shownAsDouble(exprs.call(name, exact), exprs) : call;
}

/**
 * Adds the call of an aggregate or series function. One that selects values or compares
 * consecutive ones gets the exact form. The others compute with the DOUBLE, since a sum could
 * overflow.
 */
export function withExactInput(
  call: BoundCall,
  add: (call: BoundCall) => Expr,
  exprs: Exprs,
): Expr {
  const { definition, input: shown } = call;
  const needsDigits = definition.isSelector || definition.family === 'series';
  if (shown === undefined || !isShownAsDouble(shown) || !needsDigits) return add(call);
  const input = exactForm(shown);
  if (!definition.accepts(input.type, false)) return add(call);
  const result = definition.result(input.type, input.bytes);
  const field = add({ ...call, input, result });
  return result.type === call.result.type ? field : shownAsDouble(field, exprs);
}

/** Replaces each column that has an exact form with it, and marks it with `isShownAsDouble`. */
export function withExactColumns(query: BoundQuery): BoundQuery {
  // The caller computes the columns of these queries, not their node.
  if (query.onlyRow !== undefined || query.afterJoin !== undefined) return query;
  let { node } = query;
  const columns = query.columns.map((column) => {
    const exact = withExactField(node, column.field);
    if (exact === undefined) return column;
    node = exact.node;
    return { ...column, field: exact.field, isComputed: false, isShownAsDouble: true as const };
  });
  return node === query.node ? query : { ...query, node, columns };
}

/** Reverses `withExactColumns` for the result of a set operation over these queries. */
export function withDoublesOf(
  queries: readonly BoundQuery[],
  result: BoundQuery,
  exprs: Exprs,
): BoundQuery {
  const outputs = result.columns.map(({ field }, at) => {
    const wasDouble = queries.some(({ columns }) => columns[at]!.field.type === SqlType.DOUBLE);
    const expr = wasDouble && isIntegral(field.type) ? shownAsDouble(field, exprs) : field;
    return { field: newField(field.name, expr, field.meaning), expr };
  });
  const isChanged = outputs.some(({ expr }) => isShownAsDouble(expr));
  const columns = queries[0]!.columns.map((column, at) => ({
    ...column,
    field: isChanged ? outputs[at]!.field : result.columns[at]!.field,
  }));
  if (!isChanged) return { ...result, columns };
  return { ...result, node: { kind: 'project', input: result.node, outputs }, columns };
}

interface ExactField {
  readonly node: LogicalNode;
  readonly field: Field;
}

/** Makes a node produce the exact form in place of a field. Undefined if the field has none. */
function withExactField(node: LogicalNode, shown: Expr): ExactField | undefined {
  if (shown.kind !== 'field' || shown.type !== SqlType.DOUBLE) return undefined;
  if (node.kind === 'set') return ofSet(node, shown);
  if (node.kind !== 'project') return undefined;
  const output = node.outputs.find(({ field }) => field === shown);
  if (output === undefined || !isShownAsDouble(output.expr)) return undefined;
  const expr = exactForm(output.expr);
  const field = newField(shown.name, expr, shown.meaning);
  const outputs = node.outputs.map((one) => (one === output ? { field, expr } : one));
  return { node: { ...node, outputs }, field };
}

/** A column of a union has an exact form if those of all its inputs have one, of a common type. */
function ofSet(node: SetNode, shown: Field): ExactField | undefined {
  const at = node.fields.indexOf(shown);
  const exact = node.inputs.map((input) => exactInput(input.node, input.columns[at]!));
  if (!exact.every((one) => one !== undefined)) return undefined;
  const type = commonType(exact.map(({ value }) => value));
  if (type === undefined || !isIntegral(type.type)) return undefined;
  const field = newField(shown.name, type, shown.meaning);
  const inputs = node.inputs.map(({ columns }, i) => ({
    node: exact[i]!.node,
    columns: columns.with(at, exact[i]!.value),
  }));
  return { node: { ...node, fields: node.fields.with(at, field), inputs }, field };
}

function exactInput(
  node: LogicalNode,
  column: Expr,
): { readonly node: LogicalNode; readonly value: Expr } | undefined {
  // The union has cast a 64-bit integer to its DOUBLE column.
  const value = column.kind === 'call' && column.name === 'cast' ? column.args[0]! : column;
  if (isInteger(value)) return { node, value };
  const exact = withExactField(node, value);
  return exact && { node: exact.node, value: exact.field };
}
