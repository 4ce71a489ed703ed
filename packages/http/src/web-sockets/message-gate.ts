import { Duplex } from 'node:stream';
import { Input, errorMessageOf, type Account, type Intake } from '@tdnode/common';
import { readFrameHeader, type FrameHeader } from './frame-header.ts';
import type { LoginBudget } from './login-budget.ts';

const MAX_MESSAGE_BYTES = 8 * 1024 * 1024;
/** Parsing JSON can take many times its size in memory, so only users may send larger messages. */
export const MAX_BYTES_BEFORE_LOGIN = 64 * 1024;
/** The most that a message takes with the headers of its frames, relative to its limit. */
const WITH_HEADERS = 17 / 16;
const MAX_CONTROL_BYTES = 125;
/** No further message is begun while the unhandled ones exceed this. */
const MAX_UNHANDLED_BYTES = 64 * 1024;
/** The memory of an unhandled message besides its bytes. */
const MESSAGE_OVERHEAD_BYTES = 256;

const CloseCode = { protocolError: 1002, tooBig: 1009, tryAgainLater: 1013 } as const;
const EMPTY = Buffer.alloc(0);

/** A message of which only a part has arrived. */
interface Unfinished {
  readonly input: Input;
  payloadBytes: number;
  /** What is missing of the current frame. */
  missingBytes: number;
  isInLastFrame: boolean;
}

/**
 * Stands between a socket and `ws`, and lets only whole messages through. `ws` would collect them
 * outside any account, with one size limit before and after the login. It still validates the frames.
 */
export class MessageGate extends Duplex {
  /** Must send the close frame. */
  onRefusal: (code: number, reason: string) => void = () => {};
  readonly #socket: Duplex;
  readonly #intake: Intake;
  readonly #beforeLogin: LoginBudget;
  #account: Account;
  #isLoggedIn = false;
  /** `waiting`: for memory. `closed`: further input is discarded. */
  #state: 'reading' | 'waiting' | 'closed' = 'reading';
  #unread: Buffer = EMPTY;
  #unfinished: Unfinished | undefined;
  /** The messages that were let through, oldest first. */
  readonly #unhandled: { readonly bytes: number; readonly input: Input | undefined }[] = [];
  #unhandledBytes = 0;

  constructor(socket: Duplex, intake: Intake, beforeLogin: LoginBudget) {
    super();
    this.#socket = socket;
    this.#intake = intake;
    this.#beforeLogin = beforeLogin;
    this.#account = intake.openAccount('');
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('end', () => this.#endInput());
    socket.on('close', () => this.destroy());
    socket.on('drain', () => this.#advance());
  }

  /** Admits large messages, at the expense of the first user to log in. */
  logIn(user: string): void {
    if (this.#isLoggedIn || this.destroyed) return;
    this.#isLoggedIn = true;
    this.#beforeLogin.charge(this, 0);
    this.#account.close();
    this.#account = this.#intake.openAccount(user);
  }

  /** Releases the oldest message. */
  markHandled(): void {
    const { bytes, input } = this.#unhandled.shift()!;
    this.#unhandledBytes -= bytes;
    input?.release();
    this.#advance();
  }

  /** Closes the connection. Destroying the socket would reset it, and the client might not get the reason. */
  refuse(code: number, reason: string): void {
    if (this.#state === 'closed') return;
    this.#discardInput();
    this.#socket.resume();
    this.onRefusal(code, reason);
    this.end();
  }

  override _read(): void {}

  /** Output goes straight to the socket: a second queue would slow down every response. */
  override write(...args: unknown[]): boolean {
    return this.#socket.write(...(args as Parameters<Duplex['write']>));
  }

  override cork(): void {
    this.#socket.cork();
  }

  override uncork(): void {
    this.#socket.uncork();
  }

  override _final(done: () => void): void {
    this.#socket.end(() => done());
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#discardInput();
    for (const { input } of this.#unhandled) input?.release();
    this.#account.close();
    this.#socket.destroy();
    done(error);
  }

  #receive(chunk: Buffer): void {
    if (this.#state === 'closed') return;
    this.#unread = this.#unread.length === 0 ? chunk : Buffer.concat([this.#unread, chunk]);
    this.#advance();
  }

  #advance(): void {
    let outcome: 'advanced' | 'incomplete' | 'held' = 'advanced';
    while (outcome === 'advanced' && this.#unread.length > 0)
      outcome = this.#state === 'reading' ? this.#step() : 'held';
    if (this.#state === 'closed') return;
    if (outcome === 'held') this.#socket.pause();
    else if (this.#socket.isPaused()) this.#socket.resume();
    if (this.#isLoggedIn) return;
    const arrivingBytes = this.#unread.length + (this.#unfinished?.input.length ?? 0);
    this.#beforeLogin.charge(this, arrivingBytes + this.#unhandledBytes);
  }

  #step(): 'advanced' | 'incomplete' | 'held' {
    if (this.#unfinished !== undefined && this.#unfinished.missingBytes > 0) {
      this.#collect(this.#unfinished);
      return 'advanced';
    }
    const header = readFrameHeader(this.#unread);
    if (header === undefined) return 'incomplete';
    if (this.#mustHold(header)) return 'held';
    if (!header.isControl) this.#beginFrame(header);
    else if (header.payloadBytes > MAX_CONTROL_BYTES)
      this.refuse(CloseCode.protocolError, `a control frame has ${header.payloadBytes} bytes`);
    else if (header.frameBytes > this.#unread.length) return 'incomplete';
    else this.emit('data', this.#take(header.frameBytes));
    return 'advanced';
  }

  #mustHold({ isControl }: FrameHeader): boolean {
    // The pongs for a client that does not read would pile up.
    if (isControl) return this.#socket.writableNeedDrain;
    // Before the login, any message may be the one that lifts the limit for the next.
    return this.#unhandledBytes > (this.#isLoggedIn ? MAX_UNHANDLED_BYTES : 0);
  }

  #beginFrame({ isFinal, payloadBytes, frameBytes }: FrameHeader): void {
    const limit = this.#isLoggedIn ? MAX_MESSAGE_BYTES : MAX_BYTES_BEFORE_LOGIN;
    const earlier = this.#unfinished;
    const totalPayloadBytes = (earlier?.payloadBytes ?? 0) + payloadBytes;
    const totalBytes = (earlier?.input.length ?? 0) + frameBytes;
    if (totalPayloadBytes > limit || totalBytes > limit * WITH_HEADERS) {
      const verdict = this.#isLoggedIn ? 'is too large' : 'needs a login first';
      return this.refuse(CloseCode.tooBig, `a message of more than ${limit} bytes ${verdict}`);
    }
    // Most messages arrive in one chunk.
    if (earlier === undefined && isFinal && frameBytes <= this.#unread.length)
      return this.#letThrough(this.#take(frameBytes));
    const maxBytes = isFinal ? frameBytes : limit * WITH_HEADERS;
    this.#unfinished = {
      input: earlier?.input ?? new Input(this.#account, this.#intake.scratch, maxBytes),
      payloadBytes: totalPayloadBytes,
      missingBytes: frameBytes,
      isInLastFrame: isFinal,
    };
  }

  #collect(message: Unfinished): void {
    const piece = this.#take(message.missingBytes);
    message.missingBytes -= piece.length;
    const appending = message.input.append(piece);
    if (message.missingBytes === 0 && message.isInLastFrame)
      void this.#waitFor(this.#finish(message.input, appending));
    else if (appending !== undefined) void this.#waitFor(appending);
  }

  async #finish(input: Input, appending: Promise<void> | undefined): Promise<void> {
    await appending;
    const frames = await input.read();
    this.#unfinished = undefined;
    if (this.#state !== 'closed') this.#letThrough(frames, input);
  }

  async #waitFor(step: Promise<void>): Promise<void> {
    this.#state = 'waiting';
    try {
      await step;
    } catch (error) {
      // A close frame has room for 123 bytes.
      const reason = Buffer.from(errorMessageOf(error)).toString('utf8', 0, 120);
      this.refuse(CloseCode.tryAgainLater, reason);
    }
    if (this.#state === 'waiting') this.#state = 'reading';
    this.#advance();
  }

  #letThrough(frames: Buffer, input?: Input): void {
    const bytes = frames.length + MESSAGE_OVERHEAD_BYTES;
    this.#unhandled.push({ bytes, input });
    this.#unhandledBytes += bytes;
    this.emit('data', frames);
  }

  /** Removes up to `count` unread bytes. */
  #take(count: number): Buffer {
    const unread = this.#unread;
    const isAll = count >= unread.length;
    this.#unread = isAll ? EMPTY : unread.subarray(count);
    return isAll ? unread : unread.subarray(0, count);
  }

  #endInput(): void {
    this.#discardInput();
    this.push(null);
  }

  #discardInput(): void {
    this.#state = 'closed';
    this.#unread = EMPTY;
    this.#unfinished?.input.release();
    this.#beforeLogin.charge(this, 0);
  }
}
