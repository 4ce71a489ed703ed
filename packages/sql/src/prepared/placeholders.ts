/** Statements with parameters: each `?` is replaced by its bound value as a literal. */
import { invalidOperation } from '@tdnode/common';
import type { Literal, TableName } from '../ast/name.ts';
import { isIdentifier } from '../lexer/identifier.ts';
import { Keyword, isKeyword } from '../lexer/keyword.ts';
import { dequoteName, quoteEscaped } from '../lexer/quoted.ts';
import { Lexer } from '../lexer/lexer.ts';
import { TokenKind } from '../lexer/token-kind.ts';

/** The value of a placeholder. An `expression` is for a value that has no literal. */
export interface BoundLiteral {
  readonly form: Literal['form'] | 'expression';
  readonly text: string;
}

interface Placeholder {
  readonly position: number;
  /** `pattern` follows an operator such as `match`, and `list` follows `in (`. */
  readonly role: 'value' | 'pattern' | 'list';
  readonly followsKeyword: boolean;
}

const REGEX_OPERATOR = /^(?:match|nmatch|regexp)$/iu;

function findPlaceholders(sql: string): Placeholder[] {
  const lexer = new Lexer(sql);
  const found: Placeholder[] = [];
  let role: Placeholder['role'] = 'value';
  let previous: number = TokenKind.END;
  for (lexer.advance(); lexer.kind !== TokenKind.END; lexer.advance()) {
    const { kind, start, end } = lexer;
    if (kind === TokenKind.ILLEGAL && sql[start] === '?')
      found.push({ position: start, role, followsKeyword: isKeyword(previous) });
    const isWord = kind === TokenKind.ID || kind === Keyword.match;
    if (isWord && REGEX_OPERATOR.test(sql.slice(start, end))) role = 'pattern';
    else if (kind === TokenKind.LEFT_PAREN && previous === Keyword.in) role = 'list';
    else role = 'value';
    previous = kind;
  }
  return found;
}

/** The positions of a statement's `?` placeholders, excluding those in quotes and comments. */
export function placeholdersOf(sql: string): number[] {
  return findPlaceholders(sql).map(({ position }) => position);
}

/**
 * Replaces each `?` by a literal, or that of `in (?)` by several. Throws TaosError 512 if the
 * values do not fit the placeholders.
 */
export function fillPlaceholders(
  sql: string,
  values: readonly (BoundLiteral | BoundLiteral[])[],
): string {
  const placeholders = findPlaceholders(sql);
  if (placeholders.length !== values.length)
    throw misfit(
      `the statement has ${placeholders.length} placeholders, but ${values.length} values are bound`,
    );
  let filled = '';
  let from = 0;
  placeholders.forEach(({ position, role, followsKeyword }, i) => {
    // A literal must not join its neighbour: two minus signs begin a comment, and two quotes are an escape.
    const joining = followsKeyword ? /\w/u : /[-'?]/u;
    const before = joining.test(sql.charAt(position - 1)) ? ' ' : '';
    const after = sql[position + 1] === "'" ? ' ' : '';
    filled += sql.slice(from, position) + before + printBound(values[i]!, role, i + 1) + after;
    from = position + 1;
  });
  return filled + sql.slice(from);
}

function printBound(
  value: BoundLiteral | BoundLiteral[],
  role: Placeholder['role'],
  number: number,
): string {
  if (Array.isArray(value)) {
    if (role !== 'list') throw misfit(`parameter ${number} is a list, which only "in (?)" takes`);
    if (value.length === 0) throw misfit(`parameter ${number} is an empty list`);
    return value.map((item) => printBound(item, 'value', number)).join(', ');
  }
  if (value.form !== 'string') return value.text;
  if (role !== 'pattern') return quoteEscaped(value.text);
  // The backslashes of a regular expression are read as they are; see `patternOf`.
  const pattern = value.text.replaceAll(/\\.?|'/gsu, (part) => {
    if (part === '\\') throw misfit(`parameter ${number} is a pattern that ends in a backslash`);
    return part === "'" ? "''" : part;
  });
  return `'${pattern}'`;
}

function misfit(detail: string): Error {
  return invalidOperation('invalid parameters', detail);
}

/**
 * Parses a table name that a client binds: `t` or `db.t`, with either part optionally in
 * backquotes. Identifiers are lower-cased as in a statement; anything else is taken literally.
 */
export function boundTableName(text: string): Pick<TableName, 'db' | 'name'> {
  const [, db, name] = /^(?:((?:`[^`]*`)+|\w+)\.)?((?:`[^`]*`)+|\w+)$/u.exec(text) ?? [];
  if (name === undefined || name === '``' || db === '``') return { db: undefined, name: text };
  return { db: db === undefined ? undefined : normalizeName(db), name: normalizeName(name) };
}

function normalizeName(name: string): string {
  if (name.startsWith('`')) return dequoteName(name);
  return isIdentifier(name) ? name.toLowerCase() : name;
}
