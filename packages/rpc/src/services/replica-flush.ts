/** The message of `flush database` and `compact`: a query fragment that one replica answers at once, and that is repeated until it is done. */

/** Starts a flush unless the replica's files cover `version`. The response is one batch, a `FlushProgress`. */
export interface FlushRequest {
  readonly kind: 'flush';
  /** The dnode whose replica must answer; no other replica is tried. */
  readonly dnodeId: number;
  readonly version: number;
  /** Whether all segment files are rewritten after the flush. A build below feature level 35 ignores it. */
  readonly compacts?: boolean;
}

/** How far a replica is. `backlog`: the bytes that wait to be rewritten. */
export type FlushProgress =
  | { readonly kind: 'flushing' | 'done' }
  | { readonly kind: 'compacting'; readonly backlog: number };

/** Whether a fragment asks for a flush. */
export function isFlushRequest(fragment: object): fragment is FlushRequest {
  return 'kind' in fragment && fragment.kind === 'flush';
}

/** One byte, 1 if done and else 0. During a compaction, the backlog follows as an f64. */
export function encodeFlushProgress(progress: FlushProgress): Uint8Array {
  if (progress.kind !== 'compacting') return Uint8Array.of(progress.kind === 'done' ? 1 : 0);
  const bytes = new Uint8Array(9);
  new DataView(bytes.buffer).setFloat64(1, progress.backlog, true);
  return bytes;
}

/** The inverse of `encodeFlushProgress`. */
export function decodeFlushProgress(bytes: Uint8Array): FlushProgress {
  if (bytes.length < 9) return { kind: bytes[0] === 1 ? 'done' : 'flushing' };
  const backlog = new DataView(bytes.buffer, bytes.byteOffset).getFloat64(1, true);
  return { kind: 'compacting', backlog };
}
