/**
 * The conditions of dialect 2, restated in standard SQL. Only tests of a column against a literal,
 * joined by `and` and `or`, differ.
 */
import { invalidOperation, isStringType, SqlType } from '@tdnode/common';
import type { Binary, Expression } from '@tdnode/sql';
import { foldNumber } from '../bind/constant.ts';
import { bareInvalid } from '../bind/refuse.ts';
import type { Scope, ScopeColumn } from '../bind/scope.ts';
import { bareName, definitionOf, mentionsColumns, nullTest } from '../bind/syntax.ts';

export function rewriteCondition(condition: Expression, scope: Scope): Expression {
  if (condition.kind === 'in' && scope.find(condition.operand)?.role === 'tbname')
    return { ...condition, items: condition.items.flatMap((item) => tableNamesOf(item, scope)) };
  if (condition.kind === 'between') {
    const column = scope.find(condition.operand);
    for (const bound of [condition.low, condition.high])
      if (column !== undefined) checkLiteral(column, bound, scope);
  }
  if (condition.kind !== 'binary') return condition;
  const { op, left, right, start, end } = condition;
  if (op === 'and' || op === 'or')
    return {
      kind: 'binary',
      op,
      left: rewriteCondition(left, scope),
      right: rewriteCondition(right, scope),
      start,
      end,
    };
  if (!TESTS.has(op)) return condition;
  const operand = left.kind === 'column' ? left : right;
  const literal = left.kind === 'column' ? right : left;
  const column = scope.find(operand);
  if (column === undefined || mentionsColumns(literal) || 'select' in literal) return condition;
  return rewriteTest(condition, column, operand, literal, scope);
}

/** In `having`, `like` on a function's result is bytewise too. */
export function havingOf(condition: Expression): Expression {
  if (condition.kind !== 'binary') return condition;
  const { op, left, right } = condition;
  if (op === 'and' || op === 'or')
    return { ...condition, left: havingOf(left), right: havingOf(right) };
  return op === 'like' && definitionOf(left) !== undefined
    ? { ...condition, isBytewise: true }
    : condition;
}

const TESTS: ReadonlySet<string> = new Set(['=', '<>', '<', '<=', '>', '>=', 'like']);

function rewriteTest(
  test: Binary,
  column: ScopeColumn,
  operand: Expression,
  literal: Expression,
  scope: Scope,
): Expression {
  const { op, start, end } = test;
  const { role, expr } = column;
  if (role === 'tbname' && op === '=' && literal.kind === 'string')
    return { kind: 'in', operand, items: tableNamesOf(literal, scope), start, end };
  const isNullWord =
    literal.kind === 'string' && literal.value.toLowerCase() === 'null' && !isStringType(expr.type);
  if (isNullWord && op === '<>' && role !== 'time') return nullTest(operand, true);
  if (isNullWord)
    throw invalidOperation('only support is [not] null', 'a number cannot be compared with NULL');
  checkLiteral(column, literal, scope);
  if (op === 'like') return { ...test, isBytewise: true };
  // Any number but 0 is true.
  const number =
    expr.type === SqlType.BOOL && (op === '=' || op === '<>') ? foldNumber(literal) : undefined;
  const standard: Expression =
    number === undefined
      ? test
      : {
          ...test,
          left: operand,
          right: { kind: 'bool', value: Number(number.value) !== 0, start, end },
        };
  // A NULL tag differs from every value.
  return role === 'tag' && op === '<>'
    ? { kind: 'binary', op: 'or', left: standard, right: nullTest(operand, false), start, end }
    : standard;
}

function checkLiteral({ expr }: ScopeColumn, literal: Expression, scope: Scope): void {
  if (literal.kind === 'null') throw invalidOperation('only support is [not] null');
  const isOfTime =
    literal.kind === 'now' || (literal.kind === 'duration' && scope.table !== undefined);
  if (isOfTime && expr.type !== SqlType.TIMESTAMP) throw bareInvalid('not a literal of the column');
}

function tableNamesOf(item: Expression, scope: Scope): readonly Expression[] {
  const { start, end } = item;
  const names = spellingsOf(item);
  if (names !== undefined)
    return names.map((value) => ({ kind: 'string', value, isExactName: true, start, end }));
  if (
    foldNumber(item) === undefined &&
    (scope.find(item) !== undefined || item.kind === 'call' || item.kind === 'subquery')
  )
    return [item];
  throw invalidOperation('invalid table name list');
}

/**
 * The table names that a string or a name matches when compared with `tbname`. A string matches its
 * exact spelling and, since 2.1.2 has only lowercase names, its lowercase form, unless it
 * `isExactName`. Undefined for any other expression.
 */
export function spellingsOf(expression: Expression): readonly string[] | undefined {
  const name = bareName(expression);
  if (name !== undefined) return [name];
  if (expression.kind !== 'string') return undefined;
  const { value, isExactName } = expression;
  return isExactName ? [value] : [...new Set([value, value.toLowerCase()])];
}
