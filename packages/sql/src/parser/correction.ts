/** The grammar of `delete`, `update` and `drop tables`. */
import type { Assignment, Delete, DropTables, Update } from '../ast/correction.ts';
import { Keyword } from '../lexer/keyword.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseExpression } from './expression.ts';
import { parseName, parseTableName } from './name.ts';
import { parseSubquery } from './select.ts';

const EXPECTED_WHERE = 'where (write "where true" for all rows)';

/** delete ::= 'delete' 'from' tableName ('where' expression)? — only dialect 3 may omit it */
export function parseDelete(cursor: Cursor): Delete {
  const start = cursor.start;
  cursor.next();
  cursor.parseSubquery = parseSubquery;
  cursor.expectKeyword('from');
  const table = parseTableName(cursor);
  if (cursor.dialect !== 2 && !cursor.atKeyword('where')) {
    const end = cursor.previousEnd;
    return {
      kind: 'delete',
      table,
      where: { kind: 'bool', value: true, start: end, end },
      start,
      end,
    };
  }
  cursor.expect(Keyword.where, EXPECTED_WHERE);
  const where = parseExpression(cursor);
  return { kind: 'delete', table, where, start, end: cursor.previousEnd };
}

/** dropTables ::= 'from' tableName 'where' expression */
export function parseDropTables(cursor: Cursor, start: number): DropTables {
  cursor.parseSubquery = parseSubquery;
  cursor.expect(
    Keyword.from,
    'from <supertable> where <condition> (or write "drop table" with names)',
  );
  const table = parseTableName(cursor);
  cursor.expect(Keyword.where, 'where (write "where true" for all child tables)');
  const where = parseExpression(cursor);
  return { kind: 'dropTables', table, where, start, end: cursor.previousEnd };
}

/** update ::= 'update' tableName 'set' assignment (',' assignment)* 'where' expression */
export function parseUpdate(cursor: Cursor): Update {
  const start = cursor.start;
  cursor.next();
  cursor.parseSubquery = parseSubquery;
  const table = parseTableName(cursor);
  cursor.expectKeyword('set');
  const assignments = cursor.list(parseAssignment);
  const whereAt = cursor.start;
  cursor.expect(Keyword.where, EXPECTED_WHERE);
  const where = parseExpression(cursor);
  return { kind: 'update', table, assignments, whereAt, where, start, end: cursor.previousEnd };
}

/** assignment ::= name '=' expression */
function parseAssignment(cursor: Cursor): Assignment {
  const name = parseName(cursor, 'a column or tag name');
  cursor.expect(TokenKind.EQUAL, '=');
  return { name, expression: parseExpression(cursor) };
}
