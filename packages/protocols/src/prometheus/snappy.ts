/** Snappy's block format, which Prometheus uses for remote write and remote read. */
import { BadRequestError } from '../failure.ts';

/** Bytes of a decompressed body. Its first bytes say how many there will be, so it is checked before any work. */
const MAX_UNPACKED_BYTES = 32 * 1024 * 1024;

/**
 * The native addon. It is loaded at the start, because an upgrade may replace its files under the running server. On a platform
 * that it does not support, only the requests that await it fail.
 */
export const snappy = import('snappy');
snappy.catch(() => undefined); // reported to each request that awaits it

/** Undoes snappy's block format; throws BadRequestError. */
export async function unpacked(body: Uint8Array): Promise<Uint8Array> {
  if (unpackedLength(body) > MAX_UNPACKED_BYTES)
    throw new BadRequestError(
      `the body is larger than ${MAX_UNPACKED_BYTES} bytes after decompression`,
    );
  const { uncompress } = await snappy;
  try {
    const packed = Buffer.from(body.buffer, body.byteOffset, body.length);
    // Memory of its own, instead of the library's, costs half.
    return (await uncompress(packed, { copyOutputData: true })) as Uint8Array;
  } catch (error) {
    throw new BadRequestError('the body is not snappy-compressed, or is corrupt', { cause: error });
  }
}

/** What the block says of its own length: a varint at its beginning. */
function unpackedLength(body: Uint8Array): number {
  let length = 0;
  for (let i = 0; i < 5; i++) {
    const byte = body[i] ?? 0;
    length += (byte & 0x7f) * 2 ** (7 * i);
    if (byte < 0x80) return length;
  }
  return Infinity;
}
