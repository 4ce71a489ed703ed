import { expect, test } from 'vitest';
import { volumeSpaceOf } from './volume-space.ts';

test.each([
  ['the fragment size', { bsize: 1_048_576, frsize: 4096 }],
  ['the block size if Node.js gives no other', { bsize: 4096 }],
  ['the block size if the file system gives no other', { bsize: 4096, frsize: 0 }],
])('blocks are counted in %s', (_, sizes) => {
  const space = volumeSpaceOf({ blocks: 10, bavail: 2, ...sizes });
  expect(space).toEqual({ totalBytes: 40_960, freeBytes: 8192 });
});
