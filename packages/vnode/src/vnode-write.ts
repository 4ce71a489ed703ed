/** A write on its way through a vnode. */
import type { WriteKind } from '@tdnode/contracts';

/** One write in a vnode's mailbox; `version` or `error` is set when it is done. */
export interface VnodeWrite {
  readonly kind: WriteKind;
  /** The buffer the payload lies in, with `RECORD_HEADER_BYTES` of room before it and padding to 8 behind it. */
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Where the room begins. */
  readonly at: number;
  /** Bytes of the payload. */
  readonly length: number;
  version: number;
  error: unknown;
  /** Logged, and its answer depends on other replicas; or not yet logged, for lack of memory. */
  isWaiting: boolean;
  /** Whether the answer of its flush has left: then its own is to follow. */
  isPosted: boolean;
  /** Where it came from: its flush, and its place there. */
  flush: number;
  index: number;
}
