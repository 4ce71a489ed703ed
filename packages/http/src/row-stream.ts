import type { ServerResponse } from 'node:http';
import type { Writable } from 'node:stream';
import { promisify } from 'node:util';
import { createGzip, gzip } from 'node:zlib';
import { isTimeSliceOver, yieldToEventLoop, systemClock, type Batch } from '@tdnode/common';
import { headersOf } from './responses.ts';
import type { BufferPool } from './buffer-pool.ts';
import type { RowFormat, RowsResult } from './row-format.ts';
import { freeBuffers } from './free-buffers.ts';

/** Cells encoded between checks of the time slice. */
const STEP_CELLS = 1024;
/** Space for `],"rows":…}`. */
const SUFFIX_BYTES = 64;
/** Fast rather than small: rows compress well at any level. */
const gzipOptions = { level: 2 };
const gzipWhole = promisify(gzip);

/** The row limit and transport settings of a `RowStream`. */
export interface RowStreamOptions {
  readonly rowLimit: number;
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
  #sink: Writable | undefined;
  #buffer: Buffer;
  #used = 0;
  #headers: readonly string[] = [];

  constructor(response: ServerResponse, pool: BufferPool, options: RowStreamOptions) {
    this.#response = response;
    this.#pool = pool;
    this.#options = options;
    this.#buffer = pool.take();
  }

  /** Whether bytes have been sent, after which no error response is possible. */
  get hasBegun(): boolean {
    return this.#sink !== undefined;
  }

  /** Consumes all batches and ends the response. */
  async send({ batches }: RowsResult, format: RowFormat): Promise<void> {
    const { rowLimit } = this.#options;
    let sent = 0;
    let truncated = false;
    this.#headers = headersOf(format.contentType);
    this.#put(format.prefix);
    for await (const batch of batches) {
      const rows = Math.min(batch.rows, rowLimit - sent);
      await this.#putRows(format, batch, rows);
      sent += rows;
      truncated = rows < batch.rows;
      if (truncated || this.#response.destroyed) break;
      if (batch.memory !== undefined) freeBuffers([batch.memory]);
    }
    if (this.#freeBytes() < SUFFIX_BYTES) await this.#writeOut();
    this.#put(format.suffix(sent, truncated));
    await this.#end();
  }

  async #putRows(format: RowFormat, batch: Batch, rows: number): Promise<void> {
    format.begin(batch);
    const step = Math.ceil(STEP_CELLS / batch.columns.length);
    let to = Math.min(rows, step);
    while (format.hasMore(rows) && !this.#response.destroyed) {
      this.#used = format.encode(this.#buffer, this.#used, to);
      if (!format.hasMore(rows)) return;
      if (!format.hasMore(to)) {
        to = Math.min(rows, to + step);
        if (isTimeSliceOver(systemClock.monotonic())) await yieldToEventLoop();
        continue;
      }
      await this.#writeOut();
      const need = format.nextRowBytes();
      if (need > this.#buffer.length) this.#buffer = Buffer.allocUnsafeSlow(need);
    }
  }

  #freeBytes(): number {
    return this.#buffer.length - this.#used;
  }

  #put(part: string | Uint8Array): void {
    const need = Buffer.byteLength(part);
    if (need > this.#freeBytes()) {
      const larger = Buffer.allocUnsafeSlow(this.#used + need + SUFFIX_BYTES);
      this.#buffer.copy(larger, 0, 0, this.#used);
      this.#buffer = larger;
    }
    if (typeof part === 'string') this.#buffer.write(part, this.#used);
    else this.#buffer.set(part, this.#used);
    this.#used += need;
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

  async #end(): Promise<void> {
    const bytes = this.#buffer.subarray(0, this.#used);
    const buffer = this.#buffer;
    const release = (): void => this.#pool.give(buffer);
    if (this.#sink !== undefined) {
      this.#sink.end(bytes, release);
      return;
    }
    const body = this.#options.gzip ? await gzipWhole(bytes, gzipOptions) : bytes;
    const headers = [...this.#headers, 'Content-Length', String(body.length)];
    if (this.#options.gzip) headers.push('Content-Encoding', 'gzip');
    this.#response.writeHead(200, headers);
    this.#response.end(body, release);
  }
}
