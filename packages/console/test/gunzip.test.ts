import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, expect, test, vi } from 'vitest';
import { gunzip } from '../src/net/gunzip.ts';

/** Takes exactly one member, as browsers do and Node.js 20 does not. Its output comes in two chunks. */
class OneMemberStream extends TransformStream<Uint8Array, Uint8Array> {
  constructor() {
    const input: Uint8Array[] = [];
    super({
      transform: (chunk) => void input.push(chunk),
      flush(controller) {
        const stored = Buffer.concat(input);
        const content = gunzipSync(stored);
        const lastMemberLength = stored.readUInt32LE(stored.length - 4);
        if (lastMemberLength !== content.length) throw new TypeError('junk after the end');
        controller.enqueue(content.subarray(0, 2));
        controller.enqueue(content.subarray(2));
      },
    });
  }
}

const NativeStream = DecompressionStream;
afterAll(() => void vi.unstubAllGlobals());

async function contentOf(file: Buffer, chunkBytes: number): Promise<Buffer> {
  async function* read(from: number, to: number): AsyncGenerator<Uint8Array> {
    for (let at = from; at < to; at += chunkBytes)
      yield file.subarray(at, Math.min(to, at + chunkBytes));
  }
  const chunks: Uint8Array[] = [];
  for await (const chunk of gunzip(read(0, file.length), read)) chunks.push(chunk);
  return Buffer.concat(chunks);
}

test.each([1, 7, 9, 10, 1000])('members are joined, in chunks of %i bytes', async (chunkBytes) => {
  vi.stubGlobal('DecompressionStream', OneMemberStream);
  const file = Buffer.concat(['first\n', '', 'second\n', 'third'].map((text) => gzipSync(text)));
  expect(String(await contentOf(file, chunkBytes))).toBe('first\nsecond\nthird');
});

test('data that looks like a header is neither lost nor repeated', async () => {
  vi.stubGlobal('DecompressionStream', NativeStream);
  const text = Buffer.from('0123456789'.repeat(5000));
  const content = Buffer.concat([text, gzipSync('a'), text, gzipSync('b'), text]);
  const file = Buffer.concat([gzipSync(content, { level: 0 }), gzipSync('end')]);
  const expected = Buffer.concat([content, Buffer.from('end')]);
  expect((await contentOf(file, 8192)).equals(expected)).toBe(true);
});

test('a cut or changed member fails, wherever it is', async () => {
  vi.stubGlobal('DecompressionStream', OneMemberStream);
  const good = gzipSync('some text');
  const changed = Buffer.from(good);
  changed[good.length - 5]! ^= 1;
  for (const bad of [changed, good.subarray(0, -1)]) {
    await expect(contentOf(Buffer.concat([bad, good]), 16)).rejects.toThrow();
    await expect(contentOf(Buffer.concat([good, bad]), 16)).rejects.toThrow();
  }
});
