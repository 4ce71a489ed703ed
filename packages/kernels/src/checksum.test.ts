import { crc32 } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { checksum } from './checksum.ts';

test('a checksum equals that of zlib, for any length and whatever was summed before', async () => {
  const seed = 1;
  const bytes = Uint8Array.from(
    await fc.sample(fc.noBias(fc.nat(255)), { seed, numRuns: 140_000 }),
  );
  const limits = [0, 1380, 128 * 1024 - 20];
  const nearLimits = limits.flatMap((limit) => Array.from({ length: 40 }, (_, i) => limit + i));
  const others = await fc.sample(fc.oneof(fc.nat(9000), fc.nat(135_000)), { seed, numRuns: 300 });
  for (const [from, length] of [...nearLimits, ...others].entries()) {
    const message = bytes.subarray(from, from + length);
    expect(checksum(message), `${length} bytes`).toBe(crc32(message));
  }
});
