import type { Socket } from 'node:net';
import { reportIfBug, type Clock } from '@tdnode/common';
import { MessageTags, TAG_BYTES } from '@tdnode/rpc';
import type { WebSocket } from 'ws';
import { BulkAssembly } from './bulk-assembly.ts';
import type { ConnectionFacts } from './duplicates.ts';
import type { Handshake, HandshakeStep } from './handshake.ts';
import {
  BULK_ACK_BYTES,
  BULK_CHUNK_BYTES,
  BULK_WINDOW_BYTES,
  LAZY_MS,
  LIVE_AHEAD_BYTES,
  type TransportTiming,
} from './limits.ts';
import { Liveness } from './liveness.ts';
import { SendQueue, type Lane } from './send-queue.ts';
import type { TokenBucket } from './token-bucket.ts';
import {
  WireKind,
  encodeBulk,
  encodeNumber,
  WireError,
  parseBulk,
  parseLive,
  parseNumber,
} from './wire-message.ts';

/** The WebSocket close codes that the transport uses. */
export const CloseCode = { duplicate: 4009, refused: 4003, malformed: 1002, going: 1001 } as const;

/** The dependencies and callbacks of a `Link`. */
export interface LinkOptions {
  readonly socket: WebSocket;
  readonly raw: Socket;
  readonly handshake: Handshake;
  /** The key with which both ends authenticated. */
  readonly key: Uint8Array;
  readonly hasTls: boolean;
  readonly isDialled: boolean;
  readonly isDialledByLower: boolean;
  readonly clock: Clock;
  readonly timing: TransportTiming;
  /** Shared by all links of a transport. */
  readonly bulkRate: TokenBucket;
  readonly onProved: (link: Link, proved: NonNullable<HandshakeStep['proved']>) => void;
  readonly onFrame: (link: Link, vgId: number, bytes: Uint8Array, lane: Lane) => void;
  /** Called when the socket has taken a message from the queue. */
  readonly onSent?: () => void;
  readonly onDrain: (link: Link) => void;
  readonly onEnd: (link: Link, reason: string) => void;
}

/**
 * One connection between two transports, from handshake to close. It dispatches incoming messages,
 * drains the send queue as fast as the socket accepts it, and detects a direction that carries no
 * data. Live frames (Raft messages) are sent before bulk frames (files). Without TLS, each message
 * carries an authentication tag, so a modified, dropped or replayed message closes the link.
 *
 * Invariants: no frame is sent or delivered before the handshake completes. `onEnd` is called once,
 * and no callback follows it.
 */
export class Link {
  readonly #options: LinkOptions;
  readonly #queue = new SendQueue();
  readonly #assembly = new BulkAssembly();
  readonly #beganAt: number;
  #facts: ConnectionFacts | undefined;
  /** The message tags of each direction. Undefined with TLS. */
  #tags: { readonly out: MessageTags; readonly in: MessageTags } | undefined;
  #liveness: Liveness | undefined;
  #isEnded = false;
  #bulkSent = 0;
  #bulkAcked = 0;
  #bulkReceived = 0;
  #bulkReceivedAcked = 0;
  #lazyTimer: NodeJS.Timeout | undefined;
  /** Whether `#lazyTimer` was set for frames that are still queued. */
  #hasLazyFrames = false;
  #bulkTimer: NodeJS.Timeout | undefined;

  constructor(options: LinkOptions) {
    this.#options = options;
    this.#beganAt = options.clock.monotonic();
    const { socket, handshake } = options;
    socket.on('message', (data) => this.#receive(data as Buffer));
    socket.on('close', (code, reason) =>
      this.#end(`closed by the peer: ${code} ${reason.toString()}`),
    );
    socket.on('error', (error) => this.#end(error.message));
    if (handshake.opening !== undefined) socket.send(handshake.opening);
  }

  /** Undefined until the peer is authenticated. */
  get facts(): ConnectionFacts | undefined {
    return this.#facts;
  }

  get isDialled(): boolean {
    return this.#options.isDialled;
  }

  /** See `Liveness.silentMs`. */
  get silentMs(): number {
    return this.#liveness?.silentMs ?? Infinity;
  }

  /** The live and bulk bytes that are not sent yet. */
  get queuedBytes(): number {
    return this.#queue.liveBytes + this.#queue.bulkBytes;
  }

  /**
   * Puts the authenticated link into use. The dialler sends READY, the handshake's last message,
   * with `seen`: the id of the last connection that it had up.
   */
  begin(seen: string): void {
    const { clock, timing, raw } = this.#options;
    if (this.isDialled) this.#options.socket.send(this.#options.handshake.ready(seen));
    const pace = { silenceMs: timing.silenceMs, tickMs: timing.heartbeatMs };
    this.#liveness = new Liveness(pace, clock.monotonic());
    this.#sendHeartbeat(raw.bytesRead);
  }

  /**
   * Copies a frame into the queue, for `pump` to send. Returns false if the queue is full or the
   * link has ended.
   */
  offer(vgId: number, parts: readonly Uint8Array[], lane: Lane): boolean {
    return !this.#isEnded && this.#queue.offer(vgId, parts, lane);
  }

  /** Calls `pump` when the oldest lazy frame has waited for `LAZY_MS`. */
  pumpLater(): void {
    if (this.#hasLazyFrames) return;
    this.#hasLazyFrames = true;
    this.#lazyTimer = this.#lazyTimer?.refresh() ?? setTimeout(() => this.pump(), LAZY_MS);
  }

  /** Sends queued frames for as long as the socket accepts them. */
  pump(): void {
    if (this.#isEnded) return;
    this.#hasLazyFrames = false;
    const { socket } = this.#options;
    while (this.#queue.hasLive && socket.bufferedAmount < LIVE_AHEAD_BYTES) {
      const message = this.#queue.takeLive()!;
      const { length } = message;
      if (this.#tags !== undefined) message.bytes(this.#tags.out.next(message.view()));
      socket.send(message.view(), () => {
        this.#queue.sent(message, length);
        this.#afterSend();
      });
    }
    this.#pumpBulk();
  }

  /** Sends a heartbeat, or ends the link if the handshake has timed out or a direction is dead. */
  tick(now: number): void {
    const { timing, raw } = this.#options;
    if (this.#liveness === undefined) {
      if (now - this.#beganAt > timing.handshakeMs) this.terminate('handshake timed out');
      return;
    }
    const verdict = this.#liveness.tick(raw.bytesRead, now);
    if (verdict === 'alive') this.#sendHeartbeat(raw.bytesRead);
    else this.terminate(verdict);
  }

  /** Closes the link and sends the reason to the peer. */
  close(code: number, reason: string): void {
    if (this.#isEnded) return;
    this.#options.socket.close(code, reason);
    // Terminate the socket if the peer does not complete the close handshake.
    setTimeout(() => this.#options.socket.terminate(), this.#options.timing.heartbeatMs).unref();
    this.#end(reason);
  }

  /** Ends the link without a close handshake. */
  terminate(reason: string): void {
    this.#options.socket.terminate();
    this.#end(reason);
  }

  #end(reason: string): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    clearTimeout(this.#bulkTimer);
    clearTimeout(this.#lazyTimer);
    this.#options.onEnd(this, reason);
  }

  #sendHeartbeat(bytesRead: number): void {
    this.#send(encodeNumber(WireKind.heartbeat, bytesRead));
  }

  /** Sends a message other than a batch of live frames. */
  #send(message: Uint8Array, done?: () => void): void {
    const { socket } = this.#options;
    const tag = this.#tags?.out.next(message);
    socket.send(tag === undefined ? message : Buffer.concat([message, tag]), done);
  }

  #afterSend(): void {
    if (this.#isEnded) return;
    this.#options.onSent?.();
    this.pump();
    if (this.#queue.takeDrained()) this.#options.onDrain(this);
  }

  #pumpBulk(): void {
    const { socket, clock, bulkRate } = this.#options;
    if (this.#bulkTimer !== undefined) return;
    while (this.#queue.hasBulk && !this.#queue.hasLive && !this.#isEnded) {
      const size = this.#queue.nextBulkBytes;
      const inFlightBytes = this.#bulkSent - this.#bulkAcked;
      if (inFlightBytes > 0 && inFlightBytes + size > BULK_WINDOW_BYTES) return; // resumed by the next bulkAck
      if (socket.bufferedAmount > BULK_CHUNK_BYTES) return; // resumed by the send callback
      const waitMs = bulkRate.take(size, clock.monotonic());
      if (waitMs > 0) {
        this.#bulkTimer = setTimeout(() => {
          this.#bulkTimer = undefined;
          this.pump();
        }, waitMs);
        return;
      }
      this.#bulkSent += size;
      this.#send(encodeBulk(this.#queue.takeBulk()!), () => this.#afterSend());
    }
  }

  #receive(data: Buffer): void {
    if (this.#isEnded) return;
    try {
      if (this.#facts === undefined) this.#continueHandshake(data);
      else this.#dispatch(aligned(this.#checked(data)));
    } catch (error) {
      reportIfBug(error);
      this.close(CloseCode.malformed, error instanceof Error ? error.message : String(error));
    }
  }

  #continueHandshake(data: Uint8Array): void {
    const { handshake, socket, isDialledByLower, onProved } = this.#options;
    const { send, proved } = handshake.receive(data);
    if (send !== undefined) socket.send(send);
    if (proved === undefined) return;
    const { connectionId: id, peerInstance, session } = proved;
    const { isDialled, hasTls, key } = this.#options;
    const [out, back] = isDialled ? ['dialler', 'acceptor'] : ['acceptor', 'dialler'];
    if (!hasTls)
      this.#tags = {
        out: new MessageTags(key, session, out!),
        in: new MessageTags(key, session, back!),
      };
    this.#facts = { id, isDialledByLower, peerInstance };
    onProved(this, proved);
  }

  /** Verifies and strips the message's tag. */
  #checked(data: Buffer): Buffer {
    if (this.#tags === undefined) return data;
    const message = data.subarray(0, -TAG_BYTES);
    if (this.#tags.in.isNext(data.subarray(-TAG_BYTES), message)) return message;
    throw new WireError('a message was modified in transit');
  }

  #dispatch(message: Uint8Array): void {
    const { clock, onFrame } = this.#options;
    switch (message[0]) {
      case WireKind.live:
        parseLive(message, (vgId, bytes) => {
          if (!this.#isEnded) onFrame(this, vgId, bytes, 'live');
        });
        return;
      case WireKind.bulk:
        this.#takeBulk(message);
        return;
      case WireKind.bulkAck:
        this.#bulkAcked = Math.min(parseNumber(message), this.#bulkSent);
        this.#afterSend();
        return;
      case WireKind.heartbeat:
        this.#liveness?.reported(parseNumber(message), clock.monotonic());
        return;
      default:
        this.close(CloseCode.malformed, `message ${message[0] ?? 'empty'}`);
    }
  }

  #takeBulk(message: Uint8Array): void {
    const chunk = parseBulk(message);
    const whole = this.#assembly.add(chunk);
    this.#bulkReceived += chunk.bytes.length;
    if (whole !== undefined) this.#options.onFrame(this, whole.vgId, whole.bytes, 'bulk');
    if (whole === undefined && this.#bulkReceived - this.#bulkReceivedAcked < BULK_ACK_BYTES)
      return;
    this.#bulkReceivedAcked = this.#bulkReceived;
    if (!this.#isEnded) this.#send(encodeNumber(WireKind.bulkAck, this.#bulkReceived));
  }
}

/** Returns the message 8-byte aligned, copying it only if necessary. Buffer's pool is aligned too. */
function aligned(data: Buffer): Uint8Array {
  return (data.byteOffset & 7) === 0 ? data : Buffer.from(data);
}
