import type { VgId } from '@tdnode/common';
import { RecordType } from '@tdnode/contracts';
import { recordBytes } from '@tdnode/wal';
import type { VnodeWrite } from '../vnode-write.ts';
import { LATER, toWire, type BatchResponse, type ToEngine, type WriteOutcome } from './protocol.ts';

type WorkMessage = Extract<ToEngine, { kind: 'work' }>;

/**
 * The writes of consecutive `work` messages, indexed by vnode for execution and by batch for the
 * responses.
 */
export class WriteBatch {
  readonly byVnode = new Map<VgId, VnodeWrite[]>();
  /** The runs of replication frames, which are delivered after the writes. */
  readonly frames: Uint8Array<ArrayBuffer>[] = [];
  readonly #batches: { readonly batchId: number; readonly writes: VnodeWrite[] }[] = [];

  /** Adds one message's writes. */
  add(message: WorkMessage): void {
    if (message.frames !== undefined) this.frames.push(...message.frames);
    const all: VnodeWrite[] = [];
    message.chunks.forEach((chunk, i) => {
      const vgId = message.vgIds[i]!;
      let writes = this.byVnode.get(vgId);
      if (writes === undefined) this.byVnode.set(vgId, (writes = []));
      readChunk(chunk, (write) => {
        write.batchId = message.batchId;
        write.index = all.length;
        writes.push(write);
        all.push(write);
      });
    });
    this.#batches.push({ batchId: message.batchId, writes: all });
  }

  /**
   * Builds the response to each batch, and marks its writes as `isPosted`. A write that still waits
   * for a quorum or for memory gets `LATER`, and its result is sent separately.
   */
  responses(): BatchResponse[] {
    return this.#batches.map(({ batchId, writes }) => {
      const response: [number, ...WriteOutcome[]] = [batchId];
      for (const write of writes) {
        write.isPosted = true;
        response.push(write.isWaiting ? LATER : outcomeOf(write));
      }
      return response;
    });
  }
}

/** The outcome of a write that no longer waits. */
export function outcomeOf({ version, discarded, error }: VnodeWrite): WriteOutcome {
  if (error !== undefined) return toWire(error);
  return discarded === undefined ? version : { version, discarded };
}

function readChunk(chunk: ArrayBuffer, take: (write: VnodeWrite) => void): void {
  const bytes = new Uint8Array(chunk);
  const view = new DataView(chunk);
  for (let at = 0; at < bytes.length;) {
    const length = view.getUint32(at, true);
    const type = view.getUint8(at + 8);
    const kind =
      type === RecordType.submit ? 'submit' : type === RecordType.change ? 'change' : 'digest';
    take({
      kind,
      bytes,
      at,
      length,
      version: 0,
      error: undefined,
      isWaiting: false,
      isPosted: false,
      batchId: 0,
      index: 0,
    });
    at += recordBytes(length);
  }
}
