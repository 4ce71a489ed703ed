/** Prints bound values as tokens, and puts those into a statement's text. */
import { invalidOperation, varbinaryText } from '@tdnode/common';
import { BOUND_MARK } from '../lexer/bound-mark.ts';
import { quoteEscaped } from '../lexer/quoted.ts';
import type { Placeholder } from './placeholders.ts';

/**
 * A value that is bound. A `number` is an integer whose sender may have meant milliseconds, whatever
 * the database's unit. The text of `bytes` has a character for each byte.
 */
export interface BoundLiteral {
  readonly form: 'null' | 'bool' | 'integer' | 'number' | 'float' | 'string' | 'bytes';
  readonly text: string;
}

/** The value of a placeholder. Only that of `in (?)` may be a list. */
export type BoundValue = BoundLiteral | readonly BoundLiteral[];

/** A statement with a token in place of each placeholder. */
export interface FilledText {
  readonly text: string;
  /** Where each of those tokens begins. */
  readonly starts: readonly number[];
}

const HEX_PREFIX = '\\x';
const NUMBER = /^-?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/u;

/** Whether a value is a list. */
export function isList(value: BoundValue): value is readonly BoundLiteral[] {
  return Array.isArray(value);
}

/** The error for values that do not fit their statement. */
export function misfit(detail: string): Error {
  return invalidOperation('invalid parameters', detail);
}

/** Prints a value of parameter `number`, so that no part of it is read as SQL. */
export function printLiteral(
  literal: BoundLiteral,
  role: Placeholder['role'],
  number: number,
): string {
  const { form, text } = literal;
  if (form === 'null') return form;
  if (form === 'bool') return String(text === 'true');
  if (form === 'string')
    return role === 'pattern' ? printPattern(text, number) : quoteEscaped(text);
  if (form !== 'bytes') {
    if (NUMBER.test(text)) return text;
    throw misfit(`parameter ${number} is sent as a number, but is none`);
  }
  const bytes = Buffer.from(text, 'latin1');
  if (!needsCast(literal))
    return printLiteral({ form: 'string', text: bytes.toString() }, role, number);
  const digits = varbinaryText(bytes);
  return `cast('${digits}' as varbinary(${digits.length}))`;
}

/**
 * Whether bound bytes must be printed as hex digits in a cast to VARBINARY: they are not valid
 * UTF-8, or begin with `\x`. Other bytes are printed as a string, which means the same in every
 * string type. Without the cast, the hex digits would be read as text.
 */
export function needsCast({ form, text }: BoundLiteral): boolean {
  if (form !== 'bytes') return false;
  const bytes = Buffer.from(text, 'latin1');
  return text.startsWith(HEX_PREFIX) || !bytes.equals(Buffer.from(bytes.toString()));
}

/** Prints bytes for an insert of values, whose strings can hold any. The result is in Latin-1. */
export function printRawBytes({ text }: BoundLiteral, number: number): string {
  if (!text.startsWith(HEX_PREFIX)) return quoteEscaped(text);
  throw misfit(
    `the bytes of parameter ${number} begin with \\x, which an insert may read as hex digits: use a writer`,
  );
}

/** The backslashes of a regular expression are read as they are; see `patternOf`. */
function printPattern(text: string, number: number): string {
  const pattern = text.replaceAll(/\\.?|'/gsu, (part) => {
    if (part === '\\') throw misfit(`parameter ${number} is a pattern that ends in a backslash`);
    return part === "'" ? "''" : part;
  });
  return `'${pattern}'`;
}

/** A printed number or string with the mark of a bound value. */
export function marked(token: string): string {
  return token.startsWith('-') ? `-${BOUND_MARK}${token.slice(1)}` : BOUND_MARK + token;
}

/** Replaces each placeholder by its token. A number may join a word, as in `?h` and `d?`. */
export function fill(
  sql: string,
  placeholders: readonly Placeholder[],
  tokens: readonly string[],
): FilledText {
  const starts: number[] = [];
  let text = '';
  let from = 0;
  placeholders.forEach(({ position, followsKeyword }, i) => {
    // A token must not join its neighbour: two minus signs begin a comment, and two quotes are an escape.
    const joining = followsKeyword ? /\w/u : /[-'`?]/u;
    text += sql.slice(from, position) + (joining.test(sql.charAt(position - 1)) ? ' ' : '');
    starts.push(text.length);
    text += tokens[i]! + (sql[position + 1] === "'" || sql[position + 1] === '`' ? ' ' : '');
    from = position + 1;
  });
  return { text: text + sql.slice(from), starts };
}
