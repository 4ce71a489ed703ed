import { expect, test } from 'vitest';
import { freeBuffers } from './free-buffers.ts';

test('frees buffers that own their memory, but not small or shared ones', () => {
  const large = [Buffer.allocUnsafeSlow(65_536), Buffer.allocUnsafeSlow(10_000)];
  const small = Buffer.from('insert into');
  const shared = Buffer.allocUnsafeSlow(20_000).fill(7);
  const part = shared.subarray(1000);
  freeBuffers([...large, small, part]);
  expect(large.map(({ length }) => length)).toEqual([0, 0]);
  expect(large.map(({ buffer }) => buffer.byteLength)).toEqual([0, 0]);
  expect(small.toString()).toBe('insert into');
  expect(part.every((byte) => byte === 7)).toBe(true);
});
