import { ByteWriter, assert } from '@tdnode/common';
import {
  BATCH_BYTES,
  BULK_CHUNK_BYTES,
  BULK_QUEUE_BYTES,
  LIVE_QUEUE_BYTES,
  MAX_BULK_FRAME_BYTES,
  MAX_FRAME_BYTES,
  SMALL_FRAME_BYTES,
  SMALL_RESERVE_BYTES,
} from './limits.ts';
import { addLive, beginLive, sizeOf, type BulkChunk } from './wire-message.ts';

/**
 * Live frames carry Raft messages and have priority; bulk frames carry files, for snapshots and
 * repairs.
 */
export type Lane = 'live' | 'bulk';

/**
 * How a frame is sent. A lazy frame is a live one that is not urgent, and waits briefly to be
 * batched with another.
 */
export type SendLane = Lane | 'lazy';

interface BulkFrame {
  readonly vgId: number;
  readonly bytes: Uint8Array;
  sent: number;
}

const SMALLEST_MESSAGE_BYTES = 4096;
/**
 * The number of message buffers kept for reuse: about as many as are usually being written to the
 * socket.
 */
const KEPT_MESSAGES = 4;
/** Larger buffers are not reused. */
const KEPT_BYTES = 2 * BATCH_BYTES;

/**
 * The outgoing frames for one peer. Live frames are batched into messages as they are queued, and
 * bulk frames are split into chunks as they are sent. `offer` refuses frames instead of dropping
 * them, so an accepted frame is lost only with the connection, of which the sender is notified.
 */
export class SendQueue {
  readonly #messages: ByteWriter[] = [];
  readonly #spare: ByteWriter[] = [];
  #open: ByteWriter | undefined;
  /** The bytes of unsent live messages, whether queued here or buffered in the socket. */
  #liveBytes = 0;
  readonly #bulk: BulkFrame[] = [];
  #bulkBytes = 0;
  #hasRefused = false;

  get liveBytes(): number {
    return this.#liveBytes;
  }

  get bulkBytes(): number {
    return this.#bulkBytes;
  }

  get hasLive(): boolean {
    return this.#open !== undefined || this.#messages.length > 0;
  }

  get hasBulk(): boolean {
    return this.#bulk.length > 0;
  }

  /**
   * Copies the frame into the queue. Returns false if the queue is full. A frame that is too large
   * for a live message takes the bulk lane, so later frames may overtake it.
   */
  offer(vgId: number, parts: readonly Uint8Array[], lane: Lane): boolean {
    const size = sizeOf(parts);
    assert(size <= MAX_BULK_FRAME_BYTES, `a frame of ${size} bytes exceeds MAX_BULK_FRAME_BYTES`);
    const isLive = lane === 'live' && size <= MAX_FRAME_BYTES;
    const isTaken = isLive
      ? this.#offerLive(vgId, parts, size)
      : this.#offerBulk(vgId, parts, size);
    if (!isTaken) this.#hasRefused = true;
    return isTaken;
  }

  #offerLive(vgId: number, parts: readonly Uint8Array[], size: number): boolean {
    const limit = LIVE_QUEUE_BYTES + (size <= SMALL_FRAME_BYTES ? SMALL_RESERVE_BYTES : 0);
    if (this.#liveBytes > 0 && this.#liveBytes + size > limit) return false;
    this.#open ??= beginLive(this.#spare.pop() ?? newMessage(size));
    const before = this.#open.length;
    addLive(this.#open, vgId, parts);
    this.#liveBytes += this.#open.length - before;
    if (this.#open.length >= BATCH_BYTES) this.#seal();
    return true;
  }

  #offerBulk(vgId: number, parts: readonly Uint8Array[], size: number): boolean {
    // Each vgroup may queue one frame even if the queue is full, so that busy vgroups cannot starve
    // the others.
    const isFull = this.#bulkBytes + size > BULK_QUEUE_BYTES;
    if (isFull && this.#bulk.some((frame) => frame.vgId === vgId)) return false;
    const bytes = new Uint8Array(size);
    let at = 0;
    for (const part of parts) {
      bytes.set(part, at);
      at += part.length;
    }
    this.#bulk.push({ vgId, bytes, sent: 0 });
    this.#bulkBytes += size;
    return true;
  }

  /**
   * Removes the next message of live frames. The caller must pass it to `sent` once the socket has
   * written it.
   */
  takeLive(): ByteWriter | undefined {
    if (this.#messages.length === 0) this.#seal();
    return this.#messages.shift();
  }

  /**
   * Releases a message from `takeLive` for reuse. `length` is the length that it had when it was
   * taken.
   */
  sent(message: ByteWriter, length: number = message.length): void {
    this.#liveBytes -= length - 8; // the 8-byte message header was never counted
    if (length <= KEPT_BYTES && this.#spare.length < KEPT_MESSAGES) this.#spare.push(message);
  }

  /** The size of the chunk that `takeBulk` would return. */
  get nextBulkBytes(): number {
    const frame = this.#bulk[0];
    return frame === undefined ? 0 : Math.min(BULK_CHUNK_BYTES, frame.bytes.length - frame.sent);
  }

  /** Removes the next bulk chunk. */
  takeBulk(): BulkChunk | undefined {
    const frame = this.#bulk[0];
    if (frame === undefined) return undefined;
    const bytes = frame.bytes.subarray(frame.sent, frame.sent + BULK_CHUNK_BYTES);
    const total = frame.sent === 0 ? frame.bytes.length : undefined;
    frame.sent += bytes.length;
    this.#bulkBytes -= bytes.length;
    if (frame.sent === frame.bytes.length) this.#bulk.shift();
    return { vgId: frame.vgId, total, bytes };
  }

  /**
   * Returns true, once, when a frame was refused and the queue has since drained to half its
   * limits.
   */
  takeDrained(): boolean {
    const isDrained =
      this.#liveBytes <= LIVE_QUEUE_BYTES / 2 && this.#bulkBytes <= BULK_QUEUE_BYTES / 2;
    if (!this.#hasRefused || !isDrained) return false;
    this.#hasRefused = false;
    return true;
  }

  #seal(): void {
    if (this.#open === undefined) return;
    this.#messages.push(this.#open);
    this.#open = undefined;
  }
}

function newMessage(frameBytes: number): ByteWriter {
  return new ByteWriter(Math.max(SMALLEST_MESSAGE_BYTES, frameBytes + 64));
}
