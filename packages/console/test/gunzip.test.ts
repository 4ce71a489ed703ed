/** The files are written by Node.js' zlib. */
import { createHash } from 'node:crypto';
import { constants, gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { gunzip } from '../src/net/gunzip.ts';

const TEXT = Buffer.from(Array.from({ length: 40 }, (_, i) => `${i},${i * i}\n`).join(''));
const NOISE = createHash('shake128', { outputLength: 300_000 }).digest();
const MEMBER = gzipSync(TEXT);
const [HEADER_BYTES, TRAILER_BYTES] = [10, 8];
const [FLAGS_AT, HAS_EXTRA, HAS_NAME] = [3, 4, 8];

async function* chunksOf(file: Buffer, chunkBytes: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < file.length; at += chunkBytes) yield file.subarray(at, at + chunkBytes);
}

async function contentOf(members: Uint8Array[], chunkBytes = 100): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of gunzip(chunksOf(Buffer.concat(members), chunkBytes)))
    chunks.push(chunk);
  return Buffer.concat(chunks);
}

/** `MEMBER` with an optional field in its header. */
function withField(flag: number, field: Buffer): Buffer {
  const header = MEMBER.subarray(0, HEADER_BYTES).with(FLAGS_AT, flag);
  return Buffer.concat([header, field, MEMBER.subarray(HEADER_BYTES)]);
}

test.each([1, 7, 9, 10, 1000])('members are joined, in chunks of %i bytes', async (chunkBytes) => {
  const named = withField(HAS_NAME, Buffer.from('rows.csv\0'));
  const members = [
    gzipSync('first'),
    gzipSync(''),
    named,
    gzipSync('last', { level: 0 }),
    gzipSync(''),
  ];
  expect(String(await contentOf(members, chunkBytes))).toBe(`first${String(TEXT)}last`);
});

test.each([
  { level: 0 },
  { level: 9 },
  { strategy: constants.Z_HUFFMAN_ONLY },
  { strategy: constants.Z_FIXED },
])('long members, with data that looks like a header, are read whole: %j', async (options) => {
  const content = Buffer.concat([NOISE, MEMBER, Buffer.alloc(600_000), Buffer.alloc(99_999, TEXT)]);
  const member = gzipSync(content, options);
  const read = await contentOf([member, member], 100_000);
  expect(read.equals(Buffer.concat([content, content]))).toBe(true);
});

test('a header may have the longest extra field, but no endless name', async () => {
  const extra = withField(HAS_EXTRA, Buffer.alloc(2 + 0xffff, 0xff));
  expect(await contentOf([MEMBER, extra], 5000)).toEqual(Buffer.concat([TEXT, TEXT]));
  const endless = withField(HAS_NAME, Buffer.alloc(200_000, 'x'));
  await expect(contentOf([endless], 5000)).rejects.toThrow('a header is too long');
});

test('a file that is cut anywhere fails, also if a member is appended to its data', async () => {
  for (let length = 1; length < MEMBER.length; length++) {
    const cut = MEMBER.subarray(0, length);
    const appended = length < HEADER_BYTES ? [] : [[cut, MEMBER]];
    for (const members of [[cut], [MEMBER, cut], ...appended])
      await expect(contentOf(members), `${length} bytes`).rejects.toThrow();
  }
});

test('a changed byte never changes the content, and fails if it is in a trailer', async () => {
  for (const [at, byte] of MEMBER.entries()) {
    const changed = MEMBER.with(at, byte ^ 1);
    const harmless = at < MEMBER.length - TRAILER_BYTES ? [String(TEXT).repeat(2)] : [];
    for (const members of [
      [changed, MEMBER],
      [MEMBER, changed],
    ]) {
      const outcome = await contentOf(members).then(String, () => 'failed');
      expect(['failed', ...harmless], `byte ${at}`).toContain(outcome);
    }
  }
});

test('a chunk that expands a thousandfold is decoded only as it is read', async () => {
  const file = gzipSync(Buffer.alloc(12_000_000));
  const first = await gunzip(chunksOf(file, file.length)).next();
  expect(first.value.length).toBeLessThan(9_000_000);
});
