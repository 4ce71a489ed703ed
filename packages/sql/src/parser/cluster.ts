/** Productions for dnodes, runtime settings, `kill` and `compact`. */
import type * as ast from '../ast/admin.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseLiteral, parseName, parseWord } from './name.ts';

/** createDnode ::= word */
export function parseCreateDnode(cursor: Cursor, start: number): ast.CreateDnode {
  const endPoint = parseWord(cursor, 'an end point').text;
  return { kind: 'createDnode', endPoint, start, end: cursor.previousEnd };
}

/** dropDnode ::= word */
export function parseDropDnode(cursor: Cursor, start: number): ast.DropDnode {
  const dnode = parseWord(cursor, 'an end point or the id of a dnode').text;
  if (cursor.atWord('force') || cursor.atWord('unsafe'))
    cursor.fail(
      'the end of the statement (drop dnode also drops an offline dnode, and drop vgroup gives up a vgroup that is lost with it)',
    );
  return { kind: 'dropDnode', dnode, start, end: cursor.previousEnd };
}

/** dropVgroup ::= INTEGER */
export function parseDropVgroup(cursor: Cursor, start: number): ast.DropVgroup {
  const vgId = Number(parseId(cursor));
  return { kind: 'dropVgroup', vgId, start, end: cursor.previousEnd };
}

/** alterDnode ::= word setting */
export function parseAlterDnode(cursor: Cursor, start: number): ast.AlterDnode {
  const dnode = parseWord(cursor, 'an end point or the id of a dnode').text;
  return { kind: 'alterDnode', dnode, ...parseSetting(cursor), start, end: cursor.previousEnd };
}

/** alterLocal ::= setting */
export function parseAlterLocal(cursor: Cursor, start: number): ast.AlterLocal {
  return { kind: 'alterLocal', ...parseSetting(cursor), start, end: cursor.previousEnd };
}

/** setting ::= name word? — TDengine 3 also takes both in one string, as in `'debugFlag 135'` */
function parseSetting(cursor: Cursor): Pick<ast.AlterLocal, 'name' | 'value'> {
  const { start, end } = cursor;
  const name = parseName(cursor, 'the name of a setting');
  if (cursor.atName()) return { name, value: parseWord(cursor) };
  const [, first, text] = /^(\w+) +(\w+)$/u.exec(name) ?? [];
  if (first === undefined || text === undefined) return { name, value: undefined };
  return { name: first, value: { kind: 'word', text, quoted: true, start, end } };
}

/** alterCluster ::= 'reset' setting | 'set'? setting '='? (STRING | token+) */
export function parseAlterCluster(cursor: Cursor, start: number): ast.AlterCluster {
  const isReset = cursor.optionalKeyword('reset');
  if (!isReset) cursor.optionalKeyword('set');
  // Some settings, such as `keep`, are keywords.
  const name = cursor.kind === TokenKind.STRING ? cursor.stringValue() : cursor.text();
  if (!/^[a-z]\w*$/i.test(name)) cursor.fail('the name of a setting');
  cursor.next();
  const value = isReset ? undefined : parseSettingValue(cursor);
  return { kind: 'alterCluster', name, value, start, end: cursor.previousEnd };
}

/** Without quotes, the value is the rest of the statement, such as `10 min` or `Europe/Berlin`. */
function parseSettingValue(cursor: Cursor): string {
  cursor.optional(TokenKind.EQUAL);
  if (cursor.kind === TokenKind.STRING) return parseWord(cursor).text;
  const isAtEnd = (): boolean =>
    cursor.kind === TokenKind.END || cursor.kind === TokenKind.SEMICOLON;
  if (isAtEnd()) cursor.fail('a value');
  const { start } = cursor;
  while (!isAtEnd()) cursor.next();
  return cursor.slice(start, cursor.previousEnd);
}

/** reset ::= 'reset' 'query' 'cache' */
export function parseReset(cursor: Cursor): ast.ResetQueryCache {
  const start = cursor.start;
  cursor.expectKeyword('reset');
  cursor.expectKeyword('query');
  cursor.expectKeyword('cache');
  return { kind: 'resetQueryCache', start, end: cursor.previousEnd };
}

/** kill ::= 'kill' (('connection' | 'job') INTEGER | ('query' | 'stream') INTEGER ':' INTEGER) */
export function parseKill(cursor: Cursor): ast.Kill {
  const start = cursor.start;
  cursor.expectKeyword('kill');
  const what = parseKillWhat(cursor);
  let id = parseId(cursor);
  if (what === 'query' || what === 'stream') {
    cursor.expect(TokenKind.COLON, ':');
    id += `:${parseId(cursor)}`;
  }
  return { kind: 'kill', what, id, start, end: cursor.previousEnd };
}

function parseKillWhat(cursor: Cursor): ast.Kill['what'] {
  if (cursor.optionalKeyword('connection')) return 'connection';
  if (cursor.optionalKeyword('query')) return 'query';
  if (cursor.optionalKeyword('stream')) return 'stream';
  if (!cursor.atWord('job')) return cursor.fail('connection, query, stream or job');
  cursor.next();
  return 'job';
}

/** id ::= INTEGER */
export function parseId(cursor: Cursor): string {
  const text = cursor.text();
  cursor.expect(TokenKind.INTEGER, 'an id');
  return text;
}

/** compact ::= 'compact' ('database' name | 'vnodes' 'in' '(' literal (',' literal)* ')') */
export function parseCompact(cursor: Cursor): ast.CompactDatabase | ast.CompactVnodes {
  const start = cursor.start;
  cursor.next();
  if (cursor.optionalKeyword('database')) {
    const name = parseName(cursor, 'a database name');
    return { kind: 'compactDatabase', name, start, end: cursor.previousEnd };
  }
  if (!cursor.optionalKeyword('vnodes')) return cursor.fail('database or vnodes');
  cursor.expectKeyword('in');
  const vgIds = cursor.listInParens(parseLiteral);
  return { kind: 'compactVnodes', vgIds, start, end: cursor.previousEnd };
}
