/**
 * A token login cannot create credentials or admit hosts, which would outlive the token's
 * revocation.
 */
import { ErrorCode, tokenText } from '@tdnode/common';
import { parseStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { requirePassword } from './rights.ts';

const token = tokenText('root', new Uint8Array(24));

test.each([
  "create user mallory pass 'x'",
  'create token spare from user root',
  "create dnode 'mallory:6030'",
  "alter dnode 2 endpoint 'mallory:6030'",
])('%s requires a password login', (sql) => {
  const statement = parseStatement(sql, { dialect: 2 });
  expect(() => requirePassword(statement, token)).toThrow(
    expect.objectContaining({ code: ErrorCode.MND_NO_RIGHTS }),
  );
  expect(() => requirePassword(statement, 'taosdata')).not.toThrow();
});

test.each(['create database d', 'alter dnode 2 debugFlag 143', "drop dnode 'h2:6030'"])(
  '%s is allowed with a token',
  (sql) => expect(() => requirePassword(parseStatement(sql, { dialect: 2 }), token)).not.toThrow(),
);
