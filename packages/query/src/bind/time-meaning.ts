/**
 * Tells dates and durations from other times and numbers. Their types do not show the difference,
 * and neither does the bound expression: `today()` and `current_date` are one `Expr`, although
 * `today() - 1` subtracts a tick and `current_date - 1` a day. So this module looks at the syntax
 * tree.
 */
import { SqlType, countWork } from '@tdnode/common';
import {
  writtenNumber,
  type Binary,
  type Call,
  type Cast,
  type ColumnReference,
  type Expression,
} from '@tdnode/sql';
import type { Expr, TimeMeaning } from '../logical/expr.ts';
import type { Scope } from './scope.ts';

/** `time` is any other TIMESTAMP. Undefined stands for a plain number, or a value of another type. */
type Kind = TimeMeaning | 'time' | undefined;

const words = (list: string): ReadonlySet<string> => new Set(list.split(' '));

const TIME_NAMES = words('current_timestamp _wstart _wend _qstart _qend _irowts');
const DURATION_NAMES = words('_wduration _qduration');
const TIME_FUNCTIONS = words('now today date_trunc timetruncate time_bucket date_bin to_timestamp');
/** Functions whose result has the same kind as their first argument. */
const LIKE_FIRST = words(
  'min max first last last_row mode any_value lag lead first_value last_value nth_value nullif sum avg median percentile abs round floor ceil',
);
/** Functions that return one of their arguments. */
const LIKE_ALL = words('coalesce ifnull nvl greatest least');
const CONDITIONALS = words('if iif nvl2');
/** Functions that return a number of ticks if their argument is a time. */
const DIFFERENCES = words('spread diff');

/** Over 2,700 years. Nobody means a greater number as days. */
const MAX_DAYS = 1_000_000;

/**
 * Whether a constant that is added to or subtracted from a date counts ticks instead of days, as in
 * `current_date - 86400000`. Stored statements need this rule: they may have been written when every
 * such number counted ticks, and only a bound statement shows which of its values are dates.
 */
export function isTickCount(constant: number | undefined): boolean {
  return constant !== undefined && Math.abs(constant) > MAX_DAYS;
}

const knownKinds = new WeakMap<Scope, Map<Binary, Kind>>();

/** The meaning of an expression that has been bound to `value`. */
export function meaningOf(written: Expression, value: Expr, scope: Scope): TimeMeaning | undefined {
  // Only binding shows what a subquery or a column of an outer query returns.
  const kind = kindOf(written, scope) ?? meaningOfBound(value);
  if (kind === 'time') return undefined;
  return (kind === 'date') === (value.type === SqlType.TIMESTAMP) ? kind : undefined;
}

function meaningOfBound(value: Expr): TimeMeaning | undefined {
  if (value.kind === 'field') return value.meaning;
  return value.kind === 'call' && value.name === 'date' ? 'date' : undefined;
}

/** `scope` is undefined inside a subquery, whose columns cannot be resolved here. */
function kindOf(expression: Expression, scope: Scope | undefined): Kind {
  countWork(1);
  switch (expression.kind) {
    case 'now':
      return 'time';
    case 'duration':
      return 'duration';
    case 'column':
      return kindOfColumn(expression, scope);
    case 'cast':
      return kindOfCast(expression, scope);
    case 'unary':
      return expression.op === 'not' ? undefined : kindOf(expression.operand, scope);
    case 'binary':
      return scope === undefined
        ? kindOfBinary(expression, scope)
        : rememberedKind(expression, scope);
    case 'call':
      return kindOfCall(expression, scope);
    case 'case': {
      const { branches, otherwise } = expression;
      const results = branches.map(({ result }) => result);
      return commonKind(otherwise === undefined ? results : [...results, otherwise], scope);
    }
    case 'subquery':
      return commonKind(
        expression.select.branches.flatMap(({ items }) => items[0]?.expression ?? []),
        undefined,
      );
    default:
      return undefined;
  }
}

function kindOfColumn(reference: ColumnReference, scope: Scope | undefined): Kind {
  const { table, name } = reference;
  const column = scope?.find(reference)?.expr;
  if (column !== undefined)
    return meaningOfBound(column) ?? (column.type === SqlType.TIMESTAMP ? 'time' : undefined);
  if (table === undefined && name === 'current_date') return 'date';
  if (DURATION_NAMES.has(name)) return 'duration';
  return TIME_NAMES.has(name) ? 'time' : undefined;
}

function kindOfCast({ type, operand }: Cast, scope: Scope | undefined): Kind {
  if (type === 'date') return 'date';
  if (type.startsWith('timestamp')) return 'time';
  const kind = kindOf(operand, scope);
  return isPoint(kind) ? undefined : kind;
}

/**
 * `kindOfBinary` with a cache. The binder asks at each level of a long sum, which would otherwise
 * take quadratic time.
 */
function rememberedKind(expression: Binary, scope: Scope): Kind {
  const known = knownKinds.get(scope) ?? new Map<Binary, Kind>();
  knownKinds.set(scope, known);
  if (!known.has(expression)) known.set(expression, kindOfBinary(expression, scope));
  return known.get(expression);
}

function kindOfBinary({ op, left, right }: Binary, scope: Scope | undefined): Kind {
  if (!['+', '-', '*', '/', '%'].includes(op)) return undefined;
  const own = [kindOf(left, scope), kindOf(right, scope)];
  const countsDays = op !== '*' && own.some((kind) => kind === 'date' || kind === 'days');
  const [a, b] = [left, right].map((side, at) =>
    countsDays && isTickCount(writtenNumber(side)) ? 'duration' : own[at],
  );
  const hasDuration = a === 'duration' || b === 'duration';
  if (op === '/') return b === 'duration' || isPoint(a) ? undefined : a;
  if (op === '*' || op === '%') return hasDuration ? 'duration' : undefined;
  if (isPoint(a) && isPoint(b)) return a === 'date' && b === 'date' ? 'days' : 'duration';
  if (a === 'date' || b === 'date') return hasDuration ? 'time' : 'date';
  // `'2024-03-01' + 1h` is a time too.
  if (isPoint(a) || isPoint(b) || (left.kind === 'string' && hasDuration)) return 'time';
  return hasDuration ? 'duration' : (a ?? b);
}

function kindOfCall({ name, args }: Call, scope: Scope | undefined): Kind {
  const [first] = args;
  if (name === 'date') return 'date';
  if (TIME_FUNCTIONS.has(name)) return 'time';
  if (first === undefined) return undefined;
  if (LIKE_FIRST.has(name)) return kindOf(first, scope);
  if (LIKE_ALL.has(name)) return commonKind(args, scope);
  if (CONDITIONALS.has(name)) return commonKind(args.slice(1), scope);
  if (DIFFERENCES.has(name)) return isPoint(kindOf(first, scope)) ? 'duration' : undefined;
  // With a further argument, these count another unit.
  const countsTicks =
    (name === 'timediff' && args.length === 2) || (name === 'elapsed' && args.length === 1);
  return countsTicks ? 'duration' : undefined;
}

/** A literal or a plain number takes the kind of the other alternatives. */
function commonKind(alternatives: readonly Expression[], scope: Scope | undefined): Kind {
  const kinds = [...new Set(alternatives.flatMap((one) => kindOf(one, scope) ?? []))];
  if (kinds.length <= 1) return kinds[0];
  return kinds.every(isPoint) ? 'time' : undefined;
}

function isPoint(kind: Kind): boolean {
  return kind === 'date' || kind === 'time';
}
