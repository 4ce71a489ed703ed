import { ErrorCode, InFlightMap, TaosError, type Clock, type VgId } from '@tdnode/common';
import { RecordType, type WriteKind, type WriteResult } from '@tdnode/contracts';
import { RECORD_HEADER_BYTES, recordBytes } from '@tdnode/wal';
import { IncomingFrames } from './incoming-frames.ts';
import type { EnginePort, Scheduler } from './port.ts';
import {
  MAX_REQUESTERS,
  MIN_TRANSFER_BYTES,
  AFTER_QUORUM,
  LATER,
  fromWire,
  type BatchResponse,
  type Draft,
  type LateResponse,
  type ToEngine,
  type WriteOutcome,
} from './protocol.ts';
import { WritePacer, type Turn } from './write-pacer.ts';

/** Dependencies and settings of an `Outbox`. */
export interface OutboxOptions {
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly scheduler: Scheduler;
  /** Identifies this thread; see `MAX_REQUESTERS`. */
  readonly requester: number;
  /**
   * Limits the bytes queued for the engine: beyond it writes are rejected, so that a blocked engine
   * cannot exhaust memory.
   */
  readonly queueBytes: number | undefined;
}

interface PendingWrite {
  readonly vgId: VgId;
  /** Whether it was answered `AFTER_QUORUM`. */
  awaitsQuorum: boolean;
  readonly resolve: (result: WriteResult) => void;
  readonly reject: (error: unknown) => void;
}

/** The writes of one batch that has been sent. */
interface SentWrites {
  readonly waiting: readonly PendingWrite[];
  readonly bytes: number;
  /** In monotonic ms. */
  readonly sentAt: number;
}

/** The writes of one batch whose results follow its response, by their index in it. */
interface LateWrites extends Turn {
  readonly writes: Map<number, PendingWrite>;
}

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
/** Writes of this many bytes are not held: a larger batch would save next to nothing. */
const FULL_BATCH_BYTES = 128 * 1024;
/** The longest that writes are held. */
const MAX_HOLD_MS = 100;

/** The unsent writes for one vnode. */
class Staging {
  bytes = new Uint8Array(STAGING_BYTES);
  view = new DataView(this.bytes.buffer);
  end = 0;
  payloadBytes = 0;
  waiting: PendingWrite[] = [];
  #hasOnlyRows = true;

  /** Whether these writes may wait for others. Changes of tables do not, since rows wait for them. */
  get mayWait(): boolean {
    return this.#hasOnlyRows && this.end < FULL_BATCH_BYTES;
  }

  add(kind: WriteKind, payload: Uint8Array, waiting: PendingWrite): void {
    const at = this.end;
    this.end = at + recordBytes(payload.length);
    if (this.end > this.bytes.length) this.#grow(at);
    this.view.setUint32(at, payload.length, true);
    this.view.setUint8(at + 8, RecordType[kind]);
    this.bytes.set(payload, at + RECORD_HEADER_BYTES);
    this.payloadBytes += payload.length;
    this.waiting.push(waiting);
    this.#hasOnlyRows &&= kind === 'submit';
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
    this.payloadBytes = 0;
    this.waiting = [];
    this.#hasOnlyRows = true;
    return { chunk, waiting };
  }
}

/**
 * Batches the writes and inbound replication frames for one engine into one message. The writes of
 * each vnode form a chunk: one buffer in the layout of the WAL.
 *
 * A batch is sent within the event loop iteration (see `sendSoon`) or, if the engine is busy, when it
 * responds to the previous one. A busy engine thus gets few large messages; waking a thread costs
 * more than a small write. The rows of a replicated vgroup may wait longer (see `WritePacer`).
 * Chunks and runs of frames are sized exactly, because replicas cache their buffers.
 */
export class Outbox {
  #port: EnginePort;
  readonly #clock: OutboxOptions['clock'];
  readonly #scheduler: Scheduler;
  readonly #pacer = new WritePacer();
  readonly #stagings = new Map<VgId, Staging>();
  readonly #spare: Staging[] = [];
  #spareBytes = 0;
  readonly #queueBytes: number;
  readonly #frames = new IncomingFrames();
  #spent: ArrayBuffer[] = [];
  readonly #inFlight = new InFlightMap<SentWrites>();
  /** By batch id, the writes that wait for a quorum or for memory, and whose result follows. */
  readonly #late = new InFlightMap<LateWrites>();
  #lastBatchId: number;
  #isSendScheduled = false;
  #isReleaseScheduled = false;
  /** Whether the last batch had several writes, or others arrived before its response. */
  #hasConcurrentWrites = false;
  /** Payload bytes of unsent writes, and of sent ones whose batch has no response yet. */
  #stagedBytes = 0;
  #sentBytes = 0;
  /** Set while the engine is down, whether it awaits a restart or has stopped for good. */
  #failure: Error | undefined;

  constructor(port: EnginePort, { clock, scheduler, requester, queueBytes }: OutboxOptions) {
    this.#port = port;
    this.#clock = clock;
    this.#scheduler = scheduler;
    this.#queueBytes = queueBytes ?? Infinity;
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
    return new Promise((resolve, reject) =>
      target.add(kind, payload, { vgId, awaitsQuorum: false, resolve, reject }),
    );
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
  sendSoon(): void {
    if (this.#isSendScheduled || this.#inFlight.size > 0) return;
    const scheduler = this.#scheduler;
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
   * Sends the batch, without the writes that are held. If an earlier one is in flight, it is sent
   * when the engine responds.
   */
  sendIfIdle(): void {
    if (this.#inFlight.size > 0) return;
    const ready: VgId[] = [];
    for (const [vgId, staging] of this.#stagings) {
      if (staging.mayWait && this.#pacer.holds(vgId)) this.#scheduleRelease();
      else ready.push(vgId);
    }
    this.#sendBatch(ready);
  }

  /** Bounds a hold, since the earlier writes may be stuck. All holds share one timer. */
  #scheduleRelease(): void {
    if (this.#isReleaseScheduled) return;
    this.#isReleaseScheduled = true;
    this.#scheduler.later(MAX_HOLD_MS, () => {
      this.#isReleaseScheduled = false;
      this.send();
    });
  }

  /** Sends everything now. */
  send(): void {
    this.#sendBatch([...this.#stagings.keys()]);
  }

  /** Sends the frames, and the writes of these vgroups. */
  #sendBatch(vgIds: readonly VgId[]): void {
    if (vgIds.length === 0) return this.#sendFrames();
    const chunks: ArrayBuffer[] = [];
    const all: PendingWrite[] = [];
    let bytes = 0;
    for (const vgId of vgIds) {
      bytes += this.#stagings.get(vgId)!.payloadBytes;
      const { chunk, waiting } = this.#take(vgId);
      chunks.push(chunk);
      all.push(...waiting);
    }
    const batchId = (this.#lastBatchId += MAX_REQUESTERS);
    this.#inFlight.set(batchId, { waiting: all, bytes, sentAt: this.#clock.monotonic() });
    this.#sentBytes += bytes;
    this.#stagedBytes -= bytes;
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

  /** Settles the writes that one message from the engine answers, and sends the next batch. */
  settle(responses: readonly BatchResponse[], late: readonly LateResponse[] = []): void {
    for (const response of responses) this.#settleBatch(response);
    if (late.length > 0) {
      const now = this.#clock.monotonic();
      for (const response of late) this.#settleLate(response, now);
    }
    // After late results alone, a send that is scheduled still collects this iteration's writes.
    if (responses.length > 0 || !this.#isSendScheduled) this.sendIfIdle();
  }

  #settleBatch(response: BatchResponse): void {
    const batchId = response[0];
    const sent = this.#inFlight.take(batchId);
    if (sent === undefined) return; // its writes failed when the engine exited
    const { waiting, bytes, sentAt } = sent;
    this.#sentBytes -= bytes;
    this.#hasConcurrentWrites = waiting.length + this.#stagings.size > 1;
    let late: LateWrites | undefined;
    for (let i = 0; i < waiting.length; i++) {
      const outcome = response[i + 1]!;
      const write = waiting[i]!;
      if (outcome !== LATER && outcome !== AFTER_QUORUM) {
        settleWrite(write, outcome);
        continue;
      }
      late ??= { writes: new Map(), sentAt, respondedAt: this.#clock.monotonic() };
      late.writes.set(i, write);
      write.awaitsQuorum = outcome === AFTER_QUORUM;
      if (write.awaitsQuorum) this.#pacer.onWaiting(write.vgId, late);
    }
    if (late !== undefined) this.#late.set(batchId, late);
  }

  #settleLate([batchId, index, outcome]: LateResponse, now: number): void {
    const late = this.#late.get(batchId);
    const write = late?.writes.get(index);
    if (late === undefined || write === undefined) return; // it failed when the engine exited
    late.writes.delete(index);
    if (late.writes.size === 0) this.#late.take(batchId);
    if (write.awaitsQuorum) this.#pacer.onSettled(write.vgId, late, now);
    settleWrite(write, outcome);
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
    for (const { writes } of this.#late.values()) sent.push(...writes.values());
    this.#inFlight.clear();
    this.#late.clear();
    this.#pacer.clear();
    this.#sentBytes = 0;
    for (const one of sent) one.reject(error);
  }
}
