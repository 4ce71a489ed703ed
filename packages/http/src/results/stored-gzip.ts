import { crc32 } from 'node:zlib';

/** A gzip header without options (RFC 1952), and the first byte of a final stored block (RFC 1951). */
const START = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff, 1);

/**
 * Wraps at most 65,535 bytes in the gzip format without compressing them. TDengine sends every
 * result as gzip to a client that accepts it, so clients may rely on that.
 */
export function storedGzip(bytes: Uint8Array): Buffer {
  const { length } = bytes;
  const out = Buffer.allocUnsafe(START.length + 4 + length + 8);
  out.set(START);
  const at = out.writeUInt16LE(length ^ 0xffff, out.writeUInt16LE(length, START.length));
  out.set(bytes, at);
  out.writeUInt32LE(length, out.writeUInt32LE(crc32(bytes), at + length));
  return out;
}
