import { expect, test } from 'vitest';
import { networkFailure } from './network-failure.ts';

test('a client without TLS, whose connection a port with TLS just closes, hears of tlsCa', () => {
  expect(networkFailure('h1:6030', { code: 'UND_ERR_SOCKET' }).detail).toContain('tlsCa');
  expect(networkFailure('h1:6030', { code: 'ECONNREFUSED' }).detail).toContain(
    'check that taosd is running',
  );
});
