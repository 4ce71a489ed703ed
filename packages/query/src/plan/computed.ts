/** Expressions over rows as columns, conditions and literals: what planning makes of whatever is no plain column. */
import { invalidOperation, SqlType, ticksOfStored } from '@tdnode/common';
import type { Expression } from '@tdnode/sql';
import { valueOfTable } from '../scalar/evaluate.ts';
import { isOfTable } from '../scalar/program.ts';
import type { Program } from '../scalar/program.ts';
import { mentionsColumns, someExpression } from './expression-parts.ts';
import type { Condition } from './fragment.ts';
import type { PlanEnvironment } from './metadata.ts';
import { leafOfName, programOf } from './program-builder.ts';
import type { LeafOf } from './program-builder.ts';
import type { ComputedColumn } from './scan-columns.ts';
import type { Resolved, Scope } from './scope.ts';

/** What computing needs to know; `scanIndex` as in `WhereContext`. */
interface Surroundings {
  readonly scope: Scope;
  readonly environment: PlanEnvironment;
}

interface ConditionSurroundings extends Surroundings {
  readonly scanIndex: (resolved: Extract<Resolved, { kind: 'column' }>) => number;
}

/** Names mean what they mean in a row. */
export function rowLeaves(scope: Scope, reason: string): LeafOf {
  return (expression) =>
    expression.kind === 'column' ? leafOfName(scope.resolve(expression, reason)) : undefined;
}

/** The column that an expression makes. */
export function computedColumn(
  expression: Expression,
  { scope, environment }: Surroundings,
): ComputedColumn {
  const leaves = rowLeaves(scope, 'invalid column name');
  const { program, type, bytes } = programOf(expression, leaves, environment);
  return scope.computed(program, { type, bytes });
}

/** Any condition: decided by the table where it mentions only tags and names, else row by row. */
export function computedCondition(
  expression: Expression,
  context: ConditionSurroundings,
): Condition {
  const leaves = rowLeaves(context.scope, 'illegal column name');
  const { program, type } = programOf(expression, leaves, context.environment);
  if (type !== SqlType.BOOL)
    throw invalidOperation('invalid expression', 'where requires conditions');
  return isOfTable(program) ? { kind: 'table', program } : testOf(program, 1, 1, context);
}

/** Whether a row's stored time lies in `[from, to]`, as a condition that may stand inside `or`. */
export function timeCondition(from: number, to: number, context: ConditionSurroundings): Condition {
  const { precision, timeZone } = context.environment;
  const program: Program = { steps: [{ kind: 'time' }], precision, zone: timeZone.name };
  const ticks = (time: number): number | bigint => {
    if (Math.abs(time) >= Number.MAX_SAFE_INTEGER) return time * Infinity;
    return precision === 'ns' ? ticksOfStored(time) : time;
  };
  return testOf(program, ticks(from), ticks(to), context);
}

function testOf(
  program: Program,
  low: number | bigint,
  high: number | bigint,
  { scope, scanIndex }: ConditionSurroundings,
): Condition {
  const column = scope.computed(program, { type: SqlType.BIGINT, bytes: 8 });
  const index = scanIndex({ kind: 'column', column });
  const test = { kind: 'range', low, high, negated: false } as const;
  return { kind: 'test', operand: { source: 'column', index }, test };
}

/** What programs that read nothing are asked of. */
export const NO_TABLE = { name: '', tag: () => null };

/** An expression of literals and functions as the literal that it comes to; others as they are. */
export function foldedLiteral(expression: Expression, environment: PlanEnvironment): Expression {
  const isWritten = !someExpression(
    expression,
    ({ kind }) => kind === 'call' || kind === 'cast' || kind === 'case',
  );
  if (isWritten || mentionsColumns(expression)) return expression;
  const { program } = programOf(expression, () => undefined, environment);
  const value = valueOfTable(program, NO_TABLE);
  const { start, end } = expression;
  if (value === null) return { kind: 'null', start, end };
  if (value instanceof Uint8Array)
    return { kind: 'string', value: new TextDecoder().decode(value), start, end };
  const isNegative = value < 0;
  const text = String(isNegative ? -value : value);
  const form = /^\d+$/.test(text) ? 'integer' : 'float';
  const number: Expression = { kind: 'number', form, text, start, end };
  return isNegative ? { kind: 'unary', op: '-', operand: number, start, end } : number;
}
