/** Parses the parts of a statement that are stored or listed by themselves. All throw TaosError. */
import type { TableName } from '../ast/name.ts';
import type { Expression } from '../ast/query.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import { Cursor, type ParseOptions } from './cursor.ts';
import { parseExpression } from './expression.ts';
import { parseReadTableName } from './name.ts';
import { parseSubquery } from './select.ts';

/** Parses a text that is one expression, such as the condition of a grant. */
export function parseExpressionText(text: string, options: ParseOptions): Expression {
  return parseAll(new Cursor(text, options), parseExpression);
}

/** The inverse of `printTableName`, whose text is the same in every dialect. */
export function parsePrintedTableName(text: string): TableName {
  return parseAll(new Cursor(text, { dialect: 2 }), parseReadTableName);
}

function parseAll<Part>(cursor: Cursor, parse: (cursor: Cursor) => Part): Part {
  cursor.parseSubquery = parseSubquery;
  const part = parse(cursor);
  if (cursor.kind !== TokenKind.END) cursor.fail('the end of the text');
  return part;
}
