/** Productions for `alter table` and `alter stable`. */
import type * as ast from '../ast/table.ts';
import type { ColumnDefinition } from '../ast/name.ts';
import type { RenameTable } from '../ast/operations.ts';
import { Keyword } from '../lexer/keyword.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import {
  atAnyName,
  optionalDroppedKeyword,
  isHintName,
  parseColumn,
  parseHints,
  parseName,
  parseNewTableName,
  parseTableName,
  parseTag,
} from './name.ts';
import { parseTableOptions } from './table-options.ts';

/** alterTable ::= tableName ('rename' 'to' tableName | rename | action) */
export function parseAlterTable(
  cursor: Cursor,
  start: number,
  supertable: boolean,
): ast.AlterTable | RenameTable {
  const table = parseTableName(cursor);
  const actionStart = cursor.start;
  const isRename = cursor.optionalWord('rename');
  if (isRename && cursor.optionalWord('to')) {
    const newName = parseNewTableName(cursor);
    const end = cursor.previousEnd;
    return { kind: 'renameTable', isSupertable: supertable, table, newName, start, end };
  }
  const action = isRename ? parseRename(cursor, actionStart) : parseAction(cursor);
  return {
    kind: 'alterTable',
    isSupertable: supertable,
    table,
    action,
    start,
    end: cursor.previousEnd,
  };
}

/** action ::= add | drop | modify | hint | change | set | options */
function parseAction(cursor: Cursor): ast.AlterTableAction {
  const start = cursor.start;
  if (optionalDroppedKeyword(cursor, 'change')) return parseChange(cursor, start);
  switch (cursor.kind) {
    case Keyword.add:
      return parseDefinition(cursor, start, ['addColumn', 'addTag']);
    case Keyword.modify:
      return (
        parseHintColumn(cursor, start) ??
        parseDefinition(cursor, start, ['modifyColumn', 'modifyTag'])
      );
    case Keyword.drop:
      return parseDrop(cursor, start);
    case Keyword.set:
      return parseSet(cursor, start);
    default: {
      const options = parseTableOptions(cursor);
      if (cursor.start === start)
        cursor.fail('add, drop, modify, change, rename, set, keep, ttl, schema_lock or comment');
      return { kind: 'setOptions', ...options, start, end: cursor.previousEnd };
    }
  }
}

/** hint ::= 'modify' 'column' name hints. Undefined, with nothing consumed, if a type follows the name. */
function parseHintColumn(cursor: Cursor, start: number): ast.HintColumn | undefined {
  const lexer = cursor.forkLexer();
  lexer.advance();
  if (lexer.kind !== Keyword.column) return undefined;
  lexer.advance();
  lexer.advance();
  if (!isHintName(cursor.slice(lexer.start, lexer.end).toLowerCase())) return undefined;
  cursor.next();
  cursor.next();
  const name = parseName(cursor, 'a column name');
  const hints = parseHints(cursor)!;
  return { kind: 'hintColumn', name, hints, start, end: cursor.previousEnd };
}

type Definition = ast.AddColumn | ast.AddTag | ast.ModifyColumn | ast.ModifyTag;

/** add ::= 'add' ('column' | 'tag') column (',' column)*    modify ::= 'modify' … */
function parseDefinition<C extends Definition['kind'], T extends Definition['kind']>(
  cursor: Cursor,
  start: number,
  kinds: readonly [column: C, tag: T],
): { kind: C | T; columns: ColumnDefinition[]; start: number; end: number } {
  cursor.next();
  const kind = kinds[parseColumnOrTag(cursor)];
  const columns = cursor.list(parseColumn);
  return { kind, columns, start, end: cursor.previousEnd };
}

/** drop ::= 'drop' ('column' | 'tag') name */
function parseDrop(cursor: Cursor, start: number): ast.DropColumn | ast.DropTag {
  cursor.next();
  const kind = parseColumnOrTag(cursor) === 0 ? 'dropColumn' : 'dropTag';
  const name = parseName(cursor, 'a column name');
  return { kind, name, start, end: cursor.previousEnd };
}

/** 'column' | 'tag': 0 or 1 */
function parseColumnOrTag(cursor: Cursor): 0 | 1 {
  if (cursor.optionalKeyword('column')) return 0;
  cursor.expect(Keyword.tag, 'column or tag');
  return 1;
}

/** change ::= 'change' 'tag' name name */
function parseChange(cursor: Cursor, start: number): ast.RenameTag {
  cursor.expectKeyword('tag');
  const name = parseName(cursor, 'a tag name');
  const quoted = atAnyName(cursor);
  const newName = parseName(cursor, 'the new tag name');
  return {
    kind: 'renameTag',
    name,
    newName,
    quoted,
    start,
    end: cursor.previousEnd,
  };
}

/** rename ::= 'rename' ('column' | 'tag') name 'to'? name — a `to` at the end is the new name */
function parseRename(cursor: Cursor, start: number): ast.RenameColumn | ast.RenameTag {
  if (cursor.kind !== Keyword.column && cursor.kind !== Keyword.tag)
    cursor.fail('to, column or tag');
  const isColumn = parseColumnOrTag(cursor) === 0;
  const name = parseName(cursor, 'the name to change');
  const hasTo = cursor.atWord('to');
  if (hasTo) cursor.next();
  const isEnd = cursor.kind === TokenKind.END || cursor.kind === TokenKind.SEMICOLON;
  const quoted = atAnyName(cursor);
  const newName = hasTo && isEnd ? 'to' : parseName(cursor, 'the new name');
  const rename = { name, newName, quoted, start, end: cursor.previousEnd };
  return isColumn ? { kind: 'renameColumn', ...rename } : { kind: 'renameTag', ...rename };
}

/** set ::= 'set' 'tag' assignment (',' assignment)* */
function parseSet(cursor: Cursor, start: number): ast.SetTag {
  cursor.next();
  cursor.expectKeyword('tag');
  const values = cursor.list(parseAssignment);
  return { kind: 'setTag', values, start, end: cursor.previousEnd };
}

/** assignment ::= name '=' tag */
function parseAssignment(cursor: Cursor): ast.TagAssignment {
  const { start } = cursor;
  const name = parseName(cursor, 'a tag name');
  cursor.expect(TokenKind.EQUAL, '=');
  const value = parseTag(cursor);
  return { name, value, start, end: cursor.previousEnd };
}
