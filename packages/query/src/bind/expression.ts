/** Binds the syntax tree of an expression to a typed `Expr`. */
import {
  durationTicks,
  invalidOperation,
  isCalendarUnit,
  isTextType,
  SqlType,
  startOfDayMs,
  ticksPerSecond,
  timeArithmetic,
  withEscape,
} from '@tdnode/common';
import { someExpression } from '@tdnode/sql';
import type {
  Binary,
  Call,
  Case,
  Cast,
  ColumnReference,
  DurationLiteral,
  Expression,
  InList,
  Unary,
} from '@tdnode/sql';
import { findFunction } from '../functions/table.ts';
import { isNumeric } from '../functions/types.ts';
import { conjunctsOf } from '../logical/expr.ts';
import type { Expr } from '../logical/expr.ts';
import { MIRRORED, timeConstant } from '../logical/ranges.ts';
import { castType, storedCast, textType } from '../scalar/cast.ts';
import { literalText } from '../scalar/literals.ts';
import type { ValueType } from '../scalar/scalar-function.ts';
import { findScalar } from '../scalar/table.ts';
import { BIGINT, BOOL, DOUBLE, isNumber, NULL, TIMESTAMP } from '../scalar/value-types.ts';
import { bindArguments } from './arguments.ts';
import { besideBound, type Operand } from './bound-numbers.ts';
import {
  asAlternatives,
  constantBeside,
  literalBeside,
  textConstant,
  typeOfNumber,
  varbinaryConstant,
} from './comparison.ts';
import { foldNumber } from './constant.ts';
import type { BindContext, Site } from './context.ts';
import {
  asCondition,
  asInteger,
  asNumber,
  asResults,
  asTruth,
  comparedWith,
  comparesAsNumbers,
  comparisonOf,
  ORDERED,
} from './conversions.ts';
import { besideTicks, dateArithmetic, fieldOfDuration } from './dates.ts';
import {
  callExactly,
  exactForm,
  exactOperand,
  isShownAsDouble,
  shownAsDouble,
} from './exact-integers.ts';
import { explainUnknownFunction } from './unknown-function.ts';
import { ARITHMETIC_REASON, bareInvalid } from './refuse.ts';
import { isOpenParameter, lacksValue, parameterAs } from './open-parameters.ts';
import { sessionValue } from './session-values.ts';
import { mentionsColumns } from './syntax.ts';

const ARITHMETIC: ReadonlySet<string> = new Set(['+', '-', '*', '/', '%']);
const BITWISE: ReadonlySet<string> = new Set(['&', '|', '^', '<<', '>>']);

/** Binds an expression. Throws TaosError if it is invalid. */
export function bindExpression(expression: Expression, site: Site): Expr {
  return (
    site.special(expression) ??
    site.context.dialect.expression?.(expression, site) ??
    bindCommonExpression(expression, site)
  );
}

/** Binds the top node of an expression as the dialects of TDengine do. */
export function bindCommonExpression(expression: Expression, site: Site): Expr {
  const { context } = site;
  const { exprs } = context;
  switch (expression.kind) {
    case 'number':
      return numberConstant(foldNumber(expression)!.value, expression.form === 'float', context);
    case 'string':
      return textConstant(expression.value, context);
    case 'bool':
      return exprs.boolean(expression.value);
    case 'null':
      return exprs.constant(null, NULL);
    case 'now':
      return timeConstant(context.environment.now, exprs);
    case 'duration':
      return exprs.constant(ticksOfDuration(expression, context), BIGINT);
    case 'column':
      return bindColumn(expression, site);
    case 'unary':
      return bindUnary(expression, site);
    case 'binary':
      return bindBinary(expression, site);
    case 'between': {
      refuseQuotedName(expression.operand, [expression.low, expression.high], site);
      const value = bindExpression(expression.operand, site);
      const operand = { value, written: expression.operand };
      const [low, high] = [expression.low, expression.high].map((one) =>
        operandBeside('<=', one, value, site),
      );
      return exprs.call('and', [
        compared('>=', operand, low!, site),
        compared('<=', operand, high!, site),
      ]);
    }
    case 'in':
      return bindIn(expression, site);
    case 'isNull': {
      refuseQuotedName(expression.operand, [], site);
      const operand = bindExpression(expression.operand, site);
      return expression.negated ? exprs.isNotNull(operand) : exprs.call('is null', [operand]);
    }
    case 'cast':
      return bindCast(expression, site);
    case 'case':
      return bindCase(expression, site);
    case 'call':
      return bindCall(expression, site);
    case 'star':
      throw bareInvalid('* is not a value');
    default:
      throw invalidOperation('invalid expression', 'a subquery is not allowed here');
  }
}

/** Binds a condition as a list of conjuncts. `clause` names it in errors. */
export function bindConjuncts(
  condition: Expression | undefined,
  site: Site,
  clause: string,
): Expr[] {
  if (condition === undefined) return [];
  const { exprs, subqueryValues } = site.context;
  const written = asTruth(
    parameterAs(bindExpression(condition, site), BOOL, site.context),
    site.context,
  );
  const bound = subqueryValues?.inline(written, exprs) ?? written;
  const isCondition = (expr: Expr): boolean =>
    expr.type === SqlType.BOOL &&
    (expr.kind !== 'call' ||
      (expr.name !== 'and' && expr.name !== 'or') ||
      expr.args.every(({ type }) => type === SqlType.BOOL));
  const conjuncts = conjunctsOf(bound);
  if (!conjuncts.every(isCondition))
    throw invalidOperation('invalid expression', `${clause} requires conditions`);
  const { typing } = site.context.dialect;
  // After an aggregate, a restated condition might no longer match the keys of the groups.
  const isOfRows = clause === 'where' || clause === 'on';
  const all =
    typing && isOfRows
      ? conjuncts.map((one) => typing.withTimeBounds(one, site.context))
      : conjuncts;
  return all.filter((one) => one.kind !== 'constant' || one.value !== 1);
}

/** Ticks of a duration of fixed length. */
export function ticksOfDuration(
  { amount, unit }: DurationLiteral,
  { environment }: BindContext,
): number {
  if (isCalendarUnit(unit))
    throw invalidOperation('invalid parameters', 'months and years have no fixed length');
  return durationTicks(amount, unit, environment.precision);
}

/** Integers beyond 64 bits are doubles. */
function numberConstant(value: number | bigint, isFloat: boolean, { exprs }: BindContext): Expr {
  return isFloat || isBeyond64Bits(value)
    ? exprs.constant(Number(value), DOUBLE)
    : exprs.constant(value, typeOfNumber(value));
}

function bindColumn(reference: ColumnReference, { context, scope, reason }: Site): Expr {
  const { table, name } = reference;
  const isClock = table === undefined && (name === 'current_date' || name === 'current_timestamp');
  if (isClock && !scope.has(reference))
    return name === 'current_date'
      ? today(context)
      : timeConstant(context.environment.now, context.exprs);
  return scope.resolve(reference, reason).expr;
}

function today({ environment, exprs }: BindContext): Expr {
  const { timeZone, now, precision } = environment;
  const midnight = startOfDayMs(timeZone, timeArithmetic(precision).toMs(now));
  const perMs = ticksPerSecond(precision) / 1000;
  return exprs.constant(
    precision === 'ns' ? BigInt(midnight) * BigInt(perMs) : midnight * perMs,
    TIMESTAMP,
  );
}

function bindUnary({ op, operand }: Unary, site: Site): Expr {
  const { context } = site;
  const bound = bindExpression(operand, site);
  if (op === '+') return bound;
  if (op === 'not') return context.exprs.call(op, [bound]);
  refuseQuotedName(operand, [], site);
  if (op === '~') return context.exprs.call(op, [asInteger(bound, context)]);
  const value = asNumber(bound, context);
  if (value.kind !== 'constant' || !isNumber(value) || value.value instanceof Uint8Array)
    return arithmetic('negative', [value], [operand], context);
  return value.value === null
    ? value
    : numberConstant(-value.value, value.type === SqlType.DOUBLE, context);
}

function bindBinary(expression: Binary, site: Site): Expr {
  const { op, left, right } = expression;
  const { exprs } = site.context;
  if (ARITHMETIC.has(op)) return bindArithmetic(expression, site);
  if (op === 'nmatch') return exprs.call('not', [bindPattern('match', expression, site)]);
  if (op === 'like' || op === 'ilike') return bindPattern('like', expression, site);
  if (op === 'match') return bindPattern(op, expression, site);
  if (BITWISE.has(op)) {
    const operands = [left, right].map((one) => {
      refuseQuotedName(one, [], site);
      return asInteger(bindExpression(one, site), site.context);
    });
    return exprs.call(op, operands);
  }
  if (!MIRRORED.has(op) && op !== 'is distinct from')
    return exprs.call(op, [bindExpression(left, site), bindExpression(right, site)]);
  if (ORDERED.has(op) && left.kind === 'binary' && MIRRORED.has(left.op))
    throw invalidOperation('invalid expression', 'a < b < c is written a < b and b < c');
  const [first, second] = bindCompared(op, left, right, site);
  return compared(op, { value: first, written: left }, { value: second, written: right }, site);
}

function compared(op: string, first: Operand, second: Operand, site: Site): Expr {
  const { context } = site;
  const left = { ...first, value: besideTicks(first, second, site) };
  const right = { ...second, value: besideTicks(second, first, site) };
  const a = besideBound(op, left, right, context);
  const b = besideBound(op, right, left, context);
  return comparisonOf(op, a, b, context);
}

function operandBeside(op: string, written: Expression, other: Expr, site: Site): Operand {
  return { value: bindBeside(op, written, other, site), written };
}

/** A column's name in quotes is a string. It is taken for a mistake if only literals are tested against it. */
function refuseQuotedName(operand: Expression, others: readonly Expression[], site: Site): void {
  if (operand.kind !== 'string') return;
  if (others.some((one) => mentionsColumns(one) || someExpression(one, isLookUp))) return;
  const quoted = site.scope.quotedName(operand);
  if (quoted !== undefined) throw invalidOperation('invalid expression', quoted);
}

function bindArithmetic(expression: Binary, site: Site): Expr {
  const { op, left, right } = expression;
  const { context, scope } = site;
  const isMoved = right.kind === 'duration' && (op === '+' || op === '-');
  const writtenTime =
    isMoved && left.kind === 'string' ? literalBeside(left, TIMESTAMP, context) : undefined;
  const bound = writtenTime ?? bindExpression(left, site);
  const first = isMoved ? parameterAs(bound, TIMESTAMP, context) : bound;
  if (isMoved && isCalendarUnit(right.unit) && first.type === SqlType.TIMESTAMP) {
    const months = right.amount * (right.unit === 'y' ? 12 : 1) * (op === '+' ? 1 : -1);
    return context.exprs.call('add months', [first, context.exprs.constant(months, BIGINT)]);
  }
  const a = { value: first, written: left };
  const b = { value: bindExpression(right, site), written: right };
  const ofDates = dateArithmetic(op, a, b, site);
  if (ofDates !== undefined) return ofDates;
  // A product such as `(a::date - b::date) * 1d` states its own unit, so its days are not
  // converted.
  const operands =
    op === '*' ? [a.value, b.value] : [besideTicks(a, b, site), besideTicks(b, a, site)];
  // Beside a time or a duration, a string is hardly meant as a number; nor is a column's name.
  const isOfTime = isMoved || operands.some(({ type }) => type === SqlType.TIMESTAMP);
  const args = [left, right].map((written, i) => {
    const operand = operands[i]!;
    if (operand.type === SqlType.TIMESTAMP && context.dialect.isLenient && op !== '+' && op !== '-')
      return context.exprs.call('cast', [operand], BIGINT);
    const stays = isTextType(operand.type) && (isOfTime || scope.quotedName(written) !== undefined);
    return stays ? operand : asNumber(operand, context);
  });
  if (findScalar(op)?.result(args) === undefined) {
    const other = args.find((arg) => arg.kind === 'field' && !isNumber(arg));
    const cause = other?.kind === 'field' ? `: ${other.name} is not numeric` : '';
    throw invalidOperation(
      ARITHMETIC_REASON,
      scope.quotedName(left) ??
        scope.quotedName(right) ??
        `${op} requires numbers, or a time and a duration${cause}`,
    );
  }
  return arithmetic(op, args, [left, right], context);
}

function arithmetic(
  op: string,
  args: readonly Expr[],
  written: readonly Expression[],
  { exprs, dialect }: BindContext,
): Expr {
  const { integerArithmetic } = dialect;
  if (integerArithmetic === 'in doubles') return exprs.call(op, args);
  const exact = args.map((arg, i) => exactOperand(arg, written[i]!, exprs));
  // A time is moved by all digits of an integer.
  if (args.some(({ type }) => type === SqlType.TIMESTAMP)) return exprs.call(op, exact);
  if (findScalar(`integer ${op}`)?.result(exact) === undefined) return exprs.call(op, args);
  const integer = exprs.call(`integer ${op}`, exact);
  // In another dialect, such an operand is a column of a view.
  const isDouble = integerArithmetic === 'shown as double' || args.some(isShownAsDouble);
  return isDouble ? shownAsDouble(integer, exprs) : integer;
}

/** The pattern must be a constant, so that an invalid one is rejected before execution. */
function bindPattern(op: 'like' | 'match', expression: Binary, site: Site): Expr {
  const { left, right, isBytewise, escape } = expression;
  const { context } = site;
  refuseQuotedName(left, [right], site);
  const text = bindExpression(left, site);
  const pattern =
    literalBeside(right, { type: SqlType.BINARY, bytes: 1 }, context) ??
    bindExpression(right, site);
  if (lacksValue(pattern, context)) return context.exprs.constant(null, BOOL);
  if (pattern.kind !== 'constant' || !(pattern.value instanceof Uint8Array))
    throw invalidOperation('invalid parameters', `${op} requires a string`);
  if (findScalar(op)?.result([text, pattern]) === undefined)
    throw invalidOperation('illegal column name', `${op} takes strings only`);
  const name = isBytewise && text.type === SqlType.BINARY ? 'bytewise like' : op;
  if (escape === undefined && expression.op !== 'ilike')
    return context.exprs.call(name, [text, pattern]);
  const written = literalText(pattern.value);
  const source = escape === undefined ? written : withEscape(written, escape);
  const args = [text, textConstant(source, context)];
  // `like` itself ignores the case of ASCII letters.
  if (expression.op === 'like' || /^\p{ASCII}*$/u.test(source))
    return context.exprs.call(name, args);
  return context.exprs.call(
    name,
    args.map((arg) => caseFolded(arg, /[σς]/iu.test(source), context)),
  );
}

/** Lower case has a second sigma for the end of a word. */
function caseFolded(value: Expr, hasSigma: boolean, context: BindContext): Expr {
  const { exprs } = context;
  const text = value.type === SqlType.JSON ? exprs.call('cast', [value], textType(value)) : value;
  const lower = exprs.call('lower', [text]);
  if (!hasSigma) return lower;
  const sigmas = ['ς', 'σ'].map((sigma) => textConstant(sigma, context));
  return exprs.call('replace', [lower, ...sigmas], lower);
}

/** Binds both sides of a comparison. */
function bindCompared(op: string, left: Expression, right: Expression, site: Site): [Expr, Expr] {
  const hasLeftColumns = mentionsColumns(left);
  const hasNoColumns = !hasLeftColumns && !mentionsColumns(right);
  if (hasNoColumns) {
    refuseQuotedName(left, [right], site);
    refuseQuotedName(right, [left], site);
  }
  const first = hasLeftColumns || hasNoColumns ? bindExpression(left, site) : undefined;
  if (first !== undefined && first.kind !== 'constant')
    return [first, bindBeside(op, right, first, site)];
  const second = bindExpression(right, site);
  const isSecondTyped =
    second.kind !== 'constant' ||
    second.type === SqlType.TIMESTAMP ||
    (first !== undefined && isOpenParameter(first));
  if (first === undefined || isSecondTyped) return [bindBeside(op, left, second, site), second];
  return [first, bindBeside(op, right, first, site)];
}

/** A subquery, or a function such as `database()`. */
function isLookUp(part: Expression): boolean {
  return 'select' in part || (part.kind === 'call' && part.args.length === 0);
}

/** Binds an expression that `op` compares with `other`. */
function bindBeside(op: string, expression: Expression, other: Expr, site: Site): Expr {
  const { context } = site;
  if (
    other.kind === 'constant' &&
    other.value === null &&
    (isOpenParameter(other) || !lacksValue(other, context))
  )
    return bindExpression(expression, site);
  const keepsNumbers =
    isTextType(other.type) && comparesAsNumbers(op, context) && !isLongDigits(op, expression);
  const literal =
    keepsNumbers && expression.kind !== 'bool'
      ? undefined
      : literalBeside(expression, other, context);
  const bound = literal ?? bindExpression(expression, site);
  if (keepsNumbers && isNumeric(bound.type)) return bound;
  return bound.kind === 'constant' ? constantBeside(bound, exactForm(other), context) : bound;
}

/**
 * Whether equality with an integer beyond 64 bits is tested, such as the number of a SIM card. No
 * numeric type tells it from its neighbours, so a string is compared with its digits.
 */
function isLongDigits(op: string, literal: Expression): boolean {
  if (ORDERED.has(op) || literal.kind !== 'number' || literal.form === 'float') return false;
  return isBeyond64Bits(foldNumber(literal)!.value);
}

function isBeyond64Bits(value: number | bigint): boolean {
  return typeof value === 'bigint' && (value <= -(2n ** 63n) || value >= 2n ** 64n - 1n);
}

function bindIn({ operand, items }: InList, site: Site): Expr {
  const { context } = site;
  const { exprs } = context;
  refuseQuotedName(operand, items, site);
  const value = bindExpression(operand, site);
  if (items.length === 0) return exprs.boolean(false);
  const tested = { value, written: operand };
  const list = items.map((item) => operandBeside('=', item, value, site));
  const constants = new Map<Expr, Expr[]>();
  for (const listed of list) {
    if (listed.value.kind !== 'constant') continue;
    const item = besideBound('=', listed, tested, context);
    const subject = comparedWith('=', value, item, context);
    constants.getOrInsert(subject, []).push(item);
  }
  const tests = [
    ...[...constants].map(([subject, some]) => exprs.call('in', [subject, ...some])),
    ...list.flatMap((item) =>
      item.value.kind === 'constant' ? [] : compared('=', tested, item, site),
    ),
  ];
  return exprs.or(tests);
}

/** PostgreSQL's names of types. */
const TYPE_NAMES: ReadonlyMap<string, string> = new Map([
  ['text', 'nchar'],
  ['real', 'float'],
  ['boolean', 'bool'],
  ['timestamptz', 'timestamp'],
]);

function bindCast({ operand, type, length, isTry, storedIn }: Cast, site: Site): Expr {
  const { exprs } = site.context;
  const shown = bindExpression(operand, site);
  const isToFraction = /^(?:double|float|real)$/u.test(type);
  const value = isToFraction ? shown : exactForm(shown);
  if (type === 'date' && length === undefined) return exprs.call('date', [value]);
  const wanted = castType(TYPE_NAMES.get(type) ?? type, length, value);
  if (wanted === undefined)
    throw invalidOperation('invalid parameters', `cast to ${type} is not supported`);
  const source = castSource(operand, value, wanted, site);
  if (storedIn !== undefined) {
    const name = Buffer.from(storedIn);
    const column = exprs.constant(name, { type: SqlType.BINARY, bytes: name.length });
    return exprs.call(storedCast.name, [source, column], wanted);
  }
  const isToNumber = isNumeric(wanted.type) || wanted.type === SqlType.BOOL;
  if (isToNumber && isTextType(value.type) && site.context.dialect.convertsOperands && !isTry)
    return asNumber(value, site.context, wanted);
  return exprs.call('cast', [source], wanted);
}

/** What a cast converts: the value, the ticks of a time, or the bytes that a literal spells. */
function castSource(operand: Expression, value: Expr, wanted: ValueType, { context }: Site): Expr {
  const isTimeAsText = value.type === SqlType.TIMESTAMP && isTextType(wanted.type);
  if (isTimeAsText && context.dialect.castsTimesAsTicks)
    return context.exprs.call('cast', [value], BIGINT);
  const isSpelled =
    wanted.type === SqlType.VARBINARY && operand.kind === 'string' && value.kind === 'constant';
  return isSpelled ? varbinaryConstant(value, context) : value;
}

function bindCase({ subject, branches, otherwise }: Case, site: Site): Expr {
  const { context } = site;
  const { exprs } = context;
  if (subject !== undefined)
    refuseQuotedName(
      subject,
      branches.map(({ when }) => when),
      site,
    );
  const value = subject && bindExpression(subject, site);
  const conditions: Expr[] = [];
  const results = branches.map(({ when, result }) => {
    if (value === undefined) refuseQuotedName(when, [], site);
    conditions.push(
      value === undefined
        ? asCondition(bindExpression(when, site), context)
        : compared('=', { value, written: subject! }, operandBeside('=', when, value, site), site),
    );
    return bindExpression(result, site);
  });
  results.push(
    otherwise === undefined ? exprs.constant(null, NULL) : bindExpression(otherwise, site),
  );
  const written = [...branches.map(({ result }) => result), otherwise];
  const args = asResults(asAlternatives(results, written, context), context).flatMap((result, i) =>
    i < conditions.length ? [conditions[i]!, result] : [result],
  );
  return callExactly('case', args, exprs);
}

function bindCall(call: Call, site: Site): Expr {
  const { name, args } = call;
  const { context } = site;
  if (call.over !== undefined)
    throw invalidOperation(
      'invalid expression',
      `the window function ${name} is allowed only in the select list, qualify and order by`,
    );
  const constant =
    args.length > 0 ? undefined : name === 'today' ? today(context) : sessionValue(name, context);
  if (constant !== undefined) return constant;
  const definition = findScalar(name);
  if (definition?.doc === undefined) {
    if (site.scope.members.length > 0) throw bareInvalid(explainUnknownFunction(name));
    throw invalidOperation(
      'invalid function',
      findFunction(name) === undefined
        ? explainUnknownFunction(name)
        : `${name} requires a from clause`,
    );
  }
  if ((call.distinct ?? call.filter ?? call.within ?? call.ignoresNulls) !== undefined)
    throw invalidOperation(
      'invalid parameters',
      `${name} is not an aggregate, and takes no distinct, filter, within group or ignore nulls`,
    );
  const bound = bindArguments(definition, args, (arg) => bindExpression(arg, site), context);
  return (
    fieldOfDuration(definition.name, args, bound, site) ??
    callExactly(definition.name, bound, context.exprs)
  );
}
