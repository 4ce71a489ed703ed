/**
 * The messages of `check database`. A write of kind `digest` makes every replica of a vgroup keep a read view as of that write's
 * version; a query with a `DigestRequest` as its fragment then has one replica hash that view.
 */
import { CorruptionError } from '@tdnode/common';

/** The fragment. Its answer is any number of empty batches, which show progress, and then one encoded `ReplicaDigest`. */
export interface DigestRequest {
  readonly kind: 'digest';
  /** The dnode whose replica must answer; no other replica is tried. */
  readonly dnodeId: number;
  /** The version of the `digest` write. */
  readonly version: number;
}

/** What a replica holds at one version. The hashes have 64 bits. */
export interface ReplicaDigest {
  readonly tables: number;
  readonly rows: number;
  readonly schemaHash: bigint;
  /** Covers the uid, name, supertable and tags of every table. */
  readonly tableHash: bigint;
  readonly rowHash: bigint;
}

const DIGEST_BYTES = 40;

/** Whether a fragment asks for a digest. */
export function isDigestRequest(fragment: object): fragment is DigestRequest {
  return 'kind' in fragment && fragment.kind === 'digest';
}

/** Five unsigned 64-bit integers, in the order of the fields. */
export function encodeReplicaDigest(digest: ReplicaDigest): Uint8Array {
  const { tables, rows, schemaHash, tableHash, rowHash } = digest;
  const words = BigUint64Array.of(BigInt(tables), BigInt(rows), schemaHash, tableHash, rowHash);
  return new Uint8Array(words.buffer);
}

/** Throws CorruptionError if the length is wrong. */
export function decodeReplicaDigest(bytes: Uint8Array): ReplicaDigest {
  if (bytes.length !== DIGEST_BYTES)
    throw new CorruptionError('', bytes.length, `a replica digest has ${DIGEST_BYTES} bytes`);
  const words = new BigUint64Array(new Uint8Array(bytes).buffer);
  return {
    tables: Number(words[0]),
    rows: Number(words[1]),
    schemaHash: words[2]!,
    tableHash: words[3]!,
    rowHash: words[4]!,
  };
}
