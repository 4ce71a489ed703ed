import { fileURLToPath } from 'node:url';
import { brotliCompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { localFile } from './local-file.ts';

test('a Brotli page may not be longer than its header says', async () => {
  const { pageCodecs } = await localFile(fileURLToPath(import.meta.url));
  const decompress = pageCodecs!.BROTLI!;
  const content = Buffer.alloc(1000, 'a');
  const page = brotliCompressSync(content);
  expect(decompress(page, 1000)).toEqual(content);
  expect(() => decompress(page, 999)).toThrow('longer than its header says');
  expect(decompress(brotliCompressSync(''), 0)).toHaveLength(0);
});
