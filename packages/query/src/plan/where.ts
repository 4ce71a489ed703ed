/**
 * The where clause: the time range apart, the rest as one condition over tags, names and columns. Refuses
 * what TDengine refuses, with its words; evaluates the rest as it is written (where the original loses
 * rows to `or` across columns, we do not).
 */
import { invalidOperation, isStringType, nextTime, SqlType } from '@tdnode/common';
import type {
  Between,
  Binary,
  BinaryOperator,
  ColumnReference,
  Expression,
  InList,
  IsNull,
} from '@tdnode/sql';
import { betweenTest, comparisonTest } from './comparison.ts';
import type { Comparison } from './comparison.ts';
import { computedCondition, foldedLiteral, timeCondition } from './computed.ts';
import { hasFraction } from './constant.ts';
import { mentionsColumns } from './expression-parts.ts';
import type { Condition, Operand, Test } from './fragment.ts';
import type { PlanEnvironment } from './metadata.ts';
import { bareInvalid } from './refuse.ts';
import type { Resolved, Scope } from './scope.ts';
import { timeValue } from './time-value.ts';

/** What a where clause asks. */
export interface Where {
  /** Stored times, both ends included; `from > to`: no time at all. */
  readonly from: number;
  readonly to: number;
  readonly condition: Condition | undefined;
  readonly testsColumns: boolean;
}

/** What `where` needs to know: names, literals' context, and where columns are read from. */
export interface WhereContext {
  readonly scope: Scope;
  readonly environment: PlanEnvironment;
  /** Index of a column in the fragment's scan, adding it there. */
  readonly scanIndex: (resolved: Extract<Resolved, { kind: 'column' }>) => number;
}

export const MIN_TIME = Number.MIN_SAFE_INTEGER;
export const MAX_TIME = Number.MAX_SAFE_INTEGER;

/** What a part of the clause is about. */
type Subject = 'time' | 'column' | 'tag' | 'tbname' | 'mixed';

interface Part {
  readonly subject: Subject;
  readonly from: number;
  readonly to: number;
  readonly condition: Condition | undefined;
}

/** Binds the where clause; undefined asks for everything. */
export function bindWhere(where: Expression | undefined, context: WhereContext): Where {
  if (where === undefined)
    return { from: MIN_TIME, to: MAX_TIME, condition: undefined, testsColumns: false };
  const part = bindPart(where, context);
  const { from, to, condition } = part;
  return { from, to, condition, testsColumns: readsColumns(condition) };
}

/** What rows in the range of time are tested for; of an empty range none passes. */
export function filterOf({ from, to, condition }: Where): Condition | undefined {
  return from > to ? { kind: 'constant', value: false } : condition;
}

/** Refuses conditions on rows where only tables are looked at. */
export function checkTagsOnly({ from, to, testsColumns }: Where): void {
  if (testsColumns || from !== MIN_TIME || to !== MAX_TIME)
    throw invalidOperation('only tag query not compatible with normal column filter');
}

function readsColumns(condition: Condition | undefined): boolean {
  if (condition === undefined || condition.kind === 'constant' || condition.kind === 'table')
    return false;
  if (condition.kind === 'test') return condition.operand.source === 'column';
  return condition.parts.some(readsColumns);
}

function bindPart(expression: Expression, context: WhereContext): Part {
  switch (expression.kind) {
    case 'binary':
      if (expression.op === 'and') return bindAnd(expression, context);
      if (expression.op === 'or') return bindOr(expression, context);
      return bindComparison(expression, context);
    case 'between':
      return bindBetween(expression, context);
    case 'in':
      return bindIn(expression, context);
    case 'isNull':
      return bindIsNull(expression, context);
    case 'unary':
    case 'call':
    case 'case':
    case 'cast':
    case 'column':
    case 'bool':
      return computedPart(expression, context);
    default:
      throw invalidOperation('invalid expression', 'where requires comparisons');
  }
}

/** A condition that is no test of one column, tag or name. */
function computedPart(expression: Expression, context: WhereContext): Part {
  return conditionPart('mixed', computedCondition(expression, context));
}

function conditionPart(subject: Subject, condition: Condition | undefined): Part {
  return { subject, from: MIN_TIME, to: MAX_TIME, condition };
}

function bindAnd(expression: Binary, context: WhereContext): Part {
  const left = bindPart(expression.left, context);
  const right = bindPart(expression.right, context);
  return {
    subject: left.subject === right.subject ? left.subject : 'mixed',
    from: Math.max(left.from, right.from),
    to: Math.min(left.to, right.to),
    condition: join('and', left.condition, right.condition),
  };
}

function bindOr(expression: Binary, context: WhereContext): Part {
  const left = bindPart(expression.left, context);
  const right = bindPart(expression.right, context);
  return {
    subject: left.subject === right.subject ? left.subject : 'mixed',
    // Outside of both ranges there is nothing; inside, the rows are asked for their times.
    from: Math.min(left.from, right.from),
    to: Math.max(left.to, right.to),
    condition: join('or', wholeCondition(left, context), wholeCondition(right, context)),
  };
}

/** The part's condition with its range of time in it. */
function wholeCondition(part: Part, context: WhereContext): Condition | undefined {
  if (!isBounded(part)) return part.condition;
  return join('and', timeCondition(part.from, part.to, context), part.condition);
}

function isBounded(part: Part): boolean {
  return part.from !== MIN_TIME || part.to !== MAX_TIME;
}

function join(
  kind: 'and' | 'or',
  left: Condition | undefined,
  right: Condition | undefined,
): Condition | undefined {
  if (left === undefined || right === undefined) {
    // A side without condition passes everything.
    return kind === 'and' ? (left ?? right) : undefined;
  }
  const partsOf = (side: Condition): readonly Condition[] =>
    side.kind === kind ? side.parts : [side];
  const parts = [...partsOf(left), ...partsOf(right)];
  return { kind, parts: kind === 'and' ? mergeTests(parts) : parts };
}

/** Joins tests of one column: several ranges become one that is tested in one pass. */
function mergeTests(parts: readonly Condition[]): Condition[] {
  const merged: Condition[] = [];
  const places = new Map<number, number>();
  for (const part of parts) {
    const range = rangeOf(part);
    const at = range === undefined ? undefined : places.get(range.index);
    if (range === undefined || at === undefined) {
      if (range !== undefined) places.set(range.index, merged.length);
      merged.push(part);
      continue;
    }
    const other = rangeOf(merged[at]!)!;
    const low = other.low > range.low ? other.low : range.low;
    const high = other.high < range.high ? other.high : range.high;
    const operand = { source: 'column', index: range.index } as const;
    merged[at] = { kind: 'test', operand, test: { kind: 'range', low, high, negated: false } };
  }
  return merged;
}

/** The range in which a column must lie; undefined: the condition is another one. */
function rangeOf(
  part: Condition,
):
  | { readonly index: number; readonly low: number | bigint; readonly high: number | bigint }
  | undefined {
  if (part.kind !== 'test' || part.operand.source !== 'column') return undefined;
  const { operand, test } = part;
  if (test.kind !== 'range' || test.negated) return undefined;
  return { index: operand.index, low: test.low, high: test.high };
}

const MIRRORED: { readonly [op: string]: Comparison } = {
  '<': '>',
  '<=': '>=',
  '>': '<',
  '>=': '<=',
};

function bindComparison(expression: Binary, context: WhereContext): Part {
  const { left, right } = expression;
  const op = expression.op as BinaryOperator & Comparison;
  const isForm = expression.op === 'match' || expression.op === 'nmatch';
  if (left.kind === 'column' && !mentionsColumns(right) && !isForm)
    return compare(left, op, right, context);
  if (right.kind === 'column' && !mentionsColumns(left) && op !== 'like' && !isForm) {
    return compare(right, MIRRORED[op] ?? op, left, context);
  }
  const quoted = mentionsColumns(expression)
    ? undefined
    : (context.scope.quotedName(left) ?? context.scope.quotedName(right));
  if (quoted !== undefined) throw invalidOperation('invalid expression', quoted);
  return computedPart(expression, context);
}

function compare(
  reference: ColumnReference,
  op: Comparison,
  written: Expression,
  context: WhereContext,
): Part {
  const resolved = resolveFiltered(reference, context);
  const literal = foldedLiteral(written, context.environment);
  if (resolved.kind === 'time') return compareTime(op, literal, context);
  const { start, end } = written;
  const whole: Binary = { kind: 'binary', op, left: reference, right: written, start, end };
  if (resolved.kind === 'tbname') return compareName(op, literal) ?? computedPart(whole, context);
  if (isOrder(op) && !hasRanges(resolved.column.type)) return computedPart(whole, context);
  if (!isLiteral(literal, resolved.column.type)) throw bareInvalid('not a literal of the column');
  const test = comparisonTest(resolved.column.type, op, literal, context.environment);
  return testPart(resolved, test, context);
}

/** Whether the expression can be a literal for a column of this type: durations need a time. */
function isLiteral(expression: Expression, type: SqlType): boolean {
  switch (expression.kind) {
    case 'duration':
      return false;
    case 'now':
      return type === SqlType.TIMESTAMP;
    case 'binary':
      if (type === SqlType.TIMESTAMP) return true;
      return isLiteral(expression.left, type) && isLiteral(expression.right, type);
    default:
      return true;
  }
}

function resolveFiltered(reference: ColumnReference, context: WhereContext): Resolved {
  const resolved = context.scope.resolve(reference, 'illegal column name');
  if (resolved.kind === 'tag' && !context.scope.isStable) {
    throw invalidOperation('filter on tag not supported for normal table');
  }
  return resolved;
}

function testPart(resolved: Resolved, test: Test, context: WhereContext): Part {
  return testedPart(operandOf(resolved, context), test);
}

function testedPart(operand: Operand, test: Test): Part {
  const subject: Subject = operand.source;
  return { subject, from: MIN_TIME, to: MAX_TIME, condition: { kind: 'test', operand, test } };
}

function operandOf(resolved: Resolved, context: WhereContext): Operand {
  if (resolved.kind === 'column') return { source: 'column', index: context.scanIndex(resolved) };
  if (resolved.kind === 'tag') return { source: 'tag', colId: resolved.column.colId };
  return { source: 'tbname' };
}

function timePart(from: number, to: number): Part {
  return { subject: 'time', from, to, condition: undefined };
}

/** What a comparison is with the whole number below. */
const INCLUDING = { '=': '=', '<>': '<>', '<': '<=', '<=': '<=', '>': '>', '>=': '>' } as const;

function compareTime(op: Comparison, literal: Expression, context: WhereContext): Part {
  const { environment } = context;
  if (literal.kind === 'null') throw invalidOperation('only support is [not] null');
  if (op === 'like') throw invalidOperation('illegal column name', 'like takes strings only');
  const ticks = timeValue(literal, environment);
  // Times are whole: those from 5.5 on begin behind 5, and none is 5.5.
  const isBetween = hasFraction(literal);
  if (isBetween && op === '=') return timePart(MAX_TIME, MIN_TIME);
  if (isBetween && op === '<>') return timePart(MIN_TIME, MAX_TIME);
  switch (isBetween ? INCLUDING[op] : op) {
    case '=':
      return timePart(ticks, ticks);
    case '<>': {
      const before = timeCondition(MIN_TIME, neighbour(ticks, -1, environment), context);
      const after = timeCondition(neighbour(ticks, 1, environment), MAX_TIME, context);
      return conditionPart('time', join('or', before, after));
    }
    case '<':
      return timePart(MIN_TIME, neighbour(ticks, -1, environment));
    case '<=':
      return timePart(MIN_TIME, ticks);
    case '>':
      return timePart(neighbour(ticks, 1, environment), MAX_TIME);
    case '>=':
      return timePart(ticks, MAX_TIME);
  }
}

/** The tick next to a stored time. */
function neighbour(time: number, direction: 1 | -1, { precision }: PlanEnvironment): number {
  return precision === 'ns' ? nextTime(time, direction) : time + direction;
}

function isOrder(op: Comparison): boolean {
  return op === '<' || op === '<=' || op === '>' || op === '>=';
}

/** Whether values of the type are numbers that a range may hold; texts and BOOL are compared one by one. */
function hasRanges(type: SqlType): boolean {
  return !isStringType(type) && type !== SqlType.BOOL;
}

/** What tables decide by their names alone; undefined: nothing of the kind. */
function compareName(op: Comparison, literal: Expression): Part | undefined {
  if (op === '=' && literal.kind === 'string')
    return testedPart({ source: 'tbname' }, { kind: 'names', names: spellingsOf(literal)! });
  if (op !== 'like') return undefined;
  return testedPart(
    { source: 'tbname' },
    comparisonTest(SqlType.BINARY, 'like', literal, NO_ENVIRONMENT),
  );
}

/** Strings are compared without looking at clock or zone. */
const NO_ENVIRONMENT = {} as PlanEnvironment;

function bindBetween(expression: Between, context: WhereContext): Part {
  const { operand } = expression;
  if (
    operand.kind !== 'column' ||
    mentionsColumns(expression.low) ||
    mentionsColumns(expression.high)
  )
    return computedPart(expression, context);
  const low = foldedLiteral(expression.low, context.environment);
  const high = foldedLiteral(expression.high, context.environment);
  const resolved = resolveFiltered(operand, context);
  if (resolved.kind === 'time') {
    const { from } = compareTime('>=', low, context);
    return timePart(from, compareTime('<=', high, context).to);
  }
  if (resolved.kind === 'tbname' || !hasRanges(resolved.column.type))
    return computedPart(expression, context);
  return testPart(
    resolved,
    betweenTest(resolved.column.type, { low, high }, context.environment),
    context,
  );
}

function bindIn(expression: InList, context: WhereContext): Part {
  const { operand, items } = expression;
  if (items.length === 0) return conditionPart('mixed', { kind: 'constant', value: false });
  const isName = operand.kind === 'column' && resolveFiltered(operand, context).kind === 'tbname';
  if (!isName) return computedPart(expression, context);
  const names = items.flatMap((item) => {
    const found = spellingsOf(item);
    if (found === undefined) throw invalidOperation('invalid table name list');
    return found;
  });
  return testedPart({ source: 'tbname' }, { kind: 'names', names });
}

function bindIsNull(expression: IsNull, context: WhereContext): Part {
  const { operand, negated } = expression;
  if (operand.kind !== 'column') return computedPart(expression, context);
  const resolved = resolveFiltered(operand, context);
  // Every row has a time and every table a name.
  if (resolved.kind === 'time' || resolved.kind === 'tbname')
    return conditionPart(resolved.kind, negated ? undefined : { kind: 'constant', value: false });
  return testPart(resolved, { kind: 'null', negated }, context);
}

/**
 * The tables that a text or a name stands for where it is compared with `tbname`: a text for the one of just that name,
 * and, since 2.1.2 knows lower case only, for the one in lower case too. Undefined: the expression is neither.
 */
export function spellingsOf(expression: Expression): readonly string[] | undefined {
  if (expression.kind === 'column' && expression.table === undefined) return [expression.name];
  if (expression.kind !== 'string') return undefined;
  return [...new Set([expression.value, expression.value.toLowerCase()])];
}
