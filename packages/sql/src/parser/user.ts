/** Productions for users and accounts. */
import { dialectNamed, type MissingHistory } from '@tdnode/common';
import type * as ast from '../ast/admin.ts';
import type { Literal, Option, Word } from '../ast/name.ts';
import { Keyword, type KeywordName } from '../lexer/keyword.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseLiteral, parseName, parseWord } from './name.ts';
import { parseEnable } from './token.ts';

const TABLE_LIMIT_MAX = 1_000_000_000;

const ACCOUNT_OPTIONS: readonly KeywordName[] = [
  'pps',
  'tseries',
  'storage',
  'streams',
  'qtime',
  'dbs',
  'users',
  'conns',
  'state',
];

/** createUser ::= name 'pass' word ('sysinfo' '1')? userOptions */
export function parseCreateUser(cursor: Cursor, start: number): ast.CreateUser {
  const name = parseName(cursor, 'a user name');
  cursor.expectKeyword('pass');
  const password = parseWord(cursor, 'a password');
  // TDengine 3's default, which its scripts often spell out.
  if (cursor.optionalWord('sysinfo')) {
    if (cursor.text() !== '1') cursor.fail('1 (every user may list the cluster)');
    cursor.next();
  }
  const options = parseUserOptions(cursor);
  return { kind: 'createUser', name, password, ...options, start, end: cursor.previousEnd };
}

type UserOptions = Pick<ast.CreateUser, 'privilege' | 'dialect' | 'maxTables'>;

/** userOptions ::= ('privilege' word | dialect | 'max_tables' tableLimit)* — each at most once */
function parseUserOptions(cursor: Cursor): UserOptions {
  const options: { -readonly [Name in keyof UserOptions]: UserOptions[Name] } = {};
  for (;;) {
    if (options.privilege === undefined && cursor.optionalKeyword('privilege'))
      options.privilege = parsePrivilege(cursor);
    else if (options.dialect === undefined && cursor.atWord('dialect'))
      options.dialect = parseDialect(cursor);
    else if (options.maxTables === undefined && cursor.optionalWord('max_tables'))
      options.maxTables = parseTableLimit(cursor);
    else return options;
  }
}

/** tableLimit ::= INTEGER | 'none' */
function parseTableLimit(cursor: Cursor): ast.TableLimit {
  if (cursor.optionalKeyword('none')) return 'none';
  const limit = Number(cursor.text());
  if (cursor.kind !== TokenKind.INTEGER || !(limit >= 0 && limit <= TABLE_LIMIT_MAX))
    cursor.fail(`a number of tables from 0 to ${TABLE_LIMIT_MAX}, or none`);
  cursor.next();
  return limit;
}

/** Parses the name of a privilege. `none` needs its own case, because it is a keyword. */
function parsePrivilege(cursor: Cursor): Word {
  const { start, end } = cursor;
  return cursor.optionalKeyword('none')
    ? { kind: 'word', text: 'none', quoted: false, start, end }
    : parseWord(cursor, 'a privilege');
}

/** dialect ::= 'dialect' ('2' | '3' | '3.3' | 'default') */
function parseDialect(cursor: Cursor): ast.UserDialect {
  cursor.expectWord('dialect');
  const text = cursor.text().toLowerCase();
  const dialect = text === 'default' ? text : dialectNamed(text);
  if (dialect === undefined) cursor.fail('dialect 2, 3, 3.3 or default');
  cursor.next();
  return dialect;
}

/** missingHistory ::= 'warning' | 'error' */
function parseMissingHistory(cursor: Cursor): MissingHistory {
  if (cursor.optionalWord('error')) return 'error';
  return cursor.optionalWord('warning') ? 'warning' : cursor.fail('warning or error');
}

/** alterUser ::= name ('pass' word | 'privilege' word | dialect | 'missing_history' missingHistory | 'max_tables' tableLimit | enable) */
export function parseAlterUser(cursor: Cursor, start: number): ast.AlterUser {
  const name = parseName(cursor, 'a user name');
  let password: ast.AlterUser['password'];
  let privilege: ast.AlterUser['privilege'];
  let setting: Pick<ast.AlterUser, 'dialect' | 'missingHistory' | 'maxTables' | 'enable'> = {};
  if (cursor.optionalKeyword('pass')) password = parseWord(cursor, 'a password');
  else if (cursor.optionalKeyword('privilege')) privilege = parsePrivilege(cursor);
  else if (cursor.atWord('dialect')) setting = { dialect: parseDialect(cursor) };
  else if (cursor.optionalWord('missing_history'))
    setting = { missingHistory: parseMissingHistory(cursor) };
  else if (cursor.optionalWord('max_tables')) setting = { maxTables: parseTableLimit(cursor) };
  else if (cursor.atWord('enable')) setting = { enable: parseEnable(cursor) };
  else cursor.fail('pass, privilege, dialect, missing_history, max_tables or enable');
  return {
    kind: 'alterUser',
    name,
    password,
    privilege,
    ...setting,
    start,
    end: cursor.previousEnd,
  };
}

/** dropUser ::= name */
export function parseDropUser(cursor: Cursor, start: number): ast.DropUser {
  const name = parseName(cursor, 'a user name');
  return { kind: 'dropUser', name, start, end: cursor.previousEnd };
}

/** createAccount ::= name 'pass' word option* */
export function parseCreateAccount(cursor: Cursor, start: number): ast.CreateAccount {
  const name = parseName(cursor, 'an account name');
  cursor.expectKeyword('pass');
  const password = parseWord(cursor, 'a password');
  const options = parseAccountOptions(cursor);
  return { kind: 'createAccount', name, password, options, start, end: cursor.previousEnd };
}

/** alterAccount ::= name ('pass' word)? option* */
export function parseAlterAccount(cursor: Cursor, start: number): ast.AlterAccount {
  const name = parseName(cursor, 'an account name');
  const password = cursor.optionalKeyword('pass') ? parseWord(cursor, 'a password') : undefined;
  const options = parseAccountOptions(cursor);
  return { kind: 'alterAccount', name, password, options, start, end: cursor.previousEnd };
}

/** dropAccount ::= name */
export function parseDropAccount(cursor: Cursor, start: number): ast.DropAccount {
  const name = parseName(cursor, 'an account name');
  return { kind: 'dropAccount', name, start, end: cursor.previousEnd };
}

/** accountOption* — in any order, with repeats kept. */
function parseAccountOptions(cursor: Cursor): Option[] {
  const options: Option[] = [];
  for (;;) {
    const { start, kind } = cursor;
    const name = ACCOUNT_OPTIONS.find((one) => Keyword[one] === kind);
    if (name === undefined) return options;
    cursor.next();
    const values = [parseAccountValue(cursor, name)];
    options.push({ kind: 'option', name, values, start, end: cursor.previousEnd });
  }
}

/** accountOption ::= 'state' name | word INTEGER — the name is kept as a string. */
function parseAccountValue(cursor: Cursor, option: KeywordName): Literal {
  const { start, end } = cursor;
  if (option === 'state')
    return { kind: 'literal', form: 'string', text: parseName(cursor), start, end };
  return cursor.kind === TokenKind.INTEGER ? parseLiteral(cursor) : cursor.fail('an integer');
}
