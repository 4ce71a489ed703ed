import { expect, test } from 'vitest';
import { utf8Length } from './utf8-length.ts';

test('the length is that of the encoded string, also with lone surrogates', () => {
  const parts = ['', '\x7f', '\x80', '\u07ff', '\u0800', '\uffff', '😀', '\ud83d', '\ude00'];
  parts.push('a'.repeat(40));
  for (const first of parts) {
    for (const text of parts.map((second) => first + second))
      expect(utf8Length(text), JSON.stringify(text)).toBe(Buffer.byteLength(text));
  }
});
