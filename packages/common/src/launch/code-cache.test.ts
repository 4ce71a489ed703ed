import { expect, test } from 'vitest';
import { openCodeCache, sealCodeCache } from './code-cache.ts';

const source = Buffer.from('exports.answer = 42');
const data = Buffer.from(Array.from({ length: 64 }, (_, i) => i));

test('a sealed cache opens for its source only', () => {
  const file = sealCodeCache(source, data);
  expect(openCodeCache(source, file)).toEqual(data);
  expect(openCodeCache(Buffer.from('exports.answer = 43'), file)).toBeUndefined();
});

test('every flipped byte and every truncation is noticed', () => {
  const file = sealCodeCache(source, data);
  for (let at = 0; at < file.length; at++) {
    const damaged = Buffer.from(file);
    damaged[at]! ^= 1;
    expect(openCodeCache(source, damaged)).toBeUndefined();
    expect(openCodeCache(source, file.subarray(0, at))).toBeUndefined();
  }
});
