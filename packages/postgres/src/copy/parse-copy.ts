/**
 * The grammar of COPY, with the options in a list or in the older form without one.
 *
 *   copy    ::= 'copy' table names? ('from' 'stdin' | 'to' 'stdout') options
 *             | 'copy' '(' query ')' 'to' 'stdout' options
 *   options ::= 'with'? ('(' (word value?), … ')' | oldOption*)
 */
import { TokenKind, parseName, parseTableName, type TableName } from '@tdnode/sql';
import { parseNames, unsupported } from '../insert/syntax.ts';
import { Words } from '../statements/words.ts';
import type { CopyFormat } from './format.ts';
import { formatOf, type CopyOption } from './options.ts';

/** `copy … from stdin`. */
export interface CopyFrom {
  readonly direction: 'from';
  readonly table: TableName;
  readonly columns: readonly string[] | undefined;
  readonly format: CopyFormat;
}

/** `copy … to stdout`. */
export interface CopyTo {
  readonly direction: 'to';
  readonly query: string;
  /** Its position in the statement. Undefined if that names a table instead. */
  readonly start: number | undefined;
  readonly format: CopyFormat;
}

/** Throws TaosError. */
export function parseCopy(text: string): CopyFrom | CopyTo {
  const cursor = new Words(text);
  cursor.requireAny('copy');
  if (cursor.optional(TokenKind.LEFT_PAREN)) {
    const { start } = cursor;
    const query = takeQuery(cursor);
    return { direction: 'to', query, start, format: parseTail(cursor, 'to') };
  }
  const table = parseTableName(cursor);
  const columns = parseNames(cursor);
  if (cursor.atKeyword('from'))
    return { direction: 'from', table, columns, format: parseTail(cursor, 'from') };
  const items = columns?.map((name) => `"${name.replaceAll('"', '""')}"`).join(', ') ?? '*';
  const query = `select ${items} from ${cursor.slice(table.start, table.end)}`;
  return { direction: 'to', query, start: undefined, format: parseTail(cursor, 'to') };
}

/** Consumes a query and its closing parenthesis. */
function takeQuery(cursor: Words): string {
  const { start } = cursor;
  if (!/^(?:select|with|values|\()$/i.test(cursor.text())) cursor.fail('a select');
  for (let depth = 1; depth > 0; cursor.next()) {
    if (cursor.kind === TokenKind.END || cursor.kind === TokenKind.SEMICOLON) cursor.fail(')');
    if (cursor.kind === TokenKind.LEFT_PAREN) depth++;
    if (cursor.kind === TokenKind.RIGHT_PAREN) depth--;
  }
  return cursor.slice(start, cursor.previousEnd - 1);
}

function parseTail(cursor: Words, direction: 'from' | 'to'): CopyFormat {
  const stream = direction === 'from' ? 'stdin' : 'stdout';
  cursor.requireAny(direction);
  if (cursor.kind === TokenKind.STRING || cursor.atWord('program'))
    throw unsupported(
      cursor,
      'a file or program on the server',
      `use ${direction} ${stream}, or psql's \\copy`,
    );
  cursor.requireAny(stream);
  cursor.take('with');
  const options =
    cursor.kind === TokenKind.LEFT_PAREN
      ? cursor.listInParens(() => parseOption(cursor))
      : parseOldOptions(cursor);
  if (cursor.atKeyword('where')) throw unsupported(cursor, 'copy … where', 'filter the rows first');
  if (cursor.kind !== TokenKind.END) cursor.fail('the end of the statement');
  return formatOf(options, direction);
}

function parseOption(cursor: Words): CopyOption {
  const { start } = cursor;
  const name = cursor.name();
  if (cursor.kind === TokenKind.COMMA || cursor.kind === TokenKind.RIGHT_PAREN)
    return { name, start };
  const columns = cursor.optional(TokenKind.STAR) ? 'all' : parseNames(cursor);
  return columns === undefined
    ? { name, start, text: parseText(cursor) }
    : { name, start, columns };
}

function parseOldOptions(cursor: Words): CopyOption[] {
  const options: CopyOption[] = [];
  while (cursor.atAnyWord() && !cursor.atKeyword('where')) options.push(parseOldOption(cursor));
  return options;
}

/**
 * oldOption ::= 'csv' | 'binary' | word ('as'? STRING)? | 'force' 'not'? word ('*' | name, …)
 */
function parseOldOption(cursor: Words): CopyOption {
  const { start } = cursor;
  const name = cursor.name();
  if (name === 'csv' || name === 'binary') return { name: 'format', start, text: name };
  if (name === 'force') {
    const prefix = cursor.take('not') ? 'force_not' : 'force';
    const what = cursor.requireAny('quote', 'null');
    const columns = cursor.optional(TokenKind.STAR)
      ? 'all'
      : cursor.list((one) => parseName(one, 'a column name'));
    return { name: `${prefix}_${what}`, start, columns };
  }
  const hasText = cursor.take('as') || cursor.kind === TokenKind.STRING;
  return hasText ? { name, start, text: parseText(cursor) } : { name, start };
}

function parseText(cursor: Words): string {
  if (cursor.kind !== TokenKind.STRING) return cursor.takeAny('0', '1') ?? cursor.name();
  const text = cursor.stringValue();
  cursor.next();
  return text;
}
