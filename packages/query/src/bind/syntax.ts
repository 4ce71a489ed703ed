/** Predicates on the syntax of a select, and constructors of small syntax trees. */
import { someExpression } from '@tdnode/sql';
import type { Call, ColumnReference, Expression, SelectBranch, Span } from '@tdnode/sql';
import type { FunctionDefinition } from '../functions/aggregator.ts';
import { findFunction } from '../functions/table.ts';

/**
 * The definition of a multi-row call without `over`: an aggregate, or a series function such as
 * `diff`.
 */
export function definitionOf(expression: Expression): FunctionDefinition | undefined {
  if (expression.kind !== 'call' || expression.over !== undefined) return undefined;
  return findFunction(expression.name === 'percentile_cont' ? 'percentile' : expression.name);
}

/** The calls of such functions in the select list, `having`, `qualify` and `order by`. */
export function callsOf(select: SelectBranch): { call: Call; definition: FunctionDefinition }[] {
  const calls: { call: Call; definition: FunctionDefinition }[] = [];
  const visit = (part: Expression): boolean => {
    const definition = definitionOf(part);
    if (definition !== undefined && part.kind === 'call') calls.push({ call: part, definition });
    return false;
  };
  for (const { expression } of [...select.items, ...select.orderBy])
    someExpression(expression, visit);
  for (const { over } of select.namedWindows ?? [])
    for (const { expression } of over.orderBy) someExpression(expression, visit);
  for (const clause of [select.having, select.qualify])
    if (clause !== undefined) someExpression(clause, visit);
  return calls;
}

/** Whether the result has a row per group or window, not per input row. */
export function isAggregated(select: SelectBranch): boolean {
  if (select.groupBy.length > 0 || (select.window ?? select.having ?? select.range) !== undefined)
    return true;
  return callsOf(select).some(({ definition }) => definition.family !== 'series');
}

/** Whether the expression contains an aggregate or a series function. */
export function hasAggregate(expression: Expression): boolean {
  return someExpression(expression, (part) => definitionOf(part) !== undefined);
}

/** Whether all joins of a `from` clause are plain inner ones, so that `on` and `where` mean the same. */
export function areInnerJoins(from: SelectBranch['from']): boolean {
  return from.every(
    ({ join }) =>
      join === undefined ||
      (join.mode === undefined && (join.side === 'inner' || join.side === 'cross')),
  );
}

export function mentionsColumns(expression: Expression): boolean {
  return someExpression(expression, isColumnOrStar);
}

function isColumnOrStar({ kind }: Expression): boolean {
  return kind === 'column' || kind === 'star';
}

/** The name, if the expression is a name without a qualifier. */
export function bareName(expression: Expression): string | undefined {
  return expression.kind === 'column' && expression.table === undefined
    ? expression.name
    : undefined;
}

/** The position, from 0, that a key such as `order by 2` names; in backquotes a number is a column's name. */
export function ordinalOf(key: Expression): number | undefined {
  return key.kind === 'column' && key.isPosition ? Number(key.name) - 1 : undefined;
}

const WINDOW_PARTS: ReadonlyMap<string | undefined, 'start' | 'end' | 'duration'> = new Map([
  ['_wstart', 'start'],
  ['_irowts', 'start'],
  ['_wend', 'end'],
  ['_wstop', 'end'],
  ['_wduration', 'duration'],
]);

/** The part of a time window that a pseudo column names. */
export function windowPartOf(expression: Expression): 'start' | 'end' | 'duration' | undefined {
  return WINDOW_PARTS.get(bareName(expression));
}

export function columnNamed(name: string, { start, end }: Span): ColumnReference {
  return { kind: 'column', table: undefined, name, start, end };
}

export function nullTest(operand: Expression, negated: boolean): Expression {
  return { kind: 'isNull', operand, negated, start: operand.start, end: operand.end };
}

export function both(left: Expression | undefined, right: Expression): Expression {
  if (left === undefined) return right;
  return { kind: 'binary', op: 'and', left, right, start: left.start, end: right.end };
}

/** The operands of a run of `and`. */
export function conjunctsIn(condition: Expression | undefined): Expression[] {
  const conjuncts: Expression[] = [];
  for (const open = [condition]; open.length > 0;) {
    const part = open.pop();
    if (part?.kind === 'binary' && part.op === 'and') open.push(part.right, part.left);
    else if (part !== undefined) conjuncts.push(part);
  }
  return conjuncts;
}

/** The fields of a row value, which the parser writes as a call of `row`. */
export function fieldsOfRow(expression: Expression): readonly Expression[] | undefined {
  const isRow = expression.kind === 'call' && expression.name === 'row';
  return isRow && expression.args.length > 0 ? expression.args : undefined;
}
