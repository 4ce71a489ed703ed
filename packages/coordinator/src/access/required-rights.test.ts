/** The checks of the coordinator, against an mnode that has the databases `a`, `b` and `c`. */
import { ErrorCode, TaosError, tokenText } from '@tdnode/common';
import { NO_STREAM_OWNER } from '@tdnode/contracts';
import { parseStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import {
  mayRead,
  requirePassword,
  requireRights,
  requireStillReadable,
  requireStreamRights,
  writeCheckOf,
} from './rights.ts';

const { MND_NO_RIGHTS: REFUSED } = ErrorCode;
const ALLOWED = 0;
const SESSION = { user: 'u', db: 'a', timezone: 'UTC', dialect: 2 } as const;
const USER = {
  name: 'u',
  privilege: 'writable',
  grants: [
    { db: 'a', read: true, write: false },
    { db: 'b', read: false, write: true },
  ],
} as const;

function mnodeWith(databases: readonly string[] | Error = ['a', 'b', 'c']): never {
  return {
    user: async (name: string) => {
      if (name === 'dropped') throw new TaosError(ErrorCode.MND_INVALID_USER);
      if (name === 'unknown') throw new TaosError(ErrorCode.MND_NOT_READY);
      return USER;
    },
    database: async (name: string) => {
      if (databases instanceof Error) throw databases;
      return databases.includes(name) ? {} : undefined;
    },
  } as never;
}

async function codeOf(check: () => unknown): Promise<number> {
  try {
    await check();
    return ALLOWED;
  } catch (error) {
    if (error instanceof TaosError) return error.code;
    throw error;
  }
}

test.each([
  'show create user ann',
  "alter user ann pass 'x'",
  'drop user ann',
  'grant read on a.* to ann',
  'revoke read on a.* from ann',
  'alter token t ttl 0',
  'drop token t',
  'restore cluster',
  'restore users',
  "alter cluster arbitrator 'localhost:6042'",
  "alter cluster ARBITRATOR 'localhost:6042'",
])('%s is refused with a token', async (text) => {
  const codeWith = (password: string) =>
    codeOf(() => requirePassword(parseStatement(text, { dialect: 2 }), password));
  expect(await codeWith(tokenText('root', new Uint8Array(24)))).toBe(REFUSED);
  expect(await codeWith('taosdata')).toBe(ALLOWED);
});

test.each([
  ['select * from t', true],
  ['select * from b.t', false],
  ['select * from t union all select * from c.t', false],
])('a cached user may run %s: %s', (text, isAllowed) => {
  expect(mayRead(USER, parseStatement(text, { dialect: 2 }), 'a')).toBe(isAllowed);
  expect(mayRead(undefined, parseStatement(text, { dialect: 2 }), 'a')).toBe(false);
});

test('writing everywhere is not reading', () => {
  const writer = { ...USER, grants: [{ db: '*', read: false, write: true }] };
  expect(mayRead(writer, parseStatement('select * from t', { dialect: 2 }), 'a')).toBe(false);
});

test.each([
  ['information_schema.x', [], ALLOWED],
  ['information_schema.x', ['information_schema'], REFUSED],
  ['information_schema.x, c.t', [], REFUSED],
  ['nosuch.t', [], REFUSED],
])('a select from %s, with the real databases %j, gives %i', async (from, databases, code) => {
  const select = parseStatement(`select * from ${from}`, { dialect: 2 });
  expect(await codeOf(() => requireRights(select, SESSION, mnodeWith(databases)))).toBe(code);
});

test.each([
  [{}, ALLOWED],
  [{ db: 'a' }, REFUSED],
  [{ sessionDb: 'b' }, REFUSED],
  [{ user: NO_STREAM_OWNER }, REFUSED],
  [{ user: 'dropped' }, REFUSED],
  [{ user: 'unknown' }, ErrorCode.MND_NOT_READY],
])('a continuous query from a into b, changed by %j, gives %i', async (change, code) => {
  const stream = { user: 'u', db: 'b', sessionDb: 'a', ...change } as never;
  const select = parseStatement('select count(*) from t interval(1m)', { dialect: 2 });
  expect(await codeOf(() => requireStreamRights(stream, select, mnodeWith()))).toBe(code);
});

test('a write needs its right in each of its databases', async () => {
  const codeFor = (db: string) => codeOf(() => writeCheckOf(USER, { right: 'insert' })(db));
  expect([await codeFor('b'), await codeFor('a')]).toEqual([ALLOWED, REFUSED]);
});

test('a user with the privilege read inserts nowhere', async () => {
  const insert = () => writeCheckOf({ name: 'r', privilege: 'readable' }, { right: 'insert' });
  expect(await codeOf(insert)).toBe(REFUSED);
});

test.each([
  [['a'], ['a'], ALLOWED],
  [['a', 'b'], ['a', 'b'], REFUSED],
  [['c'], [], ErrorCode.MND_INVALID_DB],
  [['c'], new TaosError(ErrorCode.MND_NOT_READY), REFUSED],
])('an open result of %j, with the lookup %j, gives %i', async (read, databases, code) => {
  expect(await codeOf(() => requireStillReadable(read, SESSION, mnodeWith(databases)))).toBe(code);
});
