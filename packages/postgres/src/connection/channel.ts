import type { Duplex } from 'node:stream';
import {
  Input,
  StopController,
  type Account,
  type Claim,
  type ScratchDisk,
  type StopSignal,
} from '@tdnode/common';
import { PostgresError, SqlState, errorFields } from '../wire/errors.ts';
import { MessageReader, messageOf, type Message } from '../wire/message-reader.ts';
import { MessageWriter } from '../wire/message-writer.ts';

const MAX_MESSAGE_BYTES = 16 * 1024 * 1024;
/** How much is read ahead of the current message, and how much output is collected. */
const BUFFER_BYTES = 64 * 1024;
/** How long a client has to take the last message. */
const LINGER_MS = 2000;

const DISCONNECTED = new PostgresError(SqlState.connectionFailure, 'the client disconnected');

/** A session's socket as messages, with back-pressure in both directions. */
export class Channel {
  /** Holds only whole messages whenever its user waits. */
  readonly out = new MessageWriter();
  /** Aborted when the connection ends. From then on, waiting throws the reason. */
  readonly closed = new StopController();
  readonly #socket: Duplex;
  readonly #reader = new MessageReader();
  readonly #account: Account;
  readonly #scratch: ScratchDisk | undefined;
  readonly #readAhead: Claim;
  readonly #output: Claim;
  #next: Message | undefined;
  /** Pays for the next message if that is large, from its first bytes on. */
  #nextInput: Input | undefined;
  /** The same for the last message that was taken, which is still in use. */
  #takenInput: Input | undefined;
  #onPiece: (() => void) | undefined;
  #onInput: (() => void) | undefined;
  #onSent: (() => void) | undefined;

  constructor(socket: Duplex, unread: Buffer, account: Account, scratch?: ScratchDisk) {
    this.#socket = socket;
    this.#account = account;
    this.#scratch = scratch;
    this.#readAhead = account.forcedClaim();
    this.#output = account.forcedClaim();
    this.#reader.push(unread);
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('drain', () => this.#onSent?.());
    for (const event of ['end', 'error', 'close']) socket.on(event, () => this.close());
    if (socket.destroyed) this.close();
  }

  /** Whether there is enough output to `flush`. */
  get isFull(): boolean {
    return this.out.length >= BUFFER_BYTES;
  }

  /** The next message, if it has arrived. It stays the next until `take`. */
  peek(): Message | undefined {
    this.closed.throwIfAborted();
    if (this.#nextInput !== undefined) return this.#next;
    try {
      return (this.#next ??= this.#reader.next(MAX_MESSAGE_BYTES));
    } catch (error) {
      this.close(error as Error);
      throw error;
    }
  }

  /** Removes the message that `peek` or `wait` has returned. */
  take(): void {
    this.#releaseTaken();
    this.#takenInput = this.#nextInput;
    this.#nextInput = undefined;
    this.#next = undefined;
  }

  /** Like `peek`, but waits for the message. Rejects when `signal` is aborted. */
  async wait(signal: StopSignal = this.closed): Promise<Message> {
    this.#releaseTaken();
    for (;;) {
      signal.throwIfAborted();
      const message = this.peek();
      if (message !== undefined) return message;
      if (this.#nextInput === undefined) this.#readOn();
      const { promise: woken, resolve: wake } = Promise.withResolvers<void>();
      this.#onInput = wake;
      signal.addEventListener('abort', wake);
      await woken;
      signal.removeEventListener('abort', wake);
    }
  }

  /** Sends the output. If the client is behind, returns a promise for when it has caught up. */
  flush(): Promise<void> | undefined {
    this.closed.throwIfAborted();
    if (this.out.length === 0) return undefined;
    const bytes = this.out.take();
    return this.#socket.write(bytes) ? undefined : this.#drain(bytes.buffer.byteLength);
  }

  /** Ends the connection. With a reason, the client gets it as a fatal error. */
  close(reason?: Error): void {
    if (this.closed.aborted) return;
    const socket = this.#socket;
    this.closed.abort(reason ?? DISCONNECTED);
    this.#releaseTaken();
    this.#nextInput?.release();
    this.#onPiece?.();
    this.#onInput?.();
    this.#onSent?.();
    if (reason === undefined || !socket.writable) return void socket.destroy();
    // Closing with unread input resets the connection, and the client might lose the error.
    const hasUnread = this.#reader.takeUnread().length > 0 || this.#nextInput !== undefined;
    if (!hasUnread) socket.once('finish', () => socket.destroy());
    socket.resume().end(this.out.error('FATAL', errorFields(reason)).take());
    setTimeout(() => socket.destroy(), LINGER_MS).unref();
  }

  async #drain(bytes: number): Promise<void> {
    this.#output.set(bytes);
    await new Promise<void>((resolve) => (this.#onSent = resolve));
    this.#output.set(0);
    this.closed.throwIfAborted();
  }

  #receive(chunk: Buffer): void {
    if (this.closed.aborted) return;
    this.#reader.push(chunk);
    if (this.#reader.bufferedBytes > BUFFER_BYTES) this.#socket.pause();
    if (this.#nextInput !== undefined) return this.#onPiece?.();
    this.#chargeReadAhead();
    this.#onInput?.();
  }

  /** Asks for the rest of the next message. */
  #readOn(): void {
    const { awaitedBytes } = this.#reader;
    if (awaitedBytes <= BUFFER_BYTES) this.#socket.resume();
    else this.#receiveLarge(awaitedBytes).catch((error: Error) => this.close(error));
    this.#chargeReadAhead();
  }

  /** It outlasts a cancelled `wait`, so that the following message is still found. */
  async #receiveLarge(bytes: number): Promise<void> {
    const input = new Input(this.#account, this.#scratch, bytes);
    this.#nextInput = input;
    while (input.length < bytes) {
      if (this.#reader.bufferedBytes > 0) {
        await input.append(this.#reader.takeUnread(bytes - input.length));
      } else {
        this.#socket.resume();
        await new Promise<void>((resolve) => (this.#onPiece = resolve));
      }
      this.closed.throwIfAborted();
    }
    this.#next = messageOf(await input.read());
    this.#onInput?.();
  }

  #chargeReadAhead(): void {
    // The reader's buffer grows by doubling.
    this.#readAhead.set(this.#reader.bufferedBytes * 2);
  }

  #releaseTaken(): void {
    this.#takenInput?.release();
    this.#takenInput = undefined;
  }
}
