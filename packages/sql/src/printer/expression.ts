/**
 * Prints expressions, with parentheses only where the grammar needs them. A chain of `and` or `or`
 * gets none, whatever its grouping, because the parser rebalances it.
 */
import type {
  Binary,
  Call,
  Case,
  Cast,
  Expression,
  NumberLiteral,
  SelectStatement,
  StringLiteral,
} from '../ast/query.ts';
import { BOUND_MARK } from '../lexer/bound-mark.ts';
import { quoteEscaped, quoteName, quotePattern } from '../lexer/quoted.ts';
import { printName, printType } from './name.ts';
import { printOrderBy, printOver } from './ordering.ts';
import { printQuery } from './select.ts';

/** Precedence levels, in the same order as in `parser/expression.ts`. */
const Level = {
  OR: 1,
  AND: 2,
  NOT: 3,
  EQUALITY: 4,
  COMPARISON: 5,
  OPERATION: 6,
  SUM: 7,
  PRODUCT: 8,
  SIGNED: 9,
  POSTFIX: 10,
  PRIMARY: 11,
} as const;

const levels: { readonly [Op in Binary['op']]: number } = {
  or: Level.OR,
  and: Level.AND,
  '=': Level.EQUALITY,
  '<>': Level.EQUALITY,
  like: Level.EQUALITY,
  ilike: Level.EQUALITY,
  match: Level.EQUALITY,
  nmatch: Level.EQUALITY,
  contains: Level.EQUALITY,
  'is distinct from': Level.EQUALITY,
  '||': Level.OPERATION,
  '&': Level.OPERATION,
  '|': Level.OPERATION,
  '^': Level.OPERATION,
  '<<': Level.OPERATION,
  '>>': Level.OPERATION,
  '->': Level.POSTFIX,
  '<': Level.COMPARISON,
  '<=': Level.COMPARISON,
  '>': Level.COMPARISON,
  '>=': Level.COMPARISON,
  '+': Level.SUM,
  '-': Level.SUM,
  '*': Level.PRODUCT,
  '/': Level.PRODUCT,
  '%': Level.PRODUCT,
};

/** The types of parameters that compute otherwise than a literal of their value would. */
const NUMBER_CASTS: ReadonlyMap<NumberLiteral['sentAs'], string> = new Map([
  ['int8', 'bigint'],
  ['float4', 'float'],
  ['float8', 'double'],
  ['numeric', 'numeric'],
]);

function printNumber({ text, sentAs, isBound }: NumberLiteral): string {
  if (isBound && sentAs === undefined) return BOUND_MARK + text;
  const type = NUMBER_CASTS.get(sentAs);
  const isPlain = type === undefined || (sentAs === 'int8' && Number(text) > 2 ** 31);
  return isPlain ? text : `cast(${text} as ${type})`;
}

function markOf({ isValue, isExactName }: StringLiteral): string {
  return isValue && isExactName ? BOUND_MARK : '';
}

/** The select as SQL that parses to the same tree. */
export function printSelect(select: SelectStatement): string {
  return printQuery(select, printExpression);
}

/** The expression as SQL that parses to the same tree. */
export function printExpression(expression: Expression): string {
  switch (expression.kind) {
    case 'number':
      return printNumber(expression);
    case 'string':
      return markOf(expression) + quoteEscaped(expression.value);
    case 'bool':
      return String(expression.value);
    case 'null':
    case 'now':
      return expression.kind;
    case 'parameter':
      return `$${expression.index + 1}`;
    case 'duration':
      return `${expression.amount}${expression.isCapitalM ? 'M' : expression.unit}`;
    case 'column':
      return qualified(
        expression.db,
        qualified(expression.table, printReferenceName(expression.name)),
      );
    case 'star':
      return qualified(expression.db, qualified(expression.table, '*'));
    case 'call':
      return printCall(expression);
    case 'subquery':
      return `(${printSelect(expression.select)})`;
    case 'exists':
      return `exists (${printSelect(expression.select)})`;
    case 'cast':
      return printCast(expression);
    case 'case':
      return printCase(expression);
    default:
      return printOperation(expression);
  }
}

function printArguments({ name, args, aliases, argumentNames }: Call): string {
  const [first, ...others] = args;
  // `position(a in b)`: its first argument ends before `in`.
  if (name === 'position' && first !== undefined)
    return `${printAt(first, Level.COMPARISON)}, ${printList(others)}`;
  if (argumentNames !== undefined) {
    const prefixes = argumentNames.map((one) => (one === undefined ? '' : `${printName(one)} => `));
    return args.map((arg, at) => prefixes[at]! + printExpression(arg)).join(', ');
  }
  if (aliases === undefined) return printList(args);
  const suffixes = aliases.map((alias) => (alias === undefined ? '' : ` as ${printName(alias)}`));
  return args.map((arg, at) => printExpression(arg) + suffixes[at]!).join(', ');
}

function printCall(call: Call): string {
  const { name, distinct, ignoresNulls, within, filter, over } = call;
  const list = printArguments(call);
  let text = `${name}(${distinct ? 'distinct ' : ''}${list}${ignoresNulls ? ' ignore nulls' : ''})`;
  if (within !== undefined) text += ` within group (${printOrderBy(within, printExpression)})`;
  if (filter !== undefined) text += ` filter (where ${printExpression(filter)})`;
  return over === undefined ? text : `${text} over ${printOver(over, printExpression)}`;
}

function printCast(cast: Cast): string {
  // Only a cast accepts this keyword as a type.
  const isInterval = cast.type === 'interval' && cast.length === undefined;
  const type = isInterval ? cast.type : printType(cast);
  return `${cast.isTry ? 'try_' : ''}cast(${printExpression(cast.operand)} as ${type})`;
}

function printCase({ subject, branches, otherwise }: Case): string {
  const parts = ['case'];
  // Parenthesized, since a leading sign would make `case` parse as a column.
  if (subject !== undefined) parts.push(`(${printExpression(subject)})`);
  for (const { when, result } of branches)
    parts.push(`when ${printExpression(when)} then ${printExpression(result)}`);
  if (otherwise !== undefined) parts.push(`else ${printExpression(otherwise)}`);
  return `${parts.join(' ')} end`;
}

function printList(expressions: readonly Expression[]): string {
  return expressions.map(printExpression).join(', ');
}

function qualified(table: string | undefined, name: string): string {
  return table === undefined ? name : `${printReferenceName(table)}.${name}`;
}

/** Unreserved words that begin other syntax in some places where a column could stand. */
const LEADING_WORDS: ReadonlySet<string> = new Set(['case', 'with', 'both', 'leading', 'trailing']);

function printReferenceName(name: string): string {
  return LEADING_WORDS.has(name) ? quoteName(name) : printName(name);
}

type Operation = Extract<
  Expression,
  { kind: 'unary' | 'binary' | 'between' | 'in' | 'inSubquery' | 'isNull' }
>;

function printOperation(expression: Operation): string {
  switch (expression.kind) {
    case 'unary':
      return expression.op === 'not'
        ? `not ${printAt(expression.operand, Level.NOT)}`
        : `${expression.op}${printSigned(expression.operand)}`;
    case 'binary': {
      const level = levels[expression.op];
      const left = printAt(expression.left, level);
      const right = printRight(expression, level <= Level.AND ? level : level + 1);
      const escape =
        expression.escape === undefined ? '' : ` escape ${quoteEscaped(expression.escape)}`;
      return `${left} ${expression.op} ${right}${escape}`;
    }
    case 'between': {
      const low = printAt(expression.low, Level.OPERATION);
      const high = printAt(expression.high, Level.OPERATION);
      return `${printAt(expression.operand, Level.EQUALITY)} between ${low} and ${high}`;
    }
    case 'in':
      return `${printAt(expression.operand, Level.EQUALITY)} in (${printList(expression.items)})`;
    case 'inSubquery': {
      const { operand, op, select } = expression;
      return `${printAt(operand, levels[op])} ${op === '=' ? 'in' : `${op} any`} (${printSelect(select)})`;
    }
    case 'isNull': {
      const test = expression.negated ? 'is not null' : 'is null';
      return `${printAt(expression.operand, Level.EQUALITY)} ${test}`;
    }
  }
}

function printRight({ op, right }: Binary, level: number): string {
  const isRegex = op === 'match' || op === 'nmatch';
  if (isRegex && right.kind === 'string') {
    const pattern = quotePattern(right.value);
    if (pattern !== undefined) return markOf(right) + pattern;
  }
  const text = printAt(right, level);
  // A string directly after `match` would be the whole pattern, with escapes of its own.
  if (isRegex && /^['/]/u.test(text)) return `(${text})`;
  // Before some tokens, `ilike` would be an alias.
  return op === 'ilike' && !/^(?:['(]|(?!if\()\w+\()/u.test(text) ? `(${text})` : text;
}

/** Sets a nested sign apart, since `--` would begin a comment. */
function printSigned(operand: Expression): string {
  if (operand.kind !== 'unary') return printAt(operand, Level.POSTFIX);
  // Parentheses around each sign would double the depth, which is limited.
  const isSign = operand.op === '-' || operand.op === '+';
  return isSign ? ` ${printExpression(operand)}` : `(${printExpression(operand)})`;
}

/** Prints an expression, in parentheses if its precedence is below `level`. */
function printAt(expression: Expression, level: number): string {
  const text = printExpression(expression);
  return levelOf(expression) < level ? `(${text})` : text;
}

function levelOf(expression: Expression): number {
  switch (expression.kind) {
    case 'binary':
    case 'inSubquery':
      return levels[expression.op];
    case 'between':
    case 'in':
    case 'isNull':
      return Level.EQUALITY;
    case 'unary':
      return expression.op === 'not' ? Level.NOT : Level.SIGNED;
    default:
      return Level.PRIMARY;
  }
}
