/** `Authorization` headers for every error code, and the documented token. */
import { tokenText } from '@tdnode/common';
import { encodeToken } from '@tdnode/rpc';
import { expect, test } from 'vitest';
import { Authenticator } from './authentication.ts';
import { service } from '../testing/rest-harness.ts';

const authenticator = new Authenticator({ service });
const read = (authorization) => authenticator.restLogin({ headers: { authorization } });

const basic = (text: string): string => `Basic ${Buffer.from(text).toString('base64')}`;
const token = tokenText('u', new Uint8Array(24));
const rootToken = '/KfeAzX/f9na8qdtNZmtONryp201ma04bEl8LcvLUd7a8qdtNZmtONryp201ma04';

test.each([
  [basic('root:taosdata'), { user: 'root', password: 'taosdata' }],
  [`basic ${btoa('u:p')}`, { user: 'u', password: 'p' }],
  [`TAOSD ${rootToken}`, { user: 'root', password: 'taosdata' }],
  [basic('u:a:b'), { user: 'u', password: 'a:b' }],
  [`Taosd ${rootToken}`, { user: 'root', password: 'taosdata' }],
  [`Bearer ${token}`, { user: 'u', password: token }],
  [`Token ${token}`, { user: 'u', password: token }],
  [basic(`:${token}`), { user: 'u', password: token }],
  [basic(`anybody:${token}`), { user: 'u', password: token }],
])('%s', (header, credentials) => {
  expect(read(header)).toEqual(credentials);
  expect(read(header)).toBe(read(header));
});

test.each([
  [undefined, 4357],
  ['Basic', 4387],
  ['Bearer abc', 4387],
  ['Token a:b', 4386],
  ['Basic !!!', 4388],
  [basic('root'), 4388],
  [basic('root:'), 4388],
  [basic(':x'), 4388],
  [basic(`${'u'.repeat(24)}:x`), 4388],
  ['Taosd abc', 4389],
  [`Taosd ${encodeToken('', 'x')}`, 4389],
])('%s is %d', (header, code) => {
  expect(() => read(header)).toThrow(expect.objectContaining({ code }));
});

test('the header cache is bounded', () => {
  for (let i = 0; i < 3000; i++) read(basic(`u${i}:p`));
  expect(read(basic('u1:p'))).toEqual({ user: 'u1', password: 'p' });
});

test('tokens', () => {
  expect(encodeToken('root', 'taosdata')).toBe(rootToken);
  const longest = encodeToken('user_of_23_characters__', 'p');
  expect(read(`Taosd ${longest}`).user).toHaveLength(23);
});
