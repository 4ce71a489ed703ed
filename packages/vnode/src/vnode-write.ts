import type { PayloadGroup, SubmitMark } from '@tdnode/common';
import { RECORD_HEADER_BYTES } from '@tdnode/wal';
import type { WriteKind } from '@tdnode/contracts';

/**
 * One write and its state as it passes through a vnode. `version` or `error` is set when it is
 * done.
 */
export interface VnodeWrite {
  readonly kind: WriteKind;
  /**
   * The buffer that holds the payload, preceded by `RECORD_HEADER_BYTES` for the header and padded
   * to 8 bytes. It is exchanged if the leader logs other rows than were sent.
   */
  bytes: Uint8Array<ArrayBuffer>;
  /** Offset of the header. */
  at: number;
  /** Bytes of the payload. */
  length: number;
  version: number;
  /** See `WriteResult`. */
  discarded?: number;
  error: unknown;
  /**
   * Whether the write is logged and waits for other replicas, or is not logged yet and waits for
   * memory.
   */
  isWaiting: boolean;
  /**
   * Whether the response to its batch has been sent. If the write was still waiting then, its
   * result is sent separately, as a `LateResponse`.
   */
  isPosted: boolean;
  /** The batch that it came in. `index` is its position there. */
  batchId: number;
  index: number;
  /** For a write that came in no batch: called when it ceases to wait for other replicas. */
  onSettled?: () => void;
}

/** A submit that passed the checks. */
export interface CheckedSubmit {
  readonly write: VnodeWrite;
  readonly groups: readonly PayloadGroup[];
  readonly tids: readonly Uint32Array[];
  readonly mark: SubmitMark;
}

/** A view of a write's payload. */
export function payloadOf({ bytes, at, length }: VnodeWrite): Uint8Array<ArrayBuffer> {
  return bytes.subarray(at + RECORD_HEADER_BYTES, at + RECORD_HEADER_BYTES + length);
}
