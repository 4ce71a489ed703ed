import type { ServerResponse } from 'node:http';
import type { Writable } from 'node:stream';
import { promisify } from 'node:util';
import { createGzip, gzip } from 'node:zlib';
import {
  WARNING_HEADER,
  freeBuffers,
  invalidOperation,
  isTimeSliceOver,
  systemClock,
  warningHeaderOf,
  yieldToEventLoop,
} from '@tdnode/common';
import { headersOf } from '../responses/responses.ts';
import type { BufferPool } from './buffer-pool.ts';
import type { RowFormat, RowsResult } from '../formats/row-format.ts';
import { storedGzip } from './stored-gzip.ts';

/** Cells encoded between checks of the time slice. */
const STEP_CELLS = 1024;
/** A result of at most this many cells is encoded in one step. */
const SHORT_CELLS = 4096;
/** A body up to this size fits TCP's initial window, so compressing it would only delay it. */
const SHORT_BYTES = 8 * 1024;
/** A response that may exceed the row limit is held back up to this size, so that its error can be sent. */
const HELD_BYTES = 2 * 1024 * 1024;
/** Space for `],"rows":…}`. */
const SUFFIX_BYTES = 64;
/** Fast rather than small: rows compress well at any level. */
const gzipOptions = { level: 2 };
const gzipWhole = promisify(gzip);

/** The row limit and transport settings of a `RowStream`. */
export interface RowStreamOptions {
  readonly rowLimit: number;
  /** More rows are an error, instead of being cut. */
  readonly failsAtLimit: boolean;
  readonly gzip: boolean;
  /** A client that reads nothing for this long is disconnected. */
  readonly stallTimeoutMs: number;
}

/**
 * Sends one query result. A short result goes in one write with `Content-Length`; a long one is
 * chunked, with back-pressure.
 *
 * A response that looks complete is complete: truncation at the row limit is marked, errors before
 * the first chunk are thrown, and later errors destroy the connection.
 */
export class RowStream {
  readonly #response: ServerResponse;
  readonly #pool: BufferPool;
  readonly #options: RowStreamOptions;
  readonly #format: RowFormat;
  #headers: readonly string[];
  #warning: string | undefined;
  #sink: Writable | undefined;
  #buffer: Buffer;
  #used = 0;

  constructor(
    response: ServerResponse,
    pool: BufferPool,
    format: RowFormat,
    options: RowStreamOptions,
  ) {
    this.#format = format;
    this.#headers = headersOf(format.contentType);
    this.#response = response;
    this.#pool = pool;
    this.#options = options;
    this.#buffer = pool.take();
  }

  /** Whether bytes have been sent, after which no error response is possible. */
  get hasBegun(): boolean {
    return this.#sink !== undefined;
  }

  /** Consumes all batches and ends the response. Returns no promise if it did not have to wait. */
  send({ batches, warning }: RowsResult): Promise<void> | undefined {
    this.#warning = warning;
    if (warning !== undefined)
      this.#headers = [...this.#headers, WARNING_HEADER, warningHeaderOf(warning)];
    const format = this.#format;
    this.#put(format.prefix);
    if (Symbol.asyncIterator in batches || batches.length !== 1) return this.#sendAll(batches);
    const batch = batches[0]!;
    const { rows, columns } = batch;
    if (rows > this.#options.rowLimit || rows * columns.length > SHORT_CELLS)
      return this.#sendAll(batches);
    format.begin(batch);
    this.#used = format.encode(this.#buffer, this.#used, rows);
    if (format.hasMore(rows)) return this.#putRows(rows, rows).then(() => this.#end(rows, false));
    const ending = this.#end(rows, false);
    if (batch.memory !== undefined) freeBuffers([batch.memory]);
    return ending;
  }

  async #sendAll(batches: RowsResult['batches']): Promise<void> {
    const { rowLimit, failsAtLimit } = this.#options;
    let sent = 0;
    let truncated = false;
    for await (const batch of batches) {
      const rows = Math.min(batch.rows, rowLimit - sent);
      truncated = rows < batch.rows;
      if (truncated && failsAtLimit)
        throw invalidOperation(
          `the result has more than ${rowLimit} rows`,
          'add a limit, or set restfulDriverRowLimit, which otherwise follows restfulRowLimit',
        );
      this.#format.begin(batch);
      await this.#putRows(rows, Math.ceil(STEP_CELLS / batch.columns.length));
      sent += rows;
      if (truncated || this.#response.destroyed) break;
      if (batch.memory !== undefined) freeBuffers([batch.memory]);
    }
    await this.#end(sent, truncated);
  }

  /** Encodes the current batch up to `rows`, and checks the time slice after every `step` rows. */
  async #putRows(rows: number, step: number): Promise<void> {
    const format = this.#format;
    let to = Math.min(rows, step);
    while (format.hasMore(rows) && !this.#response.destroyed) {
      this.#used = format.encode(this.#buffer, this.#used, to);
      if (!format.hasMore(rows)) return;
      if (!format.hasMore(to)) {
        to = Math.min(rows, to + step);
        if (isTimeSliceOver(systemClock.monotonic())) await yieldToEventLoop();
        continue;
      }
      if (this.#holdsBack()) {
        this.#grow(2 * this.#buffer.length);
        continue;
      }
      await this.#writeOut();
      const need = format.nextRowBytes();
      if (need > this.#buffer.length) this.#buffer = Buffer.allocUnsafeSlow(need);
    }
  }

  #holdsBack(): boolean {
    const { rowLimit, failsAtLimit } = this.#options;
    return (
      failsAtLimit && rowLimit < Infinity && !this.hasBegun && this.#buffer.length < HELD_BYTES
    );
  }

  #grow(bytes: number): void {
    const larger = Buffer.allocUnsafeSlow(bytes);
    this.#buffer.copy(larger, 0, 0, this.#used);
    this.#buffer = larger;
  }

  #freeBytes(): number {
    return this.#buffer.length - this.#used;
  }

  #put(part: string | Uint8Array): void {
    const need = typeof part === 'string' ? 3 * part.length : part.length;
    if (need > this.#freeBytes()) this.#grow(this.#used + need + SUFFIX_BYTES);
    if (typeof part === 'string') this.#used += this.#buffer.write(part, this.#used);
    else {
      this.#buffer.set(part, this.#used);
      this.#used += need;
    }
  }

  /** Writes the buffer out and takes an empty one. Waits if the client is behind. */
  async #writeOut(): Promise<void> {
    if (this.#used === 0) return;
    this.#sink ??= this.#open();
    const full = this.#buffer;
    const canWriteMore = this.#sink.write(full.subarray(0, this.#used), () =>
      this.#pool.give(full),
    );
    this.#buffer = this.#pool.take();
    this.#used = 0;
    if (!canWriteMore) await this.#drained(this.#sink);
  }

  /** Sends the headers of a chunked response and returns the stream for its body. */
  #open(): Writable {
    const response = this.#response;
    if (!this.#options.gzip) {
      response.writeHead(200, this.#headers as string[]);
      return response;
    }
    response.writeHead(200, [...this.#headers, 'Content-Encoding', 'gzip']);
    const compressor = createGzip(gzipOptions);
    compressor.on('error', () => response.destroy());
    response.on('close', () => compressor.destroy());
    compressor.pipe(response);
    return compressor;
  }

  /**
   * Resolves when the sink drains or the connection closes; `response.destroyed` distinguishes the
   * two.
   */
  #drained(sink: Writable): Promise<void> {
    const response = this.#response;
    return new Promise((resolve) => {
      const timer = setTimeout(() => response.destroy(), this.#options.stallTimeoutMs).unref();
      const settle = (): void => {
        clearTimeout(timer);
        sink.off('drain', settle);
        response.off('close', settle);
        resolve();
      };
      sink.on('drain', settle);
      response.on('close', settle);
    });
  }

  #end(rows: number, truncated: boolean): Promise<void> | undefined {
    this.#put(this.#format.suffix(rows, truncated, this.#warning));
    const buffer = this.#buffer;
    const bytes = buffer.subarray(0, this.#used);
    if (this.#sink !== undefined) this.#sink.end(bytes, () => this.#pool.give(buffer));
    else if (!this.#options.gzip) this.#sendWhole(bytes);
    else if (bytes.length <= SHORT_BYTES) this.#sendWhole(storedGzip(bytes));
    else return gzipWhole(bytes, gzipOptions).then((body) => this.#sendWhole(body));
    return undefined;
  }

  #sendWhole(body: Buffer): void {
    const response = this.#response;
    const headers = this.#headers.slice();
    headers.push('Content-Length', String(body.length));
    if (this.#options.gzip) headers.push('Content-Encoding', 'gzip');
    response.writeHead(200, headers);
    if (body.length > SHORT_BYTES) response.end(body, () => this.#pool.give(this.#buffer));
    else {
      // Node.js joins a string, but not a buffer, to the headers.
      response.end(body.toString('latin1'), 'latin1');
      this.#pool.give(this.#buffer);
    }
  }
}
