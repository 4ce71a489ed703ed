/** Resolves the names of the select list: from expressions as written to bound items. */
import { ErrorCode, invalidOperation, isStringType, SqlType, TaosError } from '@tdnode/common';
import type { Column } from '@tdnode/common';
import { printExpression } from '@tdnode/sql';
import type { Call, Expression, SelectBranch, SelectItem } from '@tdnode/sql';
import { findFunction } from '../functions/table.ts';
import { isOfTable } from '../scalar/program.ts';
import type { Program } from '../scalar/program.ts';
import { findScalar } from '../scalar/table.ts';
import { computedColumn } from './computed.ts';
import { foldNumber } from './constant.ts';
import { isAggregate, mentionsColumns, partsOf, someExpression } from './expression-parts.ts';
import type { Arithmetic } from './fragment.ts';
import type { BindContext, BoundCall, BoundItem, Grouping } from './bound-item.ts';
import { bindCall } from './call.ts';
import type { PlanColumn, WindowPart } from './metadata.ts';
import { programOf } from './program-builder.ts';
import type { Leaf } from './program-builder.ts';
import { ARITHMETIC_REASON, bareInvalid } from './refuse.ts';
import type { Scope } from './scope.ts';
import { TBNAME_BYTES } from './scope.ts';

/** Binds the whole select list; `*` and calls of several columns become several items. */
export function bindItems(branch: SelectBranch, context: BindContext): BoundItem[] {
  const hasWindows = branch.window !== undefined;
  const isOfGroups =
    hasWindows || branch.distinct || branch.items.some(({ expression }) => isAggregate(expression));
  const keys = [...branch.partitionBy, ...branch.groupBy];
  const full = isOfGroups ? { grouping: { keys, hasWindows }, ...context } : context;
  return branch.items
    .flatMap((item) => bindItem(item, full))
    .map(withShortHead)
    .map(withOrigin);
}

/** Tells results of functions and arithmetic from values that rows have. */
function withOrigin(item: BoundItem): BoundItem {
  if (item.head.type !== SqlType.DOUBLE) return item;
  const isValue = item.kind === 'call' ? item.call.definition.isSelector : item.kind === 'column';
  return isValue ? item : { ...item, head: { isReckoned: true, ...item.head } };
}

/** Bytes of a head; 2.1.2 cuts what is longer. */
const HEAD_BYTES_MAX = 64;

/** A UTF-16 unit takes so many bytes at most. */
const UNIT_BYTES_MAX = 3;

function withShortHead(item: BoundItem): BoundItem {
  if (item.head.name.length * UNIT_BYTES_MAX <= HEAD_BYTES_MAX) return item;
  const bytes = new TextEncoder().encode(item.head.name);
  if (bytes.length <= HEAD_BYTES_MAX) return item;
  let end = HEAD_BYTES_MAX;
  while ((bytes[end]! & 0xc0) === 0x80) end--; // never inside a character
  return {
    ...item,
    head: { ...item.head, name: new TextDecoder().decode(bytes.subarray(0, end)) },
  };
}

function bindItem(item: SelectItem, context: BindContext): BoundItem[] {
  const { expression } = item;
  if (
    needsProgram(expression) ||
    isKeyArithmetic(expression, context) ||
    hasTagsOrTimes(expression, context)
  )
    return [bindExpression(item, context)];
  switch (expression.kind) {
    case 'star':
      return bindStar(expression.table, context.scope);
    case 'column':
      return [bindColumn(item, context)];
    case 'string':
      return [bindString(item, expression.value)];
    case 'call':
      return bindCall(item, expression, context);
    default: {
      const constant = foldNumber(expression);
      if (constant !== undefined) {
        const { value, isInteger } = constant;
        const type = isInteger ? SqlType.BIGINT : SqlType.DOUBLE;
        const head = { name: item.alias ?? item.text, type, bytes: 8 };
        return [{ kind: 'constant', value: isInteger ? value : Number(value), head }];
      }
      if (expression.kind !== 'binary') throw bareInvalid('not an expression of the select list');
      return [bindArithmetic(item, expression, context)];
    }
  }
}

function bindStar(qualifier: string | undefined, scope: Scope): BoundItem[] {
  const star = scope.star(qualifier);
  if (star === undefined) throw invalidOperation('invalid column name');
  return star.map((resolved): BoundItem => {
    if (resolved.kind === 'tbname') throw bareInvalid('* cannot be qualified with a table name');
    const { kind, column } = resolved;
    const head = headOf(column);
    return kind === 'time' ? { kind, head } : { kind, column, head };
  });
}

function headOf(column: Column, name = column.name): PlanColumn {
  return { name, type: column.type, bytes: column.bytes };
}

const WINDOW_PARTS: { readonly [name: string]: WindowPart } = {
  _wstart: 'start',
  _wend: 'end',
  _wstop: 'end',
  _wduration: 'duration',
};

/** Which part of a window the expression names. */
export function windowPartOf(expression: Expression): WindowPart | undefined {
  const isName = expression.kind === 'column' && expression.table === undefined;
  return isName && Object.hasOwn(WINDOW_PARTS, expression.name)
    ? WINDOW_PARTS[expression.name]
    : undefined;
}

function bindColumn(item: SelectItem, { scope, grouping }: BindContext): BoundItem {
  if (item.expression.kind !== 'column') throw bareInvalid('not a column');
  const part = windowPartOf(item.expression);
  if (part !== undefined && scope.find(item.expression) === undefined) {
    if (grouping?.hasWindows !== true)
      throw invalidOperation('invalid column name', `${item.text} requires a window clause`);
    const type = part === 'duration' ? SqlType.BIGINT : SqlType.TIMESTAMP;
    return { kind: 'window', part, head: { name: item.alias ?? item.text, type, bytes: 8 } };
  }
  const resolved = scope.resolve(item.expression, 'invalid column name');
  if (resolved.kind === 'tbname') {
    const head = { name: item.alias ?? item.text, type: SqlType.BINARY, bytes: TBNAME_BYTES };
    return { kind: 'tbname', head };
  }
  const head = headOf(resolved.column, item.alias);
  if (resolved.kind === 'time') return { kind: 'time', head };
  return { kind: resolved.kind, column: resolved.column, head };
}

function bindString(item: SelectItem, value: string): BoundItem {
  const bytes = new TextEncoder().encode(value).length;
  return {
    kind: 'constant',
    value,
    head: { name: item.alias ?? value, type: SqlType.BINARY, bytes },
  };
}

function bindArithmetic(item: SelectItem, expression: Expression, context: BindContext): BoundItem {
  const columns: Column[] = [];
  const calls: BoundCall[] = [];
  const into: TreeContext = { context, columns, calls };
  const tree = bindTree(expression, into);
  if (columns.length > 0 && calls.length > 0) throw invalidOperation(ARITHMETIC_REASON);
  const head = { name: item.alias ?? item.text, type: SqlType.DOUBLE, bytes: 8 };
  return { kind: 'arithmetic', tree, columns, calls, head };
}

interface TreeContext {
  readonly context: BindContext;
  readonly columns: Column[];
  readonly calls: BoundCall[];
}

function bindTree(expression: Expression, into: TreeContext): Arithmetic {
  const constant = foldNumber(expression);
  if (constant !== undefined) return { kind: 'number', value: Number(constant.value) };
  switch (expression.kind) {
    case 'binary': {
      const { op } = expression;
      if (op !== '+' && op !== '-' && op !== '*' && op !== '/' && op !== '%') {
        throw invalidOperation('invalid arithmetic expression in select clause');
      }
      return {
        kind: 'binary',
        op,
        left: bindTree(expression.left, into),
        right: bindTree(expression.right, into),
      };
    }
    case 'column':
      return bindTreeColumn(expression, into);
    case 'call':
      return bindTreeCall(expression, into);
    case 'bool':
      throw invalidOperation('invalid arithmetic expression in select clause');
    default:
      throw invalidOperation(
        ARITHMETIC_REASON,
        into.context.scope.quotedName(expression) ?? 'arithmetic requires numbers',
      );
  }
}

function bindTreeColumn(
  expression: Extract<Expression, { kind: 'column' }>,
  into: TreeContext,
): Arithmetic {
  const resolved = into.context.scope.resolve(expression, ARITHMETIC_REASON);
  if (resolved.kind === 'tag' || resolved.kind === 'tbname') {
    throw invalidOperation('tag columns can not be used in arithmetic expression');
  }
  if (resolved.kind === 'time' || !isCountable(resolved.column.type))
    throw invalidOperation(ARITHMETIC_REASON, `${expression.name} is not numeric`);
  return { kind: 'input', index: into.columns.push(resolved.column) - 1 };
}

function isCountable(type: SqlType): boolean {
  return !isStringType(type) && type !== SqlType.BOOL && type !== SqlType.TIMESTAMP;
}

/** Binds a call within arithmetic, where one text stands for all that can be wrong with it. */
function bindOperand(item: SelectItem, call: Call, context: BindContext): BoundItem[] {
  try {
    return bindCall(item, call, context);
  } catch (error) {
    const isRefusal = error instanceof TaosError && error.code === ErrorCode.TSC_INVALID_OPERATION;
    throw isRefusal ? invalidOperation(ARITHMETIC_REASON, error.message) : error;
  }
}

function bindTreeCall(expression: Call, into: TreeContext): Arithmetic {
  const item: SelectItem = {
    expression,
    alias: undefined,
    text: '',
    start: expression.start,
    end: expression.end,
  };
  const [bound, ...more] = bindOperand(item, expression, into.context);
  const family = bound?.kind === 'call' ? bound.call.definition.family : undefined;
  const isOneValue = family === 'aggregate' || family === 'last_row';
  if (bound?.kind !== 'call' || more.length > 0 || !isOneValue || !isCountable(bound.head.type)) {
    throw invalidOperation(
      ARITHMETIC_REASON,
      `${expression.name} does not return a single number: compute with it in an outer query`,
    );
  }
  return { kind: 'input', index: into.calls.push(bound.call) - 1 };
}

/** Whether the expression is one that 2.1.2 does not have; the others keep the heads, types and refusals of theirs. */
export function needsProgram(expression: Expression): boolean {
  return someExpression(expression, (part) => {
    switch (part.kind) {
      case 'call':
        return CONSTANTS.has(part.name) || findScalar(part.name)?.doc !== undefined;
      case 'unary':
        return part.op === 'not' || foldNumber(part) === undefined;
      case 'binary':
        return !ARITHMETIC.has(part.op);
      default:
        return NEW_KINDS.has(part.kind);
    }
  });
}

/** Arithmetic with tags and times, which 2.1.2 refuses; `spread(ts)` and its like are numbers. */
function hasTagsOrTimes(expression: Expression, { scope }: BindContext): boolean {
  if (expression.kind !== 'binary') return false;
  const isOne = (part: Expression): boolean => {
    if (part.kind !== 'column') return partsOfValue(part).some(isOne);
    const resolved = scope.find(part);
    if (resolved === undefined || resolved.kind === 'tbname') return false;
    return resolved.column.type === SqlType.TIMESTAMP || resolved.kind === 'tag';
  };
  return isOne(expression);
}

/** The parts whose type the value may have: a function that takes one of its rows gives what is there. */
function partsOfValue(expression: Expression): readonly Expression[] {
  const isOther = expression.kind === 'call' && findFunction(expression.name)?.isSelector === false;
  return isOther ? [] : partsOf(expression);
}

/** Arithmetic of columns beside functions: of keys, whatever they are. */
function isKeyArithmetic(expression: Expression, { grouping }: BindContext): boolean {
  const isOfColumns = expression.kind === 'binary' && !isAggregate(expression);
  return grouping !== undefined && isOfColumns && mentionsColumns(expression);
}

const ARITHMETIC: ReadonlySet<string> = new Set(['+', '-', '*', '/', '%']);
const CONSTANTS: ReadonlySet<string> = new Set(['today', 'timezone']);
const NEW_KINDS: ReadonlySet<Expression['kind']> = new Set([
  'now',
  'null',
  'duration',
  'cast',
  'case',
  'in',
  'isNull',
  'between',
]);

function bindExpression(item: SelectItem, context: BindContext): BoundItem {
  const { expression } = item;
  // What stands in a function is made row by row, whatever stands around it.
  if (expression.kind === 'call' && findFunction(expression.name) !== undefined) {
    const [bound, ...more] = bindCall(item, expression, context);
    if (bound === undefined || more.length > 0) throw bareInvalid('expected one column');
    return bound;
  }
  const name = item.alias ?? item.text;
  if (context.grouping !== undefined) return bindOverGroups(item, context, context.grouping);
  const column = computedColumn(expression, context);
  const head = { name, type: column.type, bytes: Math.max(1, column.bytes) };
  const isTags = isOfTable(column.program) && column.program.steps.some(isTableStep);
  return { kind: isTags ? 'of-table' : 'column', column, head };
}

function isTableStep({ kind }: Program['steps'][number]): boolean {
  return kind === 'tag' || kind === 'tbname';
}

/** An expression of what groups have: results of functions, keys, parts of windows. */
function bindOverGroups(item: SelectItem, context: BindContext, { keys }: Grouping): BoundItem {
  const operands: BoundItem[] = [];
  const leafOf = (expression: Expression): Leaf | undefined => {
    const isKey = keys.some((key) => printExpression(key) === printExpression(expression));
    const isCall = expression.kind === 'call' && findFunction(expression.name) !== undefined;
    if (!isKey && !isCall && expression.kind !== 'column') return undefined;
    const { start, end } = expression;
    const part = { expression, alias: undefined, text: printExpression(expression), start, end };
    const [operand, ...more] =
      isKey && expression.kind !== 'column' ? [keyItem(part, context)] : bindItem(part, context);
    if (operand === undefined || more.length > 0) throw bareInvalid('expected one column');
    const { type, bytes } = operand.head;
    const colId = operands.push(operand) - 1;
    return { step: { kind: 'column', colId, type }, type, bytes };
  };
  const { program, type, bytes } = programOf(item.expression, leafOf, context.environment);
  const head = { name: item.alias ?? item.text, type, bytes: Math.max(1, bytes) };
  return { kind: 'computed', program, operands, head };
}

function keyItem(item: SelectItem, context: BindContext): BoundItem {
  const column = computedColumn(item.expression, context);
  return { kind: 'column', column, head: headOf(column, item.text) };
}
