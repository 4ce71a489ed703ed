import { createCipheriv, createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { MAX_SHORT_BYTES, poly1305, shortTag } from './short-tag.ts';

const noise = (seed: string, outputLength: number): Buffer =>
  createHash('shake128', { outputLength }).update(seed).digest();
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

test("the tag of every length is OpenSSL's", () => {
  for (let length = MAX_SHORT_BYTES; length >= 0; length--)
    for (const message of [noise(`${length}`, length), Buffer.alloc(length, 255)]) {
      const key = noise(`key ${length}`, 32);
      const nonce = noise(`nonce ${length}`, 12);
      const cipher = createCipheriv('chacha20-poly1305', key, nonce, { authTagLength: 16 });
      cipher.setAAD(message, { plaintextLength: 0 }).final();
      const parts = [message.subarray(0, 5), message.subarray(5)];
      expect(hex(shortTag(key, nonce, parts))).toBe(hex(cipher.getAuthTag()));
    }
});

test('the largest limbs, and sums around the modulus, agree with arithmetic on big integers', () => {
  const most = 2n ** 128n - 1n;
  const bytesOf = (...values: bigint[]): Uint8Array =>
    Uint8Array.from({ length: 16 * values.length }, (_, i) =>
      Number((values[i >> 4]! >> BigInt(8 * (i & 15))) & 255n),
    );
  const edges = [0n, 1n, 2n, 3n, 4n, 5n, 6n].flatMap((near) => [near, most - near]);
  const messages = edges.flatMap((edge) => [
    [edge],
    [most, edge],
    [0n, 0n, edge],
    [most, most, most, edge],
  ]);
  for (const r of edges)
    for (const s of [0n, 1n, most])
      for (const blocks of messages) {
        const clamped = r & 0x0ffffffc0ffffffc0ffffffc0fffffffn;
        let sum = 0n;
        for (const block of blocks)
          sum = ((sum + block + 2n ** 128n) * clamped) % (2n ** 130n - 5n);
        const view = new DataView(bytesOf(...blocks).buffer);
        const tag = poly1305(new Int32Array(bytesOf(r, s).buffer), view, view.byteLength);
        expect(hex(tag)).toBe(hex(bytesOf(sum + s)));
      }
});
