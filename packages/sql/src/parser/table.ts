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
  parseSigned,
  parseTableName,
  parseTag,
} from './name.ts';
import { noTableComments, refuseComment } from './other-dialects.ts';
import { parseSelectStatement } from './select.ts';

type CreateStatement =
  | ast.CreateSupertable
  | ast.CreateTable
  | ast.CreateChildTables
  | ast.CreateStream;

/** createTable ::= ifNotExists tableName (columns ('tags' columns keep?)? | (columns ('tags' columns)?)? stream | using children*) */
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
    refuseComment(cursor);
    return { kind: 'createTable', ifNotExists, table, columns, start, end: cursor.previousEnd };
  }
  return parseTags(cursor, { ifNotExists, table, columns, start });
}

/** tags ::= columns (keep | stream)? */
function parseTags(
  cursor: Cursor,
  head: Pick<ast.CreateSupertable, 'ifNotExists' | 'table' | 'columns' | 'start'>,
): ast.CreateSupertable | ast.CreateStream {
  const { columns } = head;
  const tags = parseColumnList(cursor);
  if (cursor.atKeyword('as')) return parseStream(cursor, head, { columns, tags });
  const keep = parseKeep(cursor);
  refuseComment(cursor);
  return { kind: 'createStable', ...head, tags, keep, end: cursor.previousEnd };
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

/** keep ::= 'keep' signed */
function parseKeep(cursor: Cursor): number | undefined {
  return cursor.optionalKeyword('keep') ? parseSigned(cursor) : undefined;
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
    if (table.name === 'comment' && cursor.kind === TokenKind.STRING)
      throw noTableComments(entryStart);
    entries.push(parseUsing(cursor, { ifNotExists, table, start: entryStart }));
  }
  return { kind: 'createChildTables', entries, start, end: cursor.previousEnd };
}

/** using ::= 'using' tableName ('(' name (',' name)* ')')? 'tags' '(' tag (',' tag)* ')' */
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
    start,
    end: cursor.previousEnd,
  };
}

function parseTagName(cursor: Cursor): string {
  return parseName(cursor, 'a tag name');
}

/** dropTable ::= ifExists tableName */
export function parseDropTable(cursor: Cursor, start: number, supertable: boolean): ast.DropTable {
  const ifExists = parseIfExists(cursor);
  const table = parseTableName(cursor);
  return {
    kind: 'dropTable',
    isSupertable: supertable,
    ifExists,
    table,
    start,
    end: cursor.previousEnd,
  };
}

/** describe ::= ('describe' | 'desc') tableName */
export function parseDescribe(cursor: Cursor): ast.Describe {
  const start = cursor.start;
  cursor.next();
  const table = parseTableName(cursor);
  return { kind: 'describe', table, start, end: cursor.previousEnd };
}
