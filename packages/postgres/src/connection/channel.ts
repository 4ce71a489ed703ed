import type { Duplex } from 'node:stream';
import { StopController, type Account, type Claim, type StopSignal } from '@tdnode/common';
import { PostgresError, SqlState, errorFields } from '../wire/errors.ts';
import { MessageReader, type Message } from '../wire/message-reader.ts';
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
  readonly #input: Claim;
  readonly #output: Claim;
  #next: Message | undefined;
  /** The size of the last message that was taken, which is still in use. */
  #takenBytes = 0;
  #onInput: (() => void) | undefined;
  #onSent: (() => void) | undefined;

  constructor(socket: Duplex, unread: Buffer, account: Account) {
    this.#socket = socket;
    this.#input = account.claim();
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
    try {
      return (this.#next ??= this.#reader.next(MAX_MESSAGE_BYTES));
    } catch (error) {
      this.close(error as Error);
      throw error;
    }
  }

  /** Removes the message that `peek` or `wait` has returned. */
  take(): void {
    this.#takenBytes = this.#next!.body.remaining;
    this.#next = undefined;
  }

  /** Like `peek`, but waits for the message. Rejects when `signal` is aborted. */
  async wait(signal: StopSignal = this.closed): Promise<Message> {
    this.#takenBytes = 0;
    for (;;) {
      signal.throwIfAborted();
      const message = this.peek();
      if (message !== undefined) return message;
      this.#input.set(Math.min(this.#input.bytes, this.#reader.bufferedBytes * 2));
      this.#socket.resume();
      let wake!: () => void;
      const woken = new Promise<void>((resolve) => (wake = resolve));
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
    this.#onInput?.();
    this.#onSent?.();
    if (reason === undefined || !socket.writable) return void socket.destroy();
    // Closing with unread input resets the connection, and the client might lose the error.
    if (this.#reader.takeUnread().length === 0) socket.once('finish', () => socket.destroy());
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
    try {
      // The reader's buffer grows by doubling.
      this.#input.set((this.#takenBytes + this.#reader.bufferedBytes + chunk.length) * 2);
    } catch (error) {
      return this.close(error as Error);
    }
    this.#reader.push(chunk);
    if (this.#reader.bufferedBytes > BUFFER_BYTES) this.#socket.pause();
    this.#onInput?.();
  }
}
