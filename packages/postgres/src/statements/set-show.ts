/**
 * `set`, `reset`, `show`, `discard`, `deallocate` and `unlisten`. Each function starts after the first word, and
 * returns undefined for one of TDnode's own statements.
 */
import { SqlType } from '@tdnode/common';
import { TokenKind } from '@tdnode/sql';
import { tabulate, type QueryResult } from '@tdnode/coordinator';
import { pathItem } from '../session/search-path.ts';
import type { Session } from '../session/session.ts';
import { SETTINGS } from '../session/setting-table.ts';
import { isTransactionMode } from '../session/settings.ts';
import { PostgresError, SqlState } from '../wire/errors.ts';
import type { PreparedStatement } from './statement.ts';
import { parseModes } from './transactions.ts';
import { command, type Words } from './words.ts';

/** A setting and its new value, which is undefined for its default. */
type Assignment = readonly [key: string, text: string | undefined];

/** Enough for the longest value. */
const SHOWN_BYTES = 4096;

/** `set [session | local] …`. */
export function prepareSet(words: Words, session: Session): PreparedStatement {
  const isLocal = words.takeAny('session', 'local') === 'local';
  const assignments = parseAssignments(words);
  return command(async () => {
    for (const assignment of assignments) await assign(session, assignment, isLocal);
    return 'SET';
  });
}

/** `reset name` and `reset all`. */
export function prepareReset(words: Words, session: Session): PreparedStatement | undefined {
  if (words.word === 'query') return undefined;
  const key = parseKey(words);
  return command(async () => {
    if (key === 'all') session.current = session.current.reset();
    else await assign(session, [key, undefined], false);
    return 'RESET';
  });
}

/** `show name` and `show all`. */
export function prepareShow(words: Words, session: Session): PreparedStatement | undefined {
  const word = words.word.replaceAll('"', '');
  const isSetting = SETTINGS.has(word) || ['all', 'time', 'transaction', 'session'].includes(word);
  if (!isSetting || words.peek().kind === TokenKind.DOT) return undefined;
  const key = parseKey(words);
  if (key !== 'all' && !SETTINGS.has(key)) return undefined;
  const nameOf = (row: string): string => SETTINGS.get(row)!.name;
  const valueOf = (row: string): string => session.current.get(row);
  const cells =
    key === 'all'
      ? { name: nameOf, setting: valueOf, description: () => undefined }
      : { [nameOf(key)]: valueOf };
  const columns = Object.entries(cells).map(([name, cell]) => ({
    name,
    type: SqlType.BINARY,
    bytes: SHOWN_BYTES,
    cell,
  }));
  return {
    isWrite: false,
    describe: async () => ({ columns, precision: 'ms' }),
    async execute() {
      const result = tabulate(columns, key === 'all' ? [...SETTINGS.keys()] : [key]) as QueryResult;
      return { kind: 'rows', result, tag: 'SHOW' };
    },
  };
}

/** `discard all`. A session has none of the other things that can be discarded. */
export function prepareDiscard(words: Words, session: Session): PreparedStatement {
  const what = words.requireAny('all', 'plans', 'sequences', 'temp', 'temporary');
  return command(() => {
    if (what !== 'all') return `DISCARD ${what === 'temporary' ? 'TEMP' : what.toUpperCase()}`;
    if (session.transaction.status !== 'I')
      throw new PostgresError(
        SqlState.activeSqlTransaction,
        'DISCARD ALL cannot run inside a transaction block',
      );
    session.portals.closeAll();
    deallocateAll(session);
    session.current = session.current.reset();
    return 'DISCARD ALL';
  });
}

/** `deallocate [prepare] name` and `deallocate all`. */
export function prepareDeallocate(words: Words, session: Session): PreparedStatement {
  words.take('prepare');
  const name = words.take('all') ? undefined : words.name();
  return command(() => {
    if (name === undefined) {
      deallocateAll(session);
      return 'DEALLOCATE ALL';
    }
    session.statements.get(name);
    session.statements.close(name);
    return 'DEALLOCATE';
  });
}

/** `unlisten name` and `unlisten *`. A session cannot listen, so there is nothing to end. */
export function prepareUnlisten(words: Words): PreparedStatement {
  if (!words.take('*')) words.name();
  return command(() => 'UNLISTEN');
}

function deallocateAll({ statements }: Session): void {
  statements.closeAll((_, name) => name === '');
}

async function assign(session: Session, [key, text]: Assignment, isLocal: boolean): Promise<void> {
  await session.assign(key, text, isLocal);
  if ((isLocal || isTransactionMode(key)) && !session.transaction.isOpen)
    session.warn(
      SqlState.noActiveSqlTransaction,
      `SET ${isLocal ? 'LOCAL' : 'TRANSACTION'} can only be used in transaction blocks`,
    );
}

function parseAssignments(words: Words): Assignment[] {
  if (words.take('characteristics', 'as', 'transaction'))
    return [...parseModes(words)].map(([key, value]) => [`default_${key}`, value]);
  if (words.take('transaction')) return [...parseModes(words)];
  if (words.take('time', 'zone')) return [['timezone', parseZone(words)]];
  if (words.take('names')) return [parseValues(words, 'client_encoding')];
  if (words.take('schema')) return [parseValues(words, 'search_path')];
  if (words.word === 'role' || words.word === 'authorization')
    throw words.unsupported('connect as the other user');
  const key = parseKey(words);
  words.requireAny('to', '=');
  return [parseValues(words, key)];
}

function parseKey(words: Words): string {
  if (words.take('time', 'zone')) return 'timezone';
  if (words.take('transaction', 'isolation', 'level')) return 'transaction_isolation';
  if (words.take('session', 'authorization')) return 'session_authorization';
  const name = words.name();
  return (words.take('.') ? `${name}.${words.name()}` : name).toLowerCase();
}

function parseZone(words: Words): string | undefined {
  if (words.takeAny('local', 'default') !== undefined) return undefined;
  if (!words.take('interval')) return parseValue(words);
  const interval = parseValue(words);
  const isHours = words.take('hour') && !words.take('to', 'minute');
  return `interval '${interval}${isHours ? ' hours' : ''}'`;
}

function parseValues(words: Words, key: string): Assignment {
  if (words.take('default')) return [key, undefined];
  const values = words.list(() => parseValue(words));
  return [key, (key === 'search_path' ? values.map(pathItem) : values).join(', ')];
}

/** A string, a number or a word. */
function parseValue(words: Words): string {
  const sign = words.takeAny('+', '-');
  const isNumber = words.kind === TokenKind.INTEGER || words.kind === TokenKind.FLOAT;
  if (sign !== undefined && !isNumber) words.fail('a number');
  if (!isNumber && words.kind !== TokenKind.STRING) return words.name();
  const value = isNumber ? `${sign === '-' ? sign : ''}${words.word}` : words.stringValue();
  words.next();
  return value;
}
