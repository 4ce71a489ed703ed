/**
 * Writes and other dnodes' frames on their way to one engine, gathered until the event loop has read what waits and the
 * engine has answered what it got before: one chunk of writes per vnode, one message per engine. A busy engine so gets
 * few large messages; waking a thread costs more than a small write. A chunk, and the run of a frame with records, is
 * exactly as large as it needs to be: the memory table keeps it.
 */
import { ErrorCode, InFlightMap, TaosError, type VgId } from '@tdnode/common';
import type { WriteKind, WriteResult } from '@tdnode/contracts';
import { RECORD_HEADER_BYTES, recordBytes } from '@tdnode/wal';
import { RecordType } from '../record-type.ts';
import { FrameRun, singleRun } from './frame-run.ts';
import type { EnginePort } from './port.ts';
import { ASKERS, LATER, fromWire, type FlushAnswer, type LateAnswer } from './protocol.ts';

interface Waiting {
  readonly resolve: (result: WriteResult) => void;
  readonly reject: (error: unknown) => void;
}

/** The writes of one flush. */
interface SentWrites {
  readonly waiting: readonly Waiting[];
  readonly bytes: number;
}

const NOTHING_SENT: SentWrites = { waiting: [], bytes: 0 };

function tooMuchWaits(bytes: number): TaosError {
  return new TaosError(ErrorCode.VND_IS_FLOWCTRL, undefined, {
    detail: `${bytes} bytes of writes are queued for a busy vnode engine: reduce the write rate or retry`,
  });
}

/** Staging buffers grow from this size. Any vnode may reuse one, and an outbox keeps this many bytes of them. */
const STAGING_BYTES = 4 * 1024;
const SPARE_BYTES = 4 * 1024 * 1024;
/** Payloads that are fewer bytes together are copied into the message: that costs less than to hand memory over. */
const MOVED_BYTES = 4 * 1024;
/** Frames up to this size have no records that would be kept, and share a buffer. */
const SMALL_FRAME_BYTES = 128;

/** The writes for one vnode since the last flush. */
class Staging {
  bytes = new Uint8Array(STAGING_BYTES);
  view = new DataView(this.bytes.buffer);
  end = 0;
  waiting: Waiting[] = [];

  add(kind: WriteKind, payload: Uint8Array, waiting: Waiting): void {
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

  /** The writes as a buffer of their own; the staging is empty then. */
  take(): { readonly chunk: ArrayBuffer; readonly waiting: Waiting[] } {
    const chunk = this.bytes.buffer.slice(0, this.end);
    const { waiting } = this;
    this.end = 0;
    this.waiting = [];
    return { chunk, waiting };
  }
}

/** See the head of this file. */
export class Outbox {
  #port: EnginePort;
  readonly #stagings = new Map<VgId, Staging>();
  readonly #spare: Staging[] = [];
  #spareBytes = 0;
  readonly #queueBytes: number;
  #small: FrameRun | undefined;
  #frames: Uint8Array<ArrayBuffer>[] = [];
  #spent: ArrayBuffer[] = [];
  readonly #flushes = new InFlightMap<SentWrites>();
  /** Writes of answered flushes that wait for other replicas, by flush and place in it. */
  readonly #late = new InFlightMap<Map<number, Waiting>>();
  #flush: number;
  /** Of writes that have not left, and of those whose flush is not answered. */
  #stagedBytes = 0;
  #sentBytes = 0;
  /** Why there is no engine, for a while or for good. */
  #failure: Error | undefined;

  /**
   * `asker`: the number of this thread, see `ASKERS`. `queueBytes`: how much may wait for the engine. More means that it is
   * blocked, and memory must not fill up with what it cannot take.
   */
  constructor(port: EnginePort, asker = 0, queueBytes = Infinity) {
    this.#queueBytes = queueBytes;
    this.#port = port;
    this.#flush = asker;
  }

  /** Whether nothing waits to be sent. */
  get isEmpty(): boolean {
    return this.#stagings.size === 0 && this.#small === undefined && this.#frames.length === 0;
  }

  /** Copies one write; it leaves with the next flush. */
  add(vgId: VgId, kind: WriteKind, payload: Uint8Array): Promise<WriteResult> {
    const waitingBytes = this.#stagedBytes + this.#sentBytes;
    if (this.#failure !== undefined || waitingBytes > this.#queueBytes)
      return Promise.reject(this.#failure ?? tooMuchWaits(waitingBytes));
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

  /** Empties a vnode's staging buffer and keeps it for reuse, if there is room. */
  #take(vgId: VgId): ReturnType<Staging['take']> {
    const staging = this.#stagings.get(vgId)!;
    this.#stagings.delete(vgId);
    if (this.#spareBytes + staging.bytes.length <= SPARE_BYTES) {
      this.#spareBytes += staging.bytes.length;
      this.#spare.push(staging);
    }
    return staging.take();
  }

  /** Copies one frame of another dnode's replica; it leaves with the next flush, in order with those of its vgroup. */
  addFrame(vgId: VgId, bytes: Uint8Array): void {
    if (this.#failure !== undefined) return; // lost, as frames may be
    if (bytes.length <= SMALL_FRAME_BYTES) {
      this.#small ??= new FrameRun();
      this.#small.add(vgId, [bytes]);
      return;
    }
    this.#sealSmall();
    this.#frames.push(singleRun(vgId, [bytes]));
  }

  /** The buffer of a run that has been sent: it goes back to the engine with the next flush. */
  giveBack(buffer: ArrayBuffer): void {
    this.#spent.push(buffer);
  }

  /** Sends all that waits, unless the engine is at work: then it leaves when the engine answers. */
  flushIfAnswered(): void {
    if (this.#flushes.size === 0) this.flush();
  }

  /** Sends all that waits as one message, now. */
  flush(): void {
    if (this.isEmpty) return;
    const vgIds = [...this.#stagings.keys()];
    const chunks: ArrayBuffer[] = [];
    const all: Waiting[] = [];
    for (const vgId of vgIds) {
      const { chunk, waiting } = this.#take(vgId);
      chunks.push(chunk);
      all.push(...waiting);
    }
    const flush = (this.#flush += ASKERS);
    const bytes = this.#stagedBytes;
    this.#flushes.set(flush, { waiting: all, bytes });
    this.#sentBytes += bytes;
    this.#stagedBytes = 0;
    this.#sealSmall();
    const frames = this.#frames;
    const spent = this.#spent;
    this.#frames = [];
    this.#spent = [];
    const moved = bytes < MOVED_BYTES ? [] : chunks;
    if (frames.length + spent.length === 0) {
      this.#port.post({ kind: 'work', flush, vgIds, chunks }, moved);
      return;
    }
    const transfer = [...moved, ...frames.map((run) => run.buffer), ...spent];
    this.#port.post({ kind: 'work', flush, vgIds, chunks, frames, spent }, transfer);
  }

  #sealSmall(): void {
    if (this.#small === undefined) return;
    this.#frames.push(this.#small.take());
    this.#small = undefined;
  }

  /** Settles the writes of one flush, once the engine has its next ones. */
  settle({ flush, versions, errors }: FlushAnswer): void {
    const { waiting, bytes } = this.#flushes.take(flush) ?? NOTHING_SENT;
    this.#sentBytes -= bytes;
    this.flushIfAnswered();
    for (const [i, error] of errors) waiting[i]!.reject(fromWire(error));
    for (let i = 0; i < waiting.length; i++) {
      const version = versions[i]!;
      if (version > 0) waiting[i]!.resolve({ version });
      else if (version === LATER) this.#keepLate(flush, i, waiting[i]!);
    }
  }

  #keepLate(flush: number, index: number, waiting: Waiting): void {
    let late = this.#late.get(flush);
    if (late === undefined) this.#late.set(flush, (late = new Map<number, Waiting>()));
    late.set(index, waiting);
  }

  /** Settles one write that waited for other replicas. */
  settleLate({ flush, index, version, error }: LateAnswer): void {
    const late = this.#late.get(flush);
    const waiting = late?.get(index);
    late?.delete(index);
    if (late?.size === 0) this.#late.take(flush);
    if (error === undefined) waiting?.resolve({ version });
    else waiting?.reject(fromWire(error));
  }

  /** Another engine has taken the place of the last one: what left for that gets the error, the rest leaves for this. */
  startAnew(port: EnginePort, error: Error): void {
    this.#port = port;
    this.#failure = undefined;
    this.#failSent(error);
    this.flush();
  }

  /**
   * There is no engine, until `startAnew`: what left for it gets `unanswered`; what waits, and comes, is refused with
   * `absence`, since it surely was not done.
   */
  fail(unanswered: Error, absence: Error): void {
    this.#failure = absence;
    this.#failSent(unanswered);
    this.#stagedBytes = 0;
    this.#small = undefined;
    this.#frames = [];
    for (const vgId of this.#stagings.keys()) {
      for (const one of this.#take(vgId).waiting) one.reject(absence);
    }
  }

  #failSent(error: Error): void {
    const sent = this.#flushes.values().flatMap(({ waiting }) => waiting);
    for (const late of this.#late.values()) sent.push(...late.values());
    this.#flushes.clear();
    this.#late.clear();
    this.#sentBytes = 0;
    for (const one of sent) one.reject(error);
  }
}
