import type { IncomingMessage } from 'node:http';
import {
  ErrorCode,
  Input,
  PAGE_BYTES,
  SHORT_STATEMENT_ITERATIONS,
  TaosError,
  freeBuffers,
  gzipUpTo,
  yieldToEventLoop,
  type Account,
  type Compression,
  type Intake,
} from '@tdnode/common';
import type { Login } from '@tdnode/rpc';
import { BodyPool } from './body-pool.ts';
import type { RestRequest } from './rest-request.ts';

/** Applies before and after gzip, unless a route allows more. */
const MAX_BODY_BYTES = 8 * 1024 * 1024;
/** This much of a rejected body is drained, so that the client gets to read the response. */
const MAX_DISCARDED_BYTES = 8 * MAX_BODY_BYTES;
/** Longer bodies are parsed one at a time, with room for short requests between them. */
const LONG_BODY_BYTES = 1024 * 1024;

const pool = new BodyPool();

/** A body in a `Content-Encoding` that its route does not take. Its status is 415. */
export class UnsupportedEncodingError extends TaosError {
  constructor(encoding: string) {
    const detail = `Content-Encoding ${encoding} is not supported`;
    super(ErrorCode.HTTP_PARSE_CHUNK_FAILED, undefined, { detail });
  }
}

/** A request, whose login is set before its body is read. */
interface BodySource {
  readonly raw: IncomingMessage;
  readonly login: Login | undefined;
}

/** The body of one request, received and decompressed at its user's expense. */
export class RequestBody {
  readonly #request: BodySource;
  readonly #intake: Intake;
  #account: Account | undefined;
  #input: Input | undefined;
  #receiving: Promise<Input> | undefined;
  #bytes: Buffer | undefined;
  #isPooled = false;

  constructor(request: BodySource, intake: Intake) {
    this.#request = request;
    this.#intake = intake;
  }

  /**
   * Returns the whole body, once, and valid until `release`. `compression` is one that the protocol
   * always applies, and `maxBytes` replaces the usual limit. Rejects with TaosError, and also if the client disconnects.
   */
  read(compression?: Compression, maxBytes = MAX_BODY_BYTES): Promise<Buffer> {
    const { headers } = this.#request.raw;
    const declared = Number(headers['content-length']);
    const isPlain = compression === undefined && headers['content-encoding'] === undefined;
    const isShort = declared > 0 && declared < PAGE_BYTES;
    if (isPlain && isShort && this.#receiving === undefined) return this.#readShort(declared);
    return this.#readInTurn(compression, maxBytes);
  }

  /** Begins to collect a short body before `read` is called. */
  startReading(): void {
    this.#receiving = this.#receive(MAX_BODY_BYTES);
    this.#receiving.catch(() => undefined); // reported by `read`, if that is called
  }

  /** Releases the body's memory, and discards what is still to come. It may be repeated. */
  release(): void {
    discardRest(this.#request.raw);
    this.#input?.release();
    this.#account?.close();
    this.#input = undefined;
    this.#account = undefined;
    const bytes = this.#bytes;
    if (bytes === undefined) return;
    this.#bytes = undefined;
    if (this.#isPooled) pool.give(bytes);
    else freeBuffers([bytes]);
  }

  /**
   * Reads a body of less than a page, as most are. It opens no account, since that would count
   * nothing for so few bytes.
   */
  #readShort(length: number): Promise<Buffer> {
    const raw = this.#request.raw as RestRequest;
    return new Promise((resolve, reject) => {
      let received = 0;
      raw.divertBody((chunk) => {
        const bytes = (this.#bytes ??=
          chunk.length === length ? chunk : Buffer.allocUnsafe(length));
        if (bytes !== chunk) bytes.set(chunk, received);
        received += chunk.length;
        if (received === length) resolve(bytes);
      });
      raw.on('error', reject);
    });
  }

  async #readInTurn(compression: Compression | undefined, maxBytes: number): Promise<Buffer> {
    const input = await (this.#receiving ?? this.#receive(maxBytes));
    const encoding = this.#request.raw.headers['content-encoding']?.toLowerCase() ?? 'identity';
    if (encoding === 'gzip' || encoding === 'x-gzip')
      await this.#whileConnected(input.decompress(gzipUpTo(maxBytes, () => tooLarge(maxBytes))));
    else if (encoding !== 'identity' && encoding !== compression?.name)
      throw new UnsupportedEncodingError(encoding);
    if (compression !== undefined) await this.#whileConnected(input.decompress(compression));
    const bytes = input.read((length) => {
      this.#isPooled = true;
      return pool.take(length);
    });
    const body = bytes instanceof Promise ? await this.#whileConnected(bytes) : bytes;
    this.#bytes = body;
    if (body.length >= LONG_BODY_BYTES) await yieldToEventLoop(SHORT_STATEMENT_ITERATIONS);
    return body;
  }

  #receive(maxBytes: number): Promise<Input> {
    const { raw, login } = this.#request;
    const declared = Number(raw.headers['content-length'] ?? Number.NaN);
    if (declared > maxBytes) return Promise.reject(tooLarge(maxBytes));
    this.#account = this.#intake.openAccount(login?.user ?? '');
    const input = new Input(this.#account, this.#intake.scratch, declared || maxBytes);
    this.#input = input;
    return new Promise((resolve, reject) => {
      if (declared === 0) resolve(input);
      let waiting: Promise<void> | undefined;
      const finish = (): void => resolve(waiting?.then(() => input) ?? input);
      raw.on('data', (chunk: Buffer) => {
        if (input.length + chunk.length > maxBytes) return reject(tooLarge(maxBytes));
        waiting = input.append(chunk);
        if (waiting !== undefined) {
          raw.pause();
          waiting.then(() => raw.resume(), reject);
        }
        if (input.length === declared) finish();
      });
      if (Number.isNaN(declared)) raw.on('end', finish);
      raw.on('error', reject); // includes a client disconnect
    });
  }

  /**
   * Awaits a step that may queue for memory, and aborts it if the client disconnects. Otherwise
   * abandoned bodies would stay in the queue, where no limit on connections counts them.
   */
  async #whileConnected<T>(step: Promise<T>): Promise<T> {
    const { socket } = this.#request.raw;
    const abort = (): void => this.#account?.abort(new TaosError(ErrorCode.TSC_QUERY_CANCELLED));
    socket.on('close', abort);
    try {
      return await step;
    } finally {
      socket.off('close', abort);
    }
  }
}

/** Drains the rest of a body, or destroys the connection if it exceeds `MAX_DISCARDED_BYTES`. */
function discardRest(request: IncomingMessage): void {
  if (request.complete && request.readableLength === 0) return;
  let size = 0;
  request.removeAllListeners('data');
  request.on('data', (chunk: Buffer) => {
    size += chunk.length;
    if (size > MAX_DISCARDED_BYTES) request.destroy();
  });
  request.resume();
}

function tooLarge(maxBytes: number): TaosError {
  const detail = `the body is limited to ${maxBytes} bytes, before and after decompression`;
  return new TaosError(ErrorCode.HTTP_REQUSET_TOO_BIG, undefined, { detail });
}
