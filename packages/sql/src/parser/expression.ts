/**
 * Productions for expressions, from the lowest precedence to the highest: or, and, not, equality (=
 * <> is like match between in), comparison (< <= > >=), other operators (|| & | ^ << >>), sum (+
 * -), product (* / %), postfix (:: ->), primary.
 *
 * Operators are left-associative, except that chains of `and` and `or` become balanced trees.
 */
import { invalidOperation } from '@tdnode/common';
import { balanced } from '../ast/junction.ts';
import type { BinaryOperator, Comparison, Expression, Subquery } from '../ast/query.ts';
import { Keyword, fallsBackToName } from '../lexer/keyword.ts';
import { patternOf } from '../lexer/quoted.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import {
  callOf,
  parsePostgresPrimary,
  parsePostgresSuffix,
  parsePostgresTest,
  parseSimilar,
} from '../postgres/expression.ts';
import type { Cursor } from './cursor.ts';
import { parseCallClauses } from './call-clauses.ts';
import { parseCall } from './call.ts';
import { parseCase, parseCast, parseType } from './conversion.ts';
import { parseDuration, parseIntervalLiteral } from './duration.ts';
import { atSignedSubject, atSubquery } from './lookahead.ts';
import { checkedName, databaseOfSchema, parseLabel, takeQuotedName } from './name.ts';

/**
 * The most `and` and `or` operators in one statement, since each condition is evaluated for every
 * row. No more fit in the 65,480 bytes that 2.1.2 allows by default.
 */
const MAX_CONDITIONS = 8192;

/**
 * The most arithmetic operators and functions in one statement: four per column of the widest
 * table. Each takes a few µs to plan, send to every vgroup and prepare there, with no yield in
 * between.
 */
const MAX_OPERATIONS = 4096;

const OPERANDS = { expression: parseExpression, comparison: parseComparison };
const COMMON = { expression: parseExpression, subquery: parseSubquery, primary: parsePrimary };

function countOperation(cursor: Cursor): void {
  if (++cursor.operations > MAX_OPERATIONS)
    throw invalidOperation(
      'too many operators and functions',
      `at most ${MAX_OPERATIONS} in one statement`,
    );
}

/** expression ::= conjunction ('or' conjunction)* */
export function parseExpression(cursor: Cursor): Expression {
  return parseLogical(cursor, 'or', parseConjunction);
}

/** conjunction ::= negation ('and' negation)* */
function parseConjunction(cursor: Cursor): Expression {
  return parseLogical(cursor, 'and', parseNegation);
}

/** negation ::= 'not' negation | equality */
function parseNegation(cursor: Cursor): Expression {
  const { start } = cursor;
  if (!cursor.optionalKeyword('not')) return parseEquality(cursor);
  const operand = cursor.nested(parseNegation);
  cursor.setHeight(cursor.height + 1);
  return { kind: 'unary', op: 'not', operand, start, end: operand.end };
}

/**
 * operand (op operand)* — builds a balanced tree, also across parenthesized chains of the same
 * operator. `and` and `or` are associative, and a list of conditions may be long.
 */
function parseLogical(
  cursor: Cursor,
  op: 'and' | 'or',
  parseOperand: (cursor: Cursor) => Expression,
): Expression {
  const first = parseOperand(cursor);
  if (!cursor.atKeyword(op)) return first;
  const operands = collectOperands(first, op, []);
  let height = cursor.height;
  let end = first.end;
  while (cursor.optionalKeyword(op)) {
    if (++cursor.conditions > MAX_CONDITIONS)
      throw invalidOperation(
        'too many conditions',
        `at most ${MAX_CONDITIONS} joined by and, or; use in (...) for a list of values`,
      );
    const operand = parseOperand(cursor);
    collectOperands(operand, op, operands);
    height = Math.max(height, cursor.height);
    end = operand.end;
  }
  cursor.setHeight(height + Math.ceil(Math.log2(operands.length)));
  return { ...balanced(op, operands), start: first.start, end };
}

/** Appends the operands of a chain of `op`, or the expression itself if it is not one. */
function collectOperands(
  expression: Expression,
  op: 'and' | 'or',
  into: Expression[],
): Expression[] {
  if (expression.kind !== 'binary' || expression.op !== op) into.push(expression);
  else {
    collectOperands(expression.left, op, into);
    collectOperands(expression.right, op, into);
  }
  return into;
}

/** comparison ::= operation (('<' | '<=' | '>' | '>=') operation)* */
function parseComparison(cursor: Cursor): Expression {
  return parseRun(cursor, parseOperation, comparisonOperator);
}

/** operation ::= sum (('||' | '&' | '|' | '^' | '<<' | '>>') sum)* */
export function parseOperation(cursor: Cursor): Expression {
  return parseRun(cursor, parseSum, otherOperator);
}

/** sum ::= product (('+' | '-') product)* */
function parseSum(cursor: Cursor): Expression {
  return parseRun(cursor, parseProduct, sumOperator);
}

/** product ::= postfix (('*' | '/' | '%') postfix)* */
function parseProduct(cursor: Cursor): Expression {
  return parseRun(cursor, cursor.postgres ? parsePower : parsePostfix, productOperator);
}

/** power ::= zoned ('^' zoned)* — in PostgreSQL's syntax, where `^` is not a bit operator */
function parsePower(cursor: Cursor): Expression {
  return parseRun(cursor, parseZoned, (at) => (otherOperator(at) === '^' ? '^' : undefined));
}

/** zoned ::= postfix ('at' 'time' 'zone' postfix)* */
function parseZoned(cursor: Cursor): Expression {
  let time = parsePostfix(cursor);
  while (cursor.atWord('at') && cursor.peek().word === 'time') {
    const { height } = cursor;
    for (const word of ['at', 'time', 'zone'] as const) cursor.expectWord(word);
    time = callOf(cursor, 'timezone', [parsePostfix(cursor), time], time.start);
    countOperation(cursor);
    cursor.setHeight(Math.max(height, cursor.height) + 1);
  }
  return time;
}

/** postfix ::= primary ('::' type | '->' primary)* */
function parsePostfix(cursor: Cursor): Expression {
  let operand = parsePrimary(cursor);
  for (;;) {
    const { height } = cursor;
    const extended = cursor.postgres && parsePostgresSuffix(cursor, operand, COMMON);
    if (extended) operand = extended;
    else if (cursor.optional(TokenKind.ARROW))
      operand = binary('->', operand, parsePrimary(cursor));
    else if (cursor.kind === TokenKind.COLON && cursor.peek().kind === TokenKind.COLON) {
      cursor.next();
      cursor.next();
      const { type, length } = parseType(cursor);
      const { start } = operand;
      operand = { kind: 'cast', operand, type, length, start, end: cursor.previousEnd };
    } else return operand;
    countOperation(cursor);
    cursor.setHeight(Math.max(height, cursor.height) + 1);
  }
}

/** operand (operator operand)*, left-associative */
function parseRun(
  cursor: Cursor,
  parseOperand: (cursor: Cursor) => Expression,
  operatorOf: (cursor: Cursor) => BinaryOperator | undefined,
): Expression {
  let left = parseOperand(cursor);
  for (;;) {
    const op = operatorOf(cursor);
    if (op === undefined) return left;
    if (operatorOf !== comparisonOperator) countOperation(cursor);
    const height = cursor.height;
    cursor.next();
    const quantified =
      operatorOf === comparisonOperator
        ? parseQuantified(cursor, op as Comparison, left)
        : undefined;
    left = quantified ?? binary(op, left, parseOperand(cursor));
    cursor.setHeight(Math.max(height, cursor.height) + 1);
  }
}

function comparisonOperator({ kind }: Cursor): BinaryOperator | undefined {
  switch (kind) {
    case TokenKind.LESS:
      return '<';
    case TokenKind.LESS_EQUAL:
      return '<=';
    case TokenKind.GREATER:
      return '>';
    case TokenKind.GREATER_EQUAL:
      return '>=';
    default:
      return undefined;
  }
}

function otherOperator(cursor: Cursor): BinaryOperator | undefined {
  return cursor.kind === TokenKind.OPERATOR ? (cursor.text() as BinaryOperator) : undefined;
}

function sumOperator({ kind }: Cursor): BinaryOperator | undefined {
  if (kind === TokenKind.PLUS) return '+';
  return kind === TokenKind.MINUS ? '-' : undefined;
}

function productOperator({ kind }: Cursor): BinaryOperator | undefined {
  if (kind === TokenKind.STAR) return '*';
  if (kind === TokenKind.SLASH) return '/';
  return kind === TokenKind.PERCENT ? '%' : undefined;
}

function binary(op: BinaryOperator, left: Expression, right: Expression): Expression {
  return { kind: 'binary', op, left, right, start: left.start, end: right.end };
}

/** equality ::= comparison (('=' | '<>') comparison | isNull | 'not'? (pattern | between | in))* */
function parseEquality(cursor: Cursor): Expression {
  let left = parseComparison(cursor);
  for (;;) {
    const height = cursor.height;
    const next = parseEqualityTail(cursor, left);
    if (next === undefined) return left;
    left = next;
    cursor.setHeight(Math.max(height, cursor.height) + 1);
  }
}

function parseEqualityTail(cursor: Cursor, left: Expression): Expression | undefined {
  switch (cursor.kind) {
    case TokenKind.EQUAL:
      cursor.next();
      return parseQuantified(cursor, '=', left) ?? binary('=', left, parseEquated(cursor));
    case TokenKind.NOT_EQUAL:
      cursor.next();
      return parseQuantified(cursor, '<>', left) ?? binary('<>', left, parseEquated(cursor));
    case Keyword.is:
      return parseIsNull(cursor, left);
    case Keyword.not: {
      cursor.next();
      const operand = parseTest(cursor, left) ?? cursor.fail('in, like, match or between');
      return { kind: 'unary', op: 'not', operand, start: left.start, end: operand.end };
    }
    default:
      return (
        (cursor.postgres && parsePostgresTest(cursor, left, parseOperation)) ??
        parseTest(cursor, left)
      );
  }
}

/** In PostgreSQL's syntax, a test binds more tightly than the `=` before it, as in `ok = n in (1, 2)`. */
function parseEquated(cursor: Cursor): Expression {
  const operand = parseComparison(cursor);
  if (!cursor.postgres || !/^(?:between|i?like|in|not|similar|!?~[~*]*)$/i.test(cursor.text()))
    return operand;
  const { height } = cursor;
  const test = parseEqualityTail(cursor, operand) ?? operand;
  cursor.setHeight(Math.max(height, cursor.height) + 1);
  return test;
}

/** test ::= like | ('match' | 'nmatch' | 'regexp' | 'contains') comparison | between | in */
function parseTest(cursor: Cursor, left: Expression): Expression | undefined {
  switch (cursor.kind) {
    case Keyword.like:
      return parseLike(cursor, left, 'like');
    case Keyword.match:
      return parseRegex(cursor, left, 'match');
    case Keyword.between:
      return parseBetween(cursor, left);
    case Keyword.in:
      return parseIn(cursor, left);
    default:
      if (cursor.postgres && cursor.atWord('similar') && cursor.peek().word === 'to')
        return parseSimilar(cursor, left, parseOperation);
      if (cursor.atWord('nmatch')) return parseRegex(cursor, left, 'nmatch');
      if (cursor.atWord('ilike') && (cursor.postgres ?? startsPattern(cursor.peek())))
        return parseLike(cursor, left, 'ilike');
      if (!(cursor.atWord('contains') || cursor.atWord('regexp'))) return undefined;
      if (!cursor.postgres && cursor.peek().kind !== TokenKind.STRING) return undefined;
      if (cursor.atWord('regexp')) return parseRegex(cursor, left, 'match');
      cursor.next();
      return binary('contains', left, parseComparison(cursor));
  }
}

/** Before any other token, `ilike` is an alias. */
function startsPattern({ kind }: { readonly kind: number }): boolean {
  return (
    kind === TokenKind.STRING ||
    kind === TokenKind.LEFT_PAREN ||
    kind === TokenKind.ID ||
    kind === Keyword.null
  );
}

/** like ::= ('like' | 'ilike') comparison ('escape' STRING)? */
function parseLike(cursor: Cursor, left: Expression, op: 'like' | 'ilike'): Expression {
  cursor.next();
  const right = parseComparison(cursor);
  if (!cursor.atWord('escape') || cursor.peek().kind !== TokenKind.STRING)
    return binary(op, left, right);
  cursor.next();
  const escape = cursor.stringValue();
  if (!/^.?$/su.test(escape)) cursor.fail('an escape of one character');
  cursor.next();
  return { kind: 'binary', op, left, right, escape, start: left.start, end: cursor.previousEnd };
}

/** regex ::= STRING | comparison — a string keeps its backslashes for the regular expression */
function parseRegex(cursor: Cursor, left: Expression, op: BinaryOperator): Expression {
  cursor.next();
  const { kind, start, end } = cursor;
  if (kind !== TokenKind.STRING || cursor.postgres)
    return binary(op, left, parseComparison(cursor));
  const value = patternOf(cursor.text());
  cursor.height = 0;
  return binary(op, left, cursor.takeLiteral({ kind: 'string', value, start, end }));
}

/** isNull ::= 'is' 'not'? ('null' | BOOL | 'distinct' 'from' comparison) */
function parseIsNull(cursor: Cursor, operand: Expression): Expression {
  cursor.expectKeyword('is');
  const negated = cursor.optionalKeyword('not');
  const isTruth = cursor.kind === TokenKind.BOOL;
  if (isTruth || cursor.optionalKeyword('distinct')) {
    if (!isTruth) cursor.expectKeyword('from');
    const other = isTruth ? parsePrimary(cursor) : parseComparison(cursor);
    const test = binary('is distinct from', operand, other);
    const { start, end } = test;
    return negated === isTruth ? test : { kind: 'unary', op: 'not', operand: test, start, end };
  }
  cursor.expectKeyword('null');
  return { kind: 'isNull', operand, negated, start: operand.start, end: cursor.previousEnd };
}

/** between ::= 'between' 'symmetric'? operation 'and' operation */
function parseBetween(cursor: Cursor, operand: Expression): Expression {
  cursor.expectKeyword('between');
  const isSymmetric =
    cursor.postgres !== undefined &&
    cursor.atWord('symmetric') &&
    cursor.peek().kind !== Keyword.and;
  if (isSymmetric) cursor.next();
  const low = parseOperation(cursor);
  const height = cursor.height;
  cursor.expectKeyword('and');
  const high = parseOperation(cursor);
  cursor.height = Math.max(height, cursor.height);
  if (isSymmetric) return callOf(cursor, 'between symmetric', [operand, low, high], operand.start);
  return { kind: 'between', operand, low, high, start: operand.start, end: high.end };
}

/** in ::= 'in' (arguments | subquery) */
function parseIn(cursor: Cursor, operand: Expression): Expression {
  cursor.expectKeyword('in');
  if (atSubquery(cursor)) {
    const { select, end } = parseSubquery(cursor);
    return { kind: 'inSubquery', op: '=', operand, select, start: operand.start, end };
  }
  const items = parseArguments(cursor);
  return { kind: 'in', operand, items, start: operand.start, end: cursor.previousEnd };
}

const NEGATED = { '=': '<>', '<>': '=', '<': '>=', '<=': '>', '>': '<=', '>=': '<' } as const;

/** quantified ::= ('any' | 'some' | 'all') subquery — `a > all q` is `not (a <= any q)` */
function parseQuantified(
  cursor: Cursor,
  op: Comparison,
  operand: Expression,
): Expression | undefined {
  const isAll = cursor.atKeyword('all') && cursor.peek().kind === TokenKind.LEFT_PAREN;
  if (!isAll && !cursor.atClause('any') && !cursor.atClause('some')) return undefined;
  cursor.next();
  const any = parseAny(cursor, isAll ? NEGATED[op] : op, operand);
  return isAll ? { kind: 'unary', op: 'not', operand: any, start: any.start, end: any.end } : any;
}

function parseAny(cursor: Cursor, op: Comparison, operand: Expression): Expression {
  const { start } = operand;
  if (cursor.postgres && !atSubquery(cursor))
    return callOf(cursor, `any ${op}`, [operand, parseParens(cursor)], start);
  const { select, end } = parseSubquery(cursor);
  return { kind: 'inSubquery', op, operand, select, start, end };
}

/** subquery ::= '(' query ')' */
export function parseSubquery(cursor: Cursor): Subquery {
  const { start } = cursor;
  if (cursor.parseSubquery === undefined)
    cursor.fail('a value (this statement takes no subqueries)');
  countOperation(cursor);
  const select = cursor.parseSubquery(cursor);
  const end = cursor.previousEnd;
  cursor.height = 0;
  return { kind: 'subquery', select, start, end };
}

/** arguments ::= '(' (expression (',' expression)*)? ')' */
function parseArguments(cursor: Cursor): Expression[] {
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  if (cursor.optional(TokenKind.RIGHT_PAREN)) return [];
  let height = 0;
  const parseArgument = (): Expression => {
    const argument = parseExpression(cursor);
    height = Math.max(height, cursor.height);
    return argument;
  };
  const items = cursor.nested((inner) => inner.list(parseArgument));
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  cursor.setHeight(height + 1);
  return items;
}

/**
 * primary ::= '(' expression ')' | 'exists'? subquery | ('+' | '-' | '~') postfix | interval |
 * number | STRING | BOOL | 'null' | 'now' ('(' ')')? | case | cast | reference | call
 */
function parsePrimary(cursor: Cursor): Expression {
  cursor.height = 0;
  return (cursor.postgres && parsePostgresPrimary(cursor, COMMON)) ?? parseCommonPrimary(cursor);
}

function parseCommonPrimary(cursor: Cursor): Expression {
  const { kind, start, end } = cursor;
  switch (kind) {
    case TokenKind.LEFT_PAREN:
      return atSubquery(cursor) ? parseSubquery(cursor) : parseParens(cursor);
    case Keyword.exists:
      cursor.next();
      return { ...parseSubquery(cursor), kind: 'exists', start };
    case Keyword.interval:
      return parseIntervalLiteral(cursor);
    case TokenKind.TILDE:
    case TokenKind.PLUS:
    case TokenKind.MINUS:
      return parseSigned(cursor);
    case TokenKind.INTEGER:
    case TokenKind.FLOAT:
    case TokenKind.DURATION:
      return parseNumber(cursor);
    case TokenKind.STRING:
      return cursor.takeLiteral({ kind: 'string', value: cursor.stringValue(), start, end });
    case TokenKind.BOOL: {
      const value = end - start === 4;
      cursor.next();
      return { kind: 'bool', value, start, end };
    }
    case Keyword.null:
      cursor.next();
      return { kind: 'null', start, end };
    case Keyword.now:
      cursor.next();
      if (cursor.optional(TokenKind.LEFT_PAREN)) cursor.expect(TokenKind.RIGHT_PAREN, ')');
      return { kind: 'now', start, end: cursor.previousEnd };
    case Keyword.select:
      return cursor.fail('a value (a subquery needs parentheses)');
    default:
      return parseReferenceOrCall(cursor);
  }
}

/** '(' expression ')' — the span includes the parentheses, as column names do */
function parseParens(cursor: Cursor): Expression {
  const start = cursor.start;
  cursor.next();
  const inner = cursor.nested(parseExpression);
  if (cursor.postgres && cursor.kind === TokenKind.COMMA) return parseRow(cursor, inner, start);
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return { ...inner, start, end: cursor.previousEnd };
}

/** row ::= '(' expression (',' expression)+ ')' — continues after the first field */
function parseRow(cursor: Cursor, first: Expression, start: number): Expression {
  const fields = [first];
  let { height } = cursor;
  while (cursor.optional(TokenKind.COMMA)) {
    countOperation(cursor);
    fields.push(cursor.nested(parseExpression));
    height = Math.max(height, cursor.height);
  }
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  cursor.setHeight(height + 1);
  return callOf(cursor, 'row', fields, start);
}

/** ('+' | '-' | '~') postfix — in PostgreSQL's syntax, `~` takes a sum */
function parseSigned(cursor: Cursor): Expression {
  const start = cursor.start;
  const op = cursor.text() as '+' | '-' | '~';
  if (op.length > 1) cursor.fail('an expression');
  cursor.next();
  const operand = cursor.nested(op === '~' && cursor.postgres ? parseSum : parsePostfix);
  cursor.setHeight(cursor.height + 1);
  return { kind: 'unary', op, operand, start, end: operand.end };
}

/** INTEGER | FLOAT | DURATION */
function parseNumber(cursor: Cursor): Expression {
  if (cursor.kind === TokenKind.DURATION) return parseDuration(cursor);
  const { kind, start, end } = cursor;
  if (kind !== TokenKind.INTEGER && kind !== TokenKind.FLOAT) cursor.fail('a number');
  const form = kind === TokenKind.FLOAT ? 'float' : 'integer';
  return cursor.takeLiteral({ kind: 'number', form, text: cursor.text(), start, end });
}

/** reference ::= (ID | QUOTED_NAME) ('.' (name | '*'))?    call ::= ID '(' '*' ')' | ID arguments */
function parseReferenceOrCall(cursor: Cursor): Expression {
  const { kind, start, end } = cursor;
  const isQuoted = kind === TokenKind.QUOTED_NAME;
  const isIf = kind === Keyword.if && cursor.peek().kind === TokenKind.LEFT_PAREN;
  if (
    kind !== TokenKind.ID &&
    !isQuoted &&
    !fallsBackToName(kind) &&
    !isIf &&
    !cursor.atPostgresName()
  )
    cursor.fail('an expression');
  const name = takeReferenceName(cursor);
  if (name === 'case' && !isQuoted && (cursor.postgres ?? !endsColumn(cursor))) {
    countOperation(cursor);
    return parseCase(cursor, start, parseExpression);
  }
  // PostgreSQL's functions may be quoted, but internal ones must stay out of reach.
  const mayBeCalled = !isQuoted || (cursor.postgres !== undefined && /^[a-z][a-z\d_]*$/.test(name));
  if (cursor.kind === TokenKind.LEFT_PAREN && mayBeCalled) {
    countOperation(cursor);
    if (name === 'cast') return parseCast(cursor, start, parseExpression);
    if (name === 'try_cast') return { ...parseCast(cursor, start, parseExpression), isTry: true };
    return parseCallClauses(cursor, parseCall(cursor, name, start, OPERANDS), parseExpression);
  }
  if (cursor.kind === TokenKind.STRING && !isQuoted && isTypedTime(name, cursor.text())) {
    const operand = parsePrimary(cursor);
    return { kind: 'cast', operand, type: name, length: undefined, start, end: operand.end };
  }
  if (!cursor.optional(TokenKind.DOT))
    return { kind: 'column', table: undefined, name, start, end };
  return parseQualified(cursor, { table: name }, start);
}

/** qualified ::= (name '.')? name '.' (name | '*') — continues after a dot */
function parseQualified(
  cursor: Cursor,
  owner: { readonly db?: string; readonly table: string },
  start: number,
  mayHaveCatalog = cursor.postgres !== undefined,
): Expression {
  if (cursor.optional(TokenKind.STAR))
    return { kind: 'star', ...owner, start, end: cursor.previousEnd };
  if (!cursor.atName() && !cursor.postgres) cursor.fail('a column name');
  const name = takeReferenceName(cursor);
  if (owner.db === undefined && cursor.optional(TokenKind.DOT))
    return parseQualified(cursor, { db: owner.table, table: name }, start);
  if (mayHaveCatalog && cursor.optional(TokenKind.DOT)) {
    const db = databaseOfSchema(owner.db!, owner.table);
    return parseQualified(cursor, { db, table: name }, start, false);
  }
  return { kind: 'column', ...owner, name, start, end: cursor.previousEnd };
}

/**
 * `timestamp '2026-03-29 08:00'` and `date '2026-03-29'`; before any other string the word is a
 * column with an alias.
 */
function isTypedTime(word: string, quoted: string): boolean {
  return (word === 'timestamp' || word === 'date') && /^'\d{4}-\d/.test(quoted);
}

/**
 * Consumes the current token as a name. As in 2.1.2, a string keeps its quotes and so matches no
 * column.
 */
function takeReferenceName(cursor: Cursor): string {
  if (cursor.postgres) return parseLabel(cursor);
  if (cursor.kind === TokenKind.QUOTED_NAME) return takeQuotedName(cursor);
  const name = cursor.text().toLowerCase();
  if (cursor.kind === TokenKind.STRING) checkedName(cursor, name);
  cursor.next();
  return name;
}

/** Whether the token after the word `case` shows that it is a column name. */
function endsColumn(cursor: Cursor): boolean {
  if (cursor.kind === TokenKind.LEFT_PAREN || cursor.kind === TokenKind.TILDE) return false;
  const startsValue = cursor.atName() || cursor.atKeyword('null') || cursor.atKeyword('exists');
  return !startsValue && !atSignedSubject(cursor);
}
