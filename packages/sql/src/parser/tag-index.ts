/** Productions for the indexes of tags. */
import type { CreateIndex, DropIndex } from '../ast/tag-index.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseIfExists, parseIfNotExists, parseName, parseTableName } from './name.ts';

/** createIndex ::= ifNotExists name 'on' tableName '(' name ')' */
export function parseCreateIndex(cursor: Cursor, start: number): CreateIndex {
  const ifNotExists = parseIfNotExists(cursor);
  const name = parseName(cursor, 'the name of the index');
  cursor.expectWord('on');
  const table = parseTableName(cursor);
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const tag = parseName(cursor, 'a tag name');
  cursor.expect(TokenKind.RIGHT_PAREN, ') (an index has one tag)');
  return { kind: 'createIndex', ifNotExists, name, table, tag, start, end: cursor.previousEnd };
}

/** dropIndex ::= ifExists tableName */
export function parseDropIndex(cursor: Cursor, start: number): DropIndex {
  const ifExists = parseIfExists(cursor);
  const index = parseTableName(cursor);
  return { kind: 'dropIndex', ifExists, index, start, end: cursor.previousEnd };
}
