import { expect, test } from 'vitest';
import { isLineProtocol, pointTimes } from './line-protocol.ts';

test('line protocol is distinguished from CSV', () => {
  expect(isLineProtocol('# x\ncpu,host=a\\ b usage=1.5,n=2i 1797613789')).toBe(true);
  expect(isLineProtocol('ts,a\n2026-01-01 00:00:00,1')).toBe(false);
});

test.each([
  [['1609459200', ''], 's'],
  [['1609459200000'], 'ms'],
  [['1609459200000000 '], 'us'],
  [['1609459200000000000', '-631152000000000000'], 'ns'],
  [[''], 'ns'],
  [['86400'], undefined],
  [['1609459200', '1609459200000000000'], undefined],
])('the timestamps %j have the precision %s', (stamps, precision) => {
  const lines = stamps.map((stamp) => `m s="a 1" ${stamp}`);
  expect(pointTimes(lines, undefined).precision).toBe(precision);
  expect(pointTimes(lines, 'ms').precision).toBe('ms');
});
