import { expect, test } from 'vitest';
import { networkFailure } from './network-failure.ts';

test('a closed connection suggests tlsCa, and a refused one suggests checking taosd', () => {
  expect(networkFailure('h1:6030', { code: 'UND_ERR_SOCKET' }).detail).toContain('tlsCa');
  expect(networkFailure('h1:6030', { code: 'ECONNREFUSED' }).detail).toContain(
    'check that taosd is running',
  );
});
