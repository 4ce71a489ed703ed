/** Whatever a client sends is a message or none. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { readBinary, readText } from './messages.ts';

test('a text is a message only if it is an object with an action', () => {
  expect(readText('{"action":"query","args":{"req_id":18446744073709551615}}')).toMatchObject({
    action: 'query',
    requestId: '18446744073709551615',
  });
  for (const text of ['', 'null', '[]', '{"action":1}', '{"action":"a"'])
    expect(readText(text)).toBeUndefined();
});

test('bytes are a message if they have a whole header', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60, size: 'max' }), (bytes) => {
      expect(readBinary(bytes)?.body.length).toBe(
        bytes.length < 26 ? undefined : bytes.length - 26,
      );
    }),
    { seed: 1 },
  );
});
