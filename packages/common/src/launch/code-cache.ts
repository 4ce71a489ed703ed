/**
 * The file format of V8's code cache. V8 checks only its own version, its flags and the length of
 * the source; it aborts the process on damaged data and runs the wrong code for another source of
 * equal length. The file therefore starts with a CRC-32 over the runtime's version, the source and
 * V8's data, so that V8 never sees a damaged or mismatched cache.
 */
import { crc32 } from 'node:zlib';

const CHECKSUM_BYTES = 4;

function checksum(source: Uint8Array, data: Uint8Array): number {
  const runtime = `${process.version} ${process.versions.v8} ${process.platform} ${process.arch}`;
  return crc32(data, crc32(source, crc32(runtime)));
}

/** The content of the cache file for `source`, valid for the running Node.js build only. */
export function sealCodeCache(source: Uint8Array, data: Uint8Array): Buffer {
  const header = Buffer.alloc(CHECKSUM_BYTES);
  header.writeUInt32LE(checksum(source, data));
  return Buffer.concat([header, data]);
}

/** V8's data from a cache file; undefined if the file is damaged or belongs to another source or runtime. */
export function openCodeCache(source: Uint8Array, file: Buffer): Buffer | undefined {
  if (file.length <= CHECKSUM_BYTES) return undefined;
  const data = file.subarray(CHECKSUM_BYTES);
  return file.readUInt32LE(0) === checksum(source, data) ? data : undefined;
}
