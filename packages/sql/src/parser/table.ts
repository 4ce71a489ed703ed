/** Productions for statements that define tables and supertables. */
import type * as ast from '../ast/table.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import {
  parseColumnList,
  parseIfExists,
  parseIfNotExists,
  parseName,
  parseNewTableName,
  parseTableName,
  parseTag,
  parseReadTableName,
} from './name.ts';
import { parseSelectStatement } from './select.ts';
import { parseTableOptions } from './table-options.ts';

type CreateStatement =
  | ast.CreateSupertable
  | ast.CreateTable
  | ast.CreateChildTables
  | ast.CreateStream;

/**
 * createTable ::= ifNotExists tableName (columns ('tags' columns)? options | (columns ('tags'
 * columns)?)? stream | using children*)
 */
export function parseCreateTable(cursor: Cursor, start: number): CreateStatement {
  const entryStart = cursor.start;
  const ifNotExists = parseIfNotExists(cursor);
  const table = parseNewTableName(cursor);
  if (cursor.atKeyword('using')) {
    const first = parseUsing(cursor, { ifNotExists, table, start: entryStart });
    return parseMoreChildren(cursor, first, start);
  }
  if (cursor.atKeyword('as')) return parseStream(cursor, { ifNotExists, table, start }, {});
  const columns = parseColumnList(cursor);
  if (cursor.atKeyword('as'))
    return parseStream(cursor, { ifNotExists, table, start }, { columns });
  if (!cursor.optionalKeyword('tags')) {
    const options = parseTableOptions(cursor);
    return {
      kind: 'createTable',
      ifNotExists,
      table,
      columns,
      ...options,
      start,
      end: cursor.previousEnd,
    };
  }
  return parseTags(cursor, { ifNotExists, table, columns, start });
}

/** tags ::= columns (options | stream) */
function parseTags(
  cursor: Cursor,
  head: Pick<ast.CreateSupertable, 'ifNotExists' | 'table' | 'columns' | 'start'>,
): ast.CreateSupertable | ast.CreateStream {
  const { columns } = head;
  const tags = parseColumnList(cursor);
  if (cursor.atKeyword('as')) return parseStream(cursor, head, { columns, tags });
  const options = parseTableOptions(cursor);
  return { kind: 'createStable', ...head, tags, ...options, end: cursor.previousEnd };
}
/** stream ::= 'as' union */
function parseStream(
  cursor: Cursor,
  head: Pick<ast.CreateStream, 'ifNotExists' | 'table' | 'start'>,
  { columns, tags }: Partial<Pick<ast.CreateStream, 'columns' | 'tags'>>,
): ast.CreateStream {
  const { ifNotExists, table, start } = head;
  cursor.expectKeyword('as');
  const select = parseSelectStatement(cursor);
  const end = cursor.previousEnd;
  return { kind: 'createStream', ifNotExists, table, columns, tags, select, start, end };
}

/** createStable ::= ifNotExists tableName (stream | columns 'tags' tags) */
export function parseCreateSupertable(
  cursor: Cursor,
  start: number,
): ast.CreateSupertable | ast.CreateStream {
  const ifNotExists = parseIfNotExists(cursor);
  const table = parseNewTableName(cursor);
  if (cursor.atKeyword('as')) return parseStream(cursor, { ifNotExists, table, start }, {});
  const columns = parseColumnList(cursor);
  cursor.expectKeyword('tags');
  return parseTags(cursor, { ifNotExists, table, columns, start });
}
/** children ::= (ifNotExists tableName using)* — entries are not separated by commas */
function parseMoreChildren(
  cursor: Cursor,
  first: ast.ChildTableEntry,
  start: number,
): ast.CreateChildTables {
  const entries = [first];
  while (cursor.atKeyword('if') || cursor.atName()) {
    const entryStart = cursor.start;
    const ifNotExists = parseIfNotExists(cursor);
    const table = parseNewTableName(cursor);
    entries.push(parseUsing(cursor, { ifNotExists, table, start: entryStart }));
  }
  return { kind: 'createChildTables', entries, start, end: cursor.previousEnd };
}

/** using ::= 'using' tableName ('(' name (',' name)* ')')? 'tags' '(' tag (',' tag)* ')' options */
function parseUsing(
  cursor: Cursor,
  head: Pick<ast.ChildTableEntry, 'ifNotExists' | 'table' | 'start'>,
): ast.ChildTableEntry {
  cursor.expectKeyword('using');
  const supertable = parseTableName(cursor);
  const tagNames =
    cursor.kind === TokenKind.LEFT_PAREN ? cursor.listInParens(parseTagName) : undefined;
  cursor.expectKeyword('tags');
  const tagValues = cursor.listInParens(parseTag);
  const { ifNotExists, table, start } = head;
  return {
    ifNotExists,
    table,
    stable: supertable,
    tagNames,
    tagValues,
    ...parseTableOptions(cursor),
    start,
    end: cursor.previousEnd,
  };
}

function parseTagName(cursor: Cursor): string {
  return parseName(cursor, 'a tag name');
}

/** dropTable ::= dropEntry (',' dropEntry)* — `drop stable` takes one */
export function parseDropTable(
  cursor: Cursor,
  start: number,
  isSupertable: boolean,
): ast.DropTable {
  const entries = isSupertable ? [parseDropEntry(cursor)] : cursor.list(parseDropEntry);
  if (cursor.atKeyword('where'))
    cursor.fail('the end of the statement (for a condition, write "drop tables from")');
  return { kind: 'dropTable', isSupertable, entries, start, end: cursor.previousEnd };
}

/** dropEntry ::= ifExists tableName */
function parseDropEntry(cursor: Cursor): ast.DropEntry {
  return { ifExists: parseIfExists(cursor), table: parseTableName(cursor) };
}

/** describe ::= ('describe' | 'desc') tableName */
export function parseDescribe(cursor: Cursor): ast.Describe {
  const start = cursor.start;
  cursor.next();
  const table = parseReadTableName(cursor);
  return { kind: 'describe', table, start, end: cursor.previousEnd };
}
