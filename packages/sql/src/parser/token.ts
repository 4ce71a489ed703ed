/** Productions for access tokens, in TDengine 3's syntax. */
import type * as ast from '../ast/admin.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseInflowClause } from './inflow.ts';
import {
  optionalDroppedKeyword,
  parseIfExists,
  parseIfNotExists,
  parseName,
  parseSigned,
} from './name.ts';
import { parseTokenLimit } from './rights.ts';

/** createToken ::= ifNotExists name 'from' 'user' name ('for' (inflowClause | tokenLimit))? option* */
export function parseCreateToken(cursor: Cursor, start: number): ast.CreateToken {
  const ifNotExists = parseIfNotExists(cursor);
  const name = parseName(cursor, 'a token name');
  cursor.expectKeyword('from');
  cursor.expectKeyword('user');
  const user = parseName(cursor, 'a user name');
  const isLimited = cursor.optionalKeyword('for');
  const inflow = isLimited && cursor.atWord('inflow') ? parseInflowClause(cursor) : undefined;
  const limit = isLimited && inflow === undefined ? { limit: parseTokenLimit(cursor) } : {};
  const options = parseTokenOptions(cursor);
  if (cursor.atKeyword('for')) cursor.fail('the clause with for before enable and ttl');
  return {
    kind: 'createToken',
    ifNotExists,
    name,
    user,
    inflow,
    ...limit,
    ...options,
    start,
    end: cursor.previousEnd,
  };
}

/** alterToken ::= name option option* */
export function parseAlterToken(cursor: Cursor, start: number): ast.AlterToken {
  const name = parseName(cursor, 'a token name');
  const options = parseTokenOptions(cursor);
  if (options.enable === undefined && options.ttl === undefined) cursor.fail('enable or ttl');
  return { kind: 'alterToken', name, ...options, start, end: cursor.previousEnd };
}

/** dropToken ::= ifExists name */
export function parseDropToken(cursor: Cursor, start: number): ast.DropToken {
  const ifExists = parseIfExists(cursor);
  const name = parseName(cursor, 'a token name');
  return { kind: 'dropToken', ifExists, name, start, end: cursor.previousEnd };
}

/** enable ::= 'enable' ('0' | '1') */
export function parseEnable(cursor: Cursor): boolean {
  cursor.expectWord('enable');
  return parseSwitch(cursor);
}

/** switch ::= '0' | '1' */
export function parseSwitch(cursor: Cursor): boolean {
  const text = cursor.text();
  if (cursor.kind !== TokenKind.INTEGER || (text !== '0' && text !== '1')) cursor.fail('0 or 1');
  cursor.next();
  return text === '1';
}

/** option ::= enable | 'ttl' signed 'days'? */
function parseTokenOptions(cursor: Cursor): Pick<ast.AlterToken, 'enable' | 'ttl'> {
  let enable: boolean | undefined;
  let ttl: number | undefined;
  for (;;) {
    if (cursor.atWord('enable')) enable = parseEnable(cursor);
    else if (cursor.atWord('ttl')) {
      cursor.next();
      ttl = parseSigned(cursor);
      optionalDroppedKeyword(cursor, 'days');
    } else return { enable, ttl };
  }
}
