import type { VgId } from '@tdnode/common';
import { RecordType } from '@tdnode/contracts';
import { recordBytes } from '@tdnode/wal';
import type { VnodeWrite } from '../vnode-write.ts';
import {
  AFTER_QUORUM,
  LATER,
  toWire,
  type BatchResponse,
  type ToEngine,
  type WriteOutcome,
} from './protocol.ts';

type WorkMessage = Extract<ToEngine, { kind: 'work' }>;

/** The writes that one message has for one vnode. */
interface Chunk {
  readonly vgId: VgId;
  readonly writes: VnodeWrite[];
}

/**
 * The writes of consecutive `work` messages, indexed by vnode for execution and by batch for the
 * responses.
 */
export class WriteBatch {
  readonly byVnode = new Map<VgId, VnodeWrite[]>();
  /** The runs of replication frames, which are delivered after the writes. */
  readonly frames: Uint8Array<ArrayBuffer>[] = [];
  readonly #batches: { readonly batchId: number; readonly chunks: readonly Chunk[] }[] = [];

  /** Adds one message's writes. */
  add({ batchId, vgIds, chunks: buffers, frames }: WorkMessage): void {
    if (frames !== undefined) this.frames.push(...frames);
    let index = 0;
    const chunks = buffers.map((buffer, i) => {
      const chunk: Chunk = { vgId: vgIds[i]!, writes: [] };
      let merged = this.byVnode.get(chunk.vgId);
      if (merged === undefined) this.byVnode.set(chunk.vgId, (merged = []));
      readChunk(buffer, (write) => {
        write.batchId = batchId;
        write.index = index++;
        merged.push(write);
        chunk.writes.push(write);
      });
      return chunk;
    });
    this.#batches.push({ batchId, chunks });
  }

  /**
   * Builds the response to each batch, and marks its writes as `isPosted`. The result of a write
   * that still waits is sent separately.
   */
  responses(isReplicated: (vgId: VgId) => boolean): BatchResponse[] {
    return this.#batches.map(({ batchId, chunks }) => {
      const response: [number, ...WriteOutcome[]] = [batchId];
      for (const { vgId, writes } of chunks) {
        for (const write of writes) {
          write.isPosted = true;
          const isLogged = write.version > 0;
          if (!write.isWaiting) response.push(outcomeOf(write));
          else response.push(isLogged && isReplicated(vgId) ? AFTER_QUORUM : LATER);
        }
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
