/** Snappy's block format, which Prometheus uses for remote write and remote read. */
import type { Compression } from '@tdnode/common';
import { BadRequestError } from '../failure.ts';

/** The largest body of remote write and OTLP, as in Prometheus. It applies before and after decompression. */
export const METRICS_BODY_BYTES = 32 * 1024 * 1024;
/** Up to this size, a block takes under a millisecond, and is parsed from this core's cache. */
const SYNC_BYTES = 1024 * 1024;

/**
 * The native addon. It is loaded at the start, because an upgrade may replace its files under the
 * running server. On a platform that it does not support, only the requests that await it fail.
 */
export const snappy = import('snappy');
snappy.catch(() => undefined); // reported to each request that awaits it

/** Its errors are BadRequestError. */
export const SNAPPY: Compression = {
  name: 'snappy',
  maxBytes: METRICS_BODY_BYTES,
  tooLarge: () =>
    new BadRequestError(`the body is larger than ${METRICS_BODY_BYTES} bytes after decompression`),
  statedBytes: decompressedLength,
  decompress,
};

async function decompress(compressed: Buffer, maxBytes: number): Promise<Buffer | undefined> {
  const length = decompressedLength(compressed);
  if (length > maxBytes) return undefined;
  const { uncompress, uncompressSync } = await snappy;
  try {
    // Copying the output costs half as much as keeping the library's buffer.
    const options = { copyOutputData: true };
    if (length <= SYNC_BYTES) return uncompressSync(compressed, options) as Buffer;
    return (await uncompress(compressed, options)) as Buffer;
  } catch (error) {
    throw new BadRequestError('the body is not snappy-compressed, or is corrupt', { cause: error });
  }
}

/** Reads the decompressed length from the varint that starts the block. */
function decompressedLength(body: Uint8Array): number {
  let length = 0;
  for (let i = 0; i < 5; i++) {
    const byte = body[i] ?? 0;
    length += (byte & 0x7f) * 2 ** (7 * i);
    if (byte < 0x80) return length;
  }
  return Infinity;
}
