import type { Socket } from 'node:net';
import { TLSSocket, type SecureContext } from 'node:tls';
import { PostgresError, SqlState, errorFields, protocolViolation } from '../wire/errors.ts';
import type { MessageBody } from '../wire/message-body.ts';
import { MessageReader } from '../wire/message-reader.ts';
import { MessageWriter } from '../wire/message-writer.ts';

/** PostgreSQL's limit for a startup message. Here it applies to every message before login. */
const MAX_BYTES = 10_000;

/** The kinds of Authentication message. */
const AUTHENTICATION = { ok: 0, password: 3, sasl: 10, saslContinue: 11, saslFinal: 12 } as const;

/** A connection before its login, read one message at a time. Reads reject with PostgresError. */
export class LoginChannel {
  readonly #reader = new MessageReader();
  #socket: Socket;
  #wake = (): void => {};

  constructor(socket: Socket) {
    this.#socket = socket;
    this.#listen();
  }

  /** The TCP socket, or after `startTls` the TLS socket. */
  get socket(): Socket {
    return this.#socket;
  }

  get isEncrypted(): boolean {
    return this.#socket instanceof TLSSocket;
  }

  readStartup(): Promise<MessageBody> {
    return this.#read(() => this.#reader.nextStartup(MAX_BYTES));
  }

  /** Sends an Authentication message. */
  send(kind: keyof typeof AUTHENTICATION, data = ''): void {
    const writer = new MessageWriter().begin('R').int32(AUTHENTICATION[kind]);
    this.#socket.write(writer.bytes(Buffer.from(data)).end().take());
  }

  /** Sends an Authentication message, and reads the client's response. */
  async ask(kind: keyof typeof AUTHENTICATION, data?: string): Promise<MessageBody> {
    this.send(kind, data);
    const { type, body } = await this.#read(() => this.#reader.next(MAX_BYTES));
    if (type === 'p') return body;
    throw protocolViolation(`expected a password message, not one of type ${JSON.stringify(type)}`);
  }

  /** Accepts an SSLRequest. Bytes that came with it are refused: anyone could have added them. */
  startTls(secureContext: SecureContext): void {
    if (this.release().length + this.#socket.readableLength > 0)
      throw protocolViolation('received unencrypted data after the request for TLS');
    this.#socket.write('S');
    this.#socket = new TLSSocket(this.#socket, { isServer: true, secureContext });
    this.#listen();
  }

  /** Stops reading, and returns the unread bytes. The next reader must listen in the same tick. */
  release(): Buffer {
    this.#socket.off('data', this.#onData).resume();
    return this.#reader.takeUnread();
  }

  /** Sends a fatal error and closes the connection. */
  refuse(error: unknown): void {
    this.#socket.write(new MessageWriter().error('FATAL', errorFields(error)).take());
    this.#socket.destroySoon();
  }

  #listen(): void {
    const socket = this.#socket;
    socket.on('data', this.#onData).once('close', () => this.#wake());
    socket.on('error', () => socket.destroy()); // a reset or a failed handshake
  }

  readonly #onData = (chunk: Buffer): void => {
    this.#reader.push(chunk);
    if (this.#reader.bufferedBytes > MAX_BYTES) this.#socket.pause();
    this.#wake();
  };

  async #read<T>(next: () => T | undefined): Promise<T> {
    for (;;) {
      const message = next();
      if (message !== undefined) return message;
      if (this.#socket.destroyed)
        throw new PostgresError(SqlState.connectionFailure, 'the client disconnected');
      this.#socket.resume();
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }
}
