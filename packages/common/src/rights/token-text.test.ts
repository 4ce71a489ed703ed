import { expect, test } from 'vitest';
import { loginAs, tokenOwner, tokenText } from './token-text.ts';

const longest = 'u_of_23_characters_long';

test('a token names its user, is URL-safe, and works as a password', () => {
  for (const user of ['u', longest]) {
    const token = tokenText(user, new Uint8Array(24).fill(0xfb));
    expect(tokenOwner(token)).toBe(user);
    expect(encodeURIComponent(token)).toBe(token);
    expect(loginAs('another', token)).toEqual({ user, password: token });
  }
  expect(loginAs('root', 'taosdata')).toEqual({ user: 'root', password: 'taosdata' });
});

test.each(['', 'taosdata', 'tdn.u.short', `tdn..${'x'.repeat(32)}`, `tdn.u.${'x'.repeat(33)}`])(
  '%j is not a token',
  (text) => expect(tokenOwner(text)).toBeUndefined(),
);
