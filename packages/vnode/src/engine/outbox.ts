import { ErrorCode, InFlightMap, TaosError, type VgId } from '@tdnode/common';
import { RecordType, type WriteKind, type WriteResult } from '@tdnode/contracts';
import { RECORD_HEADER_BYTES, recordBytes } from '@tdnode/wal';
import { IncomingFrames } from './incoming-frames.ts';
import type { EnginePort, Scheduler } from './port.ts';
import {
  MAX_REQUESTERS,
  MIN_TRANSFER_BYTES,
  LATER,
  fromWire,
  type BatchResponse,
  type Draft,
  type LateResponse,
  type ToEngine,
  type WriteOutcome,
} from './protocol.ts';

interface PendingWrite {
  readonly resolve: (result: WriteResult) => void;
  readonly reject: (error: unknown) => void;
}

/** The writes of one batch that has been sent. */
interface SentWrites {
  readonly waiting: readonly PendingWrite[];
  readonly bytes: number;
}

const NOTHING_SENT: SentWrites = { waiting: [], bytes: 0 };

function settleWrite(write: PendingWrite, outcome: WriteOutcome): void {
  if (typeof outcome === 'number') write.resolve({ version: outcome });
  else if ('version' in outcome) write.resolve(outcome);
  else write.reject(fromWire(outcome));
}

function queueFullError(bytes: number): TaosError {
  return new TaosError(ErrorCode.VND_IS_FLOWCTRL, undefined, {
    detail: `${bytes} bytes of writes are queued for a busy vnode engine: reduce the write rate or retry`,
  });
}

/**
 * Initial size of a staging buffer, which collects one vnode's unsent writes. An outbox keeps up to
 * `SPARE_BYTES` of emptied ones, which any vnode may reuse.
 */
const STAGING_BYTES = 4 * 1024;
const SPARE_BYTES = 4 * 1024 * 1024;

/** The unsent writes for one vnode. */
class Staging {
  bytes = new Uint8Array(STAGING_BYTES);
  view = new DataView(this.bytes.buffer);
  end = 0;
  waiting: PendingWrite[] = [];

  add(kind: WriteKind, payload: Uint8Array, waiting: PendingWrite): void {
    const at = this.end;
    this.end = at + recordBytes(payload.length);
    if (this.end > this.bytes.length) this.#grow(at);
    this.view.setUint32(at, payload.length, true);
    this.view.setUint8(at + 8, RecordType[kind]);
    this.bytes.set(payload, at + RECORD_HEADER_BYTES);
    this.waiting.push(waiting);
  }

  #grow(used: number): void {
    const grown = new Uint8Array(Math.max(this.end, this.bytes.length * 2));
    grown.set(this.bytes.subarray(0, used));
    this.bytes = grown;
    this.view = new DataView(grown.buffer);
  }

  /** Returns the writes in a new, exactly sized buffer, and empties this one. */
  take(): { readonly chunk: ArrayBuffer; readonly waiting: PendingWrite[] } {
    const chunk = this.bytes.buffer.slice(0, this.end);
    const { waiting } = this;
    this.end = 0;
    this.waiting = [];
    return { chunk, waiting };
  }
}

/**
 * Batches the writes and inbound replication frames for one engine into one message. The writes of
 * each vnode form a chunk: one buffer in the layout of the WAL.
 *
 * A batch is sent within the event loop iteration (see `sendSoon`) or, if the engine is busy, when it
 * responds to the previous one. A busy engine thus gets few large messages; waking a thread costs
 * more than a small write. Chunks and runs of frames are sized exactly, because replicas cache
 * their buffers.
 */
export class Outbox {
  #port: EnginePort;
  readonly #stagings = new Map<VgId, Staging>();
  readonly #spare: Staging[] = [];
  #spareBytes = 0;
  readonly #queueBytes: number;
  readonly #frames = new IncomingFrames();
  #spent: ArrayBuffer[] = [];
  readonly #inFlight = new InFlightMap<SentWrites>();
  /**
   * Writes that were answered `LATER` (they wait for a quorum or for memory, and their result
   * follows), by batch id and index in the batch.
   */
  readonly #late = new InFlightMap<Map<number, PendingWrite>>();
  #lastBatchId: number;
  #isSendScheduled = false;
  /** Whether the last batch had several writes, or others arrived before its response. */
  #hasConcurrentWrites = false;
  /** Payload bytes of unsent writes, and of sent ones whose batch has no response yet. */
  #stagedBytes = 0;
  #sentBytes = 0;
  /** Set while the engine is down, whether it awaits a restart or has stopped for good. */
  #failure: Error | undefined;

  /**
   * `requester` identifies this thread (see `MAX_REQUESTERS`). `queueBytes` limits the bytes queued
   * for the engine: beyond it writes are rejected, so that a blocked engine cannot exhaust memory.
   */
  constructor(port: EnginePort, requester = 0, queueBytes = Infinity) {
    this.#queueBytes = queueBytes;
    this.#port = port;
    this.#lastBatchId = requester;
  }

  /** Whether there is nothing to send. */
  get isEmpty(): boolean {
    return this.#stagings.size === 0 && this.#frames.isEmpty;
  }

  /** Copies one write into the next batch. */
  add(vgId: VgId, kind: WriteKind, payload: Uint8Array): Promise<WriteResult> {
    const waitingBytes = this.#stagedBytes + this.#sentBytes;
    if (this.#failure !== undefined || waitingBytes > this.#queueBytes)
      return Promise.reject(this.#failure ?? queueFullError(waitingBytes));
    this.#stagedBytes += payload.length;
    let staging = this.#stagings.get(vgId);
    if (staging === undefined) this.#stagings.set(vgId, (staging = this.#newStaging()));
    const target = staging;
    return new Promise((resolve, reject) => target.add(kind, payload, { resolve, reject }));
  }

  #newStaging(): Staging {
    const spare = this.#spare.pop();
    this.#spareBytes -= spare?.bytes.length ?? 0;
    return spare ?? new Staging();
  }

  /** Empties a vnode's staging buffer and keeps it for reuse, within `SPARE_BYTES`. */
  #take(vgId: VgId): ReturnType<Staging['take']> {
    const staging = this.#stagings.get(vgId)!;
    this.#stagings.delete(vgId);
    if (this.#spareBytes + staging.bytes.length <= SPARE_BYTES) {
      this.#spareBytes += staging.bytes.length;
      this.#spare.push(staging);
    }
    return staging.take();
  }

  /**
   * Copies a frame from another dnode into the next batch. The frames of a vgroup keep their order.
   */
  addFrame(vgId: VgId, bytes: Uint8Array): void {
    if (this.#failure !== undefined) return; // replication tolerates lost frames
    this.#frames.add(vgId, bytes);
  }

  /**
   * Takes a buffer whose outbound frames have been sent to a peer. The next batch returns it to the
   * engine for reuse.
   */
  recycle(buffer: ArrayBuffer): void {
    this.#spent.push(buffer);
  }

  /**
   * Schedules `sendIfIdle`. While writes are concurrent, it waits for the end of the event loop
   * iteration, so that they share a WAL write. A lone writer has nobody to wait for.
   */
  sendSoon(scheduler: Scheduler): void {
    if (this.#isSendScheduled || this.#inFlight.size > 0) return;
    this.#isSendScheduled = true;
    const isLone = !this.#hasConcurrentWrites && this.#stagings.size > 0;
    if (isLone && scheduler.next !== undefined) scheduler.next(this.#sendScheduled);
    else scheduler.soon(this.#sendScheduled);
  }

  readonly #sendScheduled = (): void => {
    this.#isSendScheduled = false;
    this.sendIfIdle();
  };

  /**
   * Sends the batch unless an earlier one is in flight. In that case it is sent when the engine
   * responds.
   */
  sendIfIdle(): void {
    if (this.#inFlight.size === 0) this.send();
  }

  /** Sends the batch now. */
  send(): void {
    if (this.#stagings.size === 0) return this.#sendFrames();
    const vgIds = [...this.#stagings.keys()];
    const chunks: ArrayBuffer[] = [];
    const all: PendingWrite[] = [];
    for (const vgId of vgIds) {
      const { chunk, waiting } = this.#take(vgId);
      chunks.push(chunk);
      all.push(...waiting);
    }
    const batchId = (this.#lastBatchId += MAX_REQUESTERS);
    const bytes = this.#stagedBytes;
    this.#inFlight.set(batchId, { waiting: all, bytes });
    this.#sentBytes += bytes;
    this.#stagedBytes = 0;
    const frames = this.#frames.take();
    const work: Draft<ToEngine, 'work'> = { kind: 'work', batchId, vgIds, chunks };
    const transfer = bytes < MIN_TRANSFER_BYTES ? [] : [...chunks];
    this.#addTransfers(frames, transfer);
    if (frames.length > 0) work.frames = frames;
    if (this.#spent.length > 0) work.spent = this.#spent.splice(0);
    this.#port.post(work, transfer);
  }

  /** Sends only the frames. They get no response, which would wake this thread for nothing. */
  #sendFrames(): void {
    if (this.#frames.isEmpty) return;
    const message: Draft<ToEngine, 'frames'> = { kind: 'frames', runs: this.#frames.take() };
    const transfer: ArrayBuffer[] = [];
    this.#addTransfers(message.runs, transfer);
    if (this.#spent.length > 0) message.spent = this.#spent.splice(0);
    this.#port.post(message, transfer);
  }

  /** Adds the buffers of the large runs, and the spent ones. */
  #addTransfers(runs: readonly Uint8Array<ArrayBuffer>[], transfer: ArrayBuffer[]): void {
    for (const run of runs) if (run.length >= MIN_TRANSFER_BYTES) transfer.push(run.buffer);
    for (const buffer of this.#spent) transfer.push(buffer);
  }

  /** Settles the writes of one batch. The next batch is sent first, to keep the engine busy. */
  settle(response: BatchResponse): void {
    const batchId = response[0];
    const { waiting, bytes } = this.#inFlight.take(batchId) ?? NOTHING_SENT;
    this.#sentBytes -= bytes;
    if (waiting.length > 0) this.#hasConcurrentWrites = waiting.length + this.#stagings.size > 1;
    this.sendIfIdle();
    for (let i = 0; i < waiting.length; i++) {
      const outcome = response[i + 1]!;
      if (outcome === LATER) this.#keepLate(batchId, i, waiting[i]!);
      else settleWrite(waiting[i]!, outcome);
    }
  }

  #keepLate(batchId: number, index: number, waiting: PendingWrite): void {
    let late = this.#late.get(batchId);
    if (late === undefined) this.#late.set(batchId, (late = new Map<number, PendingWrite>()));
    late.set(index, waiting);
  }

  /** Settles one write that was answered `LATER`. */
  settleLate([batchId, index, outcome]: LateResponse): void {
    const late = this.#late.get(batchId);
    const waiting = late?.get(index);
    late?.delete(index);
    if (late?.size === 0) this.#late.take(batchId);
    if (waiting !== undefined) settleWrite(waiting, outcome);
  }

  /**
   * Switches to a restarted engine. Writes sent to the old one fail with `error`; unsent ones go to
   * the new one.
   */
  reconnect(port: EnginePort, error: Error): void {
    this.#port = port;
    this.#failure = undefined;
    this.#failSent(error);
    this.send();
  }

  /**
   * Marks the engine as unavailable until `reconnect`. Sent writes, whose outcome is unknown, fail
   * with `inFlightError`. Unsent and future writes, which certainly were not executed, fail with
   * `unavailableError`.
   */
  fail(inFlightError: Error, unavailableError: Error): void {
    this.#failure = unavailableError;
    this.#failSent(inFlightError);
    this.#stagedBytes = 0;
    this.#frames.take();
    for (const vgId of this.#stagings.keys()) {
      for (const one of this.#take(vgId).waiting) one.reject(unavailableError);
    }
  }

  #failSent(error: Error): void {
    const sent = this.#inFlight.values().flatMap(({ waiting }) => waiting);
    for (const late of this.#late.values()) sent.push(...late.values());
    this.#inFlight.clear();
    this.#late.clear();
    this.#sentBytes = 0;
    for (const one of sent) one.reject(error);
  }
}
