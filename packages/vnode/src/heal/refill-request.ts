/** What a damaged vnode asks another replica for, and its encoding: `f64` minVersion, then the holes as in a manifest. */
import { ByteReader, ByteWriter } from '@tdnode/common';
import { readHoles, writeHoles, type PatchRequest } from '@tdnode/tsdb';

/** A request without holes asks for all files. */
export function encodeRefillRequest({ minVersion, holes }: PatchRequest): Uint8Array {
  const writer = new ByteWriter(256);
  writer.f64(minVersion);
  writeHoles(writer, holes);
  return writer.copy();
}

/** Undefined: the bytes are malformed. */
export function decodeRefillRequest(bytes: Uint8Array): PatchRequest | undefined {
  const reader = new ByteReader(bytes);
  const request = { minVersion: reader.f64(), holes: readHoles(reader) };
  return reader.error === undefined ? request : undefined;
}
