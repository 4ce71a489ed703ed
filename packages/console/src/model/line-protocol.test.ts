import { expect, test } from 'vitest';
import { isLineProtocol } from './line-protocol.ts';

test('line protocol is distinguished from CSV', () => {
  expect(isLineProtocol('# x\ncpu,host=a\\ b usage=1.5,n=2i 1797613789')).toBe(true);
  expect(isLineProtocol('ts,a\n2026-01-01 00:00:00,1')).toBe(false);
});
