/** Arbitrary client input is either parsed or rejected. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readBinary, readText } from './messages.ts';

test('a text frame is a request only if it is an object with an action', () => {
  expect(readText('{"action":"query","args":{"req_id":18446744073709551615}}')).toMatchObject({
    action: 'query',
    requestId: '18446744073709551615',
  });
  for (const text of ['', 'null', '[]', '{"action":1}', '{"action":"a"'])
    expect(readText(text)).toBeUndefined();
});

test('a binary frame is a request only if it has a complete header', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60, size: 'max' }), (bytes) => {
      expect(readBinary(bytes)?.body.length).toBe(
        bytes.length < 26 ? undefined : bytes.length - 26,
      );
    }),
    { seed: 1 },
  );
});
