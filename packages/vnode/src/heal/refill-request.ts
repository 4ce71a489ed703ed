/**
 * The request with which a damaged vnode fetches files from another replica (a refill). Its kinds:
 * - `patch`: segments with the rows in the given holes, the ranges of tables and times that were
 *   lost with corrupt segments.
 * - `partialPatch`: as many of those rows as a lagging replica has.
 * - `meta`: the table metadata.
 * - `allFiles`: the table metadata and the whole store.
 *
 * Encoding: `u8` kind, `f64` minVersion, then the holes as in a manifest.
 */
import { ByteReader, ByteWriter } from '@tdnode/common';
import { readHoles, writeHoles, type Hole } from '@tdnode/tsdb';

const KINDS = ['patch', 'partialPatch', 'meta', 'allFiles'] as const;

/** A request for files that cover at least `minVersion`. */
export interface RefillRequest {
  readonly kind: (typeof KINDS)[number];
  readonly minVersion: number;
  /** Empty unless a patch is wanted. */
  readonly holes: readonly Hole[];
}

/** Encodes the request as the payload of the replication protocol's `need` frame. */
export function encodeRefillRequest({ kind, minVersion, holes }: RefillRequest): Uint8Array {
  const writer = new ByteWriter(256);
  writer.u8(KINDS.indexOf(kind));
  writer.f64(minVersion);
  writeHoles(writer, holes);
  return writer.copy();
}

/** Returns undefined if the bytes are malformed. */
export function decodeRefillRequest(bytes: Uint8Array): RefillRequest | undefined {
  const reader = new ByteReader(bytes);
  const kind = KINDS[reader.u8()];
  const rest = { minVersion: reader.f64(), holes: readHoles(reader) };
  return kind === undefined || reader.error !== undefined ? undefined : { kind, ...rest };
}
