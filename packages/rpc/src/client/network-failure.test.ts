import { expect, test } from 'vitest';
import { networkFailure } from './network-failure.ts';

test('a closed connection suggests tlsCa, and a refused one suggests checking taosd', () => {
  expect(networkFailure('h1:6030', { code: 'UND_ERR_SOCKET' }).detail).toContain('tlsCa');
  expect(networkFailure('h1:6030', { code: 'ECONNREFUSED' }).detail).toContain(
    'check that taosd is running',
  );
});

test.each(['ETIMEDOUT', 'EHOSTUNREACH', 'ENETUNREACH'])(
  '%s means that a request was not sent only if connecting failed',
  (code) => {
    const errorOf = (syscall: string) => Object.assign(new Error(code), { code, syscall });
    const wasSent = (cause: unknown) => networkFailure('host:6030', cause).wasSent;
    expect(wasSent(errorOf('connect'))).toBe(false);
    expect(wasSent(new AggregateError([errorOf('connect')]))).toBe(false);
    expect(wasSent(errorOf('read'))).toBe(true);
    expect(wasSent(errorOf('write'))).toBe(true);
  },
);
