import { SqlType } from '@tdnode/common';
import type { Binary, Call, Case, Expression, Unary } from '@tdnode/sql';
import type { BindContext, Site } from '../../bind/context.ts';
import { bindExpression } from '../../bind/expression.ts';
import { bareName } from '../../bind/syntax.ts';
import { refuseBareDate } from '../../bind/time-value.ts';
import type { Expr } from '../../logical/expr.ts';
import { findScalar } from '../../scalar/table.ts';
import { BOOL, DATE, NULL, TIME } from '../../scalar/value-types.ts';
import { bucketedByName } from './buckets.ts';
import { castTo } from './casts.ts';
import { asText, coerced, currentTime, unified } from './coercion.ts';
import { compared, comparedAsWritten, isAmong, like } from './comparisons.ts';
import { POSTGRES_FUNCTIONS, type PostgresFunction } from './functions.ts';
import {
  asAnyNumber,
  intervalConstant,
  intervalOfDuration,
  numberConstant,
  untypedConstant,
} from './literals.ts';
import { callArguments } from './named-options.ts';
import { bindNative, bindNativeCall, isPlainCall } from './native.ts';
import { withoutRowValues } from './row-values.ts';
import { arithmetic, bitwise, negated } from './operators.ts';
import { bindParameter } from './parameters.ts';
import { TIME_FUNCTIONS } from './time-functions.ts';
import { categoryOf, isOpen, isWhole, noOperator, widestType } from './type-rules.ts';

/** Binds the expressions to which PostgreSQL gives a meaning of its own; undefined for the others. */
export function bindPostgresExpression(expression: Expression, site: Site): Expr | undefined {
  const { context } = site;
  const { exprs } = context;
  const ofFields = withoutRowValues(expression);
  if (ofFields !== undefined) return bindExpression(ofFields, site);
  switch (expression.kind) {
    case 'number':
      return numberConstant(expression, '', context);
    case 'string':
      return untypedConstant(expression.value, context);
    case 'parameter':
      return bindParameter(expression, context);
    case 'duration': {
      const interval = intervalOfDuration(expression);
      return interval && intervalConstant(interval, exprs);
    }
    case 'column': {
      const name = bareName(expression);
      const isClock =
        (name === 'current_date' || name === 'localtime') && !site.scope.has(expression);
      return isClock ? currentTime(name === 'localtime' ? TIME : DATE, context) : undefined;
    }
    case 'unary':
      return bindUnary(expression, site);
    case 'binary':
      return bindBinary(expression, site);
    case 'between': {
      const value = bindExpression(expression.operand, site);
      const test = (op: string, bound: Expression): Expr =>
        comparedAsWritten(
          op,
          [expression.operand, bound],
          [value, bindBeside(bound, value, site)],
          context,
        );
      return exprs.call('and', [test('>=', expression.low), test('<=', expression.high)]);
    }
    case 'in': {
      const value = bindExpression(expression.operand, site);
      return isAmong(
        value,
        expression.items.map((item) => bindBeside(item, value, site)),
        context,
      );
    }
    case 'cast': {
      const value = bindExpression(expression.operand, site);
      const isNative = expression.isTry === true || expression.storedIn !== undefined;
      if (isNative) return bindNative(expression, [expression.operand], [value], site);
      return castTo(expression, value, context);
    }
    case 'case':
      return bindCase(expression, site);
    case 'call':
      return bindCall(expression, site);
    default:
      return undefined;
  }
}

function bindUnary({ op, operand }: Unary, site: Site): Expr {
  const { context } = site;
  const { exprs } = context;
  if (op === '-' && operand.kind === 'number') return numberConstant(operand, op, context);
  const value = bindExpression(operand, site);
  if (op === 'not') return exprs.call(op, [asCondition(value, context)]);
  if (op === '-') return negated(value, context);
  const number = asAnyNumber(value, context);
  if (op === '+') return number;
  if (!isWhole(number)) throw noOperator(op, undefined, value);
  return exprs.call(op, [number], widestType([number]));
}

function bindBinary(expression: Binary, site: Site): Expr {
  const { op, left, right } = expression;
  const { context } = site;
  const a = bindExpression(left, site);
  const b = bindBeside(right, a, site);
  switch (op) {
    case '+':
    case '-':
    case '*':
    case '/':
    case '%':
      return arithmetic(op, a, b, context);
    case '&':
    case '|':
    case '<<':
    case '>>':
      return bitwise(op, a, b, context);
    case '=':
    case '<>':
    case '<':
    case '<=':
    case '>':
    case '>=':
    case 'is distinct from':
      if (categoryOf(b) === 'datetime') refuseBareDate(left);
      return comparedAsWritten(op, [left, right], [a, b], context);
    case 'and':
    case 'or':
      return context.exprs.call(op, [asCondition(a, context), asCondition(b, context)]);
    case '||':
      return concatenated(a, b, context);
    case 'like':
    case 'ilike':
      return like(expression, a, b, context) ?? bindNative(expression, [left, right], [a, b], site);
    case '^':
    case '->':
    case 'contains':
    case 'match':
    case 'nmatch':
      return bindNative(expression, [left, right], [a, b], site);
  }
}

/** Binds the operand that stands beside `other`. */
function bindBeside(operand: Expression, other: Expr, site: Site): Expr {
  if (categoryOf(other) === 'datetime') refuseBareDate(operand);
  return bindExpression(operand, site);
}

function asCondition(value: Expr, context: BindContext): Expr {
  return isOpen(value) ? coerced(value, BOOL, context) : value;
}

function concatenated(a: Expr, b: Expr, context: BindContext): Expr {
  const { exprs } = context;
  const typed = [a, b].filter((value) => !isOpen(value));
  const areAll = (category: string): boolean =>
    typed.length > 0 && typed.every((value) => categoryOf(value) === category);
  // PostgreSQL would merge JSON values.
  if (areAll('json')) throw noOperator('||', a, b);
  if (!areAll('bytes')) return exprs.call('||', [asText(a, context), asText(b, context)]);
  const args = unified([a, b], context);
  return exprs.call('||', args, { type: typed[0]!.type, bytes: exprs.call('||', args).bytes });
}

function bindCase({ subject, branches, otherwise }: Case, site: Site): Expr {
  const { context } = site;
  const value = subject && bindExpression(subject, site);
  const conditions = branches.map(({ when }) => {
    const bound = bindExpression(when, site);
    return value === undefined ? asCondition(bound, context) : compared('=', value, bound, context);
  });
  const written = branches.map(({ result }) => bindExpression(result, site));
  const last =
    otherwise === undefined ? context.exprs.constant(null, NULL) : bindExpression(otherwise, site);
  const results = unified([...written, last], context);
  const args = conditions.flatMap((condition, i) => [condition, results[i]!]);
  return context.exprs.call('case', [...args, results.at(-1)!]);
}

/** The functions that are part of PostgreSQL's grammar. */
const CONDITIONALS: ReadonlyMap<string, PostgresFunction> = new Map(
  Object.entries<PostgresFunction>({
    coalesce: (args, context) => context.exprs.call('coalesce', unified(args, context)),
    nullif(args, context) {
      if (args.length !== 2) return undefined;
      const { exprs } = context;
      const [a, b] = args as readonly [Expr, Expr];
      // It has the type in which `=` takes it, and that converts an integer only beside a fraction.
      const isConverted = isOpen(a) || (categoryOf(a) === 'number' && !isWhole(b));
      const value = isConverted ? unified(args, context)[0]! : a;
      // TDnode's function is faster, and compares these in the same way.
      if (isWhole(b) && (isWhole(a) || a.type === SqlType.DOUBLE))
        return exprs.call('nullif', args);
      return exprs.call('case', [compared('=', a, b, context), exprs.constant(null, NULL), value]);
    },
  }),
);

function bindCall(call: Call, site: Site): Expr | undefined {
  const { name } = call;
  const own = CONDITIONALS.get(name) ?? TIME_FUNCTIONS.get(name) ?? POSTGRES_FUNCTIONS.get(name);
  if (!isPlainCall(call) || (own ?? findScalar(name)) === undefined) return undefined;
  const args = call.args.map((arg) => bindExpression(arg, site));
  if (call.argumentNames !== undefined)
    return bucketedByName(callArguments(call, args), site.context);
  return own?.(args, site.context) ?? bindNativeCall(call, args, site);
}
