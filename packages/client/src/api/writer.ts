import { ErrorCode } from '@tdnode/common';
import type { RowsWritten } from '@tdnode/contracts';
import type { SqlClient } from '../sql/sql-client.ts';
import { checkOptions, durationOf, invalidCall, publicError } from './errors.ts';
import { RowBatch } from './row-batch.ts';
import type { Target } from './target.ts';
import { TdnodeError } from './tdnode-error.ts';
import type { Row, Writer, WriterOptions } from './types.ts';

const FLUSH_INTERVAL_MS = 100;
/** Bounds the memory of a program that does not await its writes. */
const MAX_QUEUED_BATCHES = 128;
/**
 * A loop of awaited writes would never yield to the event loop, which needs several iterations to
 * send the previous batch.
 */
const ROWS_PER_ITERATION = 2048;

/** What a writer needs from its connection. */
export interface WriterHost {
  readonly client: Pick<SqlClient, 'writeRows'>;
  readonly warn: (message: string) => void;
  /** Called once the program knows how the writer has ended. */
  readonly onEnd: () => void;
}

/**
 * Sends one batch at a time, so that rows keep their order, while the next one fills. Every row has
 * its timestamp, so a batch whose answer is lost can be sent again.
 */
export class BatchWriter implements Writer {
  writtenRows = 0;
  readonly #host: WriterHost;
  readonly #target: Target;
  readonly #flushIntervalMs: number;
  readonly #onRefused: WriterOptions['onRefused'];
  /** Takes rows until it is full or sent, also while it is queued. */
  #open: RowBatch | undefined;
  /** The batch that is being sent, and those that wait for it. */
  readonly #queued = new Set<RowBatch>();
  /** Resolves when the last queued batch has ended. It never rejects. */
  #drained: Promise<void> = Promise.resolve();
  /** Likewise for the batch before that one. */
  #previous: Promise<void> = Promise.resolve();
  /** What `write` returns. It is pending while a full batch waits. */
  #room: Promise<void> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;
  #failure: { readonly error: unknown } | undefined;
  #hasWarnedOfDuplicates = false;
  #hasWarnedOfOldRows = false;
  #isClosed = false;

  constructor(host: WriterHost, target: Target, options: WriterOptions) {
    checkOptions(options, ['flushIntervalMs', 'onRefused']);
    this.#host = host;
    this.#target = target;
    this.#flushIntervalMs = durationOf(
      'flushIntervalMs',
      options.flushIntervalMs ?? FLUSH_INTERVAL_MS,
    );
    this.#onRefused = options.onRefused;
  }

  // Not `async`, which would allocate a promise for each row.
  write(rows: object | readonly object[]): Promise<void> {
    try {
      this.#throwFailure();
      if (this.#isClosed) throw invalidCall('the writer is closed');
      if (this.#queued.size >= MAX_QUEUED_BATCHES)
        throw invalidCall(
          `${this.#queued.size} batches are waiting for the server: await each write`,
        );
      if (Array.isArray(rows)) this.#addAll(rows as Row[]);
      else this.#add(rows as Row);
      return this.#room;
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async flush(): Promise<void> {
    this.#enqueue();
    await this.#drained;
    this.#throwFailure();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.flush();
    this.#host.onEnd();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #addAll(rows: readonly Row[]): void {
    let index = 0;
    try {
      for (; index < rows.length; index++) this.#add(rows[index]!);
    } catch (error) {
      if (!(error instanceof TdnodeError)) throw error;
      throw invalidCall(`${error.detail} (at index ${index}; only the rows before it were taken)`);
    }
  }

  #add(row: Row): void {
    const batch = this.#open ?? new RowBatch(this.#target);
    batch.add(row);
    if (this.#open === undefined) {
      this.#open = batch;
      // It keeps the process alive until the rows are sent.
      this.#timer = setTimeout(() => this.#enqueue(), this.#flushIntervalMs);
    }
    if (batch.isFull) {
      this.#enqueue();
      this.#open = undefined;
      this.#room = this.#previous.then(() => nextIteration());
    } else if (batch.rows % ROWS_PER_ITERATION === 0)
      this.#room = this.#room.then(() => nextIteration());
  }

  #enqueue(): void {
    const batch = this.#open;
    if (batch === undefined || this.#queued.has(batch)) return;
    clearTimeout(this.#timer);
    this.#queued.add(batch);
    this.#previous = this.#drained;
    this.#drained = this.#previous.then(() => this.#send(batch));
  }

  async #send(batch: RowBatch): Promise<void> {
    if (this.#open === batch) this.#open = undefined;
    try {
      if (this.#failure !== undefined) return;
      const listsRefused = this.#onRefused !== undefined;
      const write = {
        sets: [batch.toRowSet()],
        isPartial: true,
        isChildrenOnly: true,
        refusesExpired: true,
        listsRefused,
      };
      this.#acknowledge(await this.#host.client.writeRows(write, { isRepeatable: true }), batch);
    } catch (error) {
      this.#fail(error);
    } finally {
      this.#queued.delete(batch);
    }
  }

  #acknowledge(written: RowsWritten, batch: RowBatch): void {
    this.writtenRows += written.rows;
    if (written.discarded !== undefined && !this.#hasWarnedOfDuplicates) {
      this.#hasWarnedOfDuplicates = true;
      const { db, name } = this.#target;
      this.#host.warn(
        `${written.discarded} rows for ${name} were discarded: their timestamps are stored already, and database ${db} has update 0`,
      );
    }
    if (written.warning !== undefined && !this.#hasWarnedOfOldRows) {
      this.#hasWarnedOfOldRows = true;
      this.#host.warn(written.warning);
    }
    if (written.refused + written.expired === 0) return;
    if (this.#onRefused === undefined) throw refusalOf(written);
    this.#onRefused(refusalOf(written), batch.rowsAt(written.refusedRows!));
  }

  #fail(error: unknown): void {
    this.#failure = { error };
    clearTimeout(this.#timer);
    // The program may make no further call that could reject.
    const warning = `the writer of ${this.#target.name} has failed: ${String(publicError(error))}`;
    this.#timer = setTimeout(() => this.#host.warn(warning), FLUSH_INTERVAL_MS);
  }

  #throwFailure(): void {
    if (this.#failure === undefined) return;
    clearTimeout(this.#timer);
    this.#host.onEnd();
    throw publicError(this.#failure.error);
  }
}

/** Uses the global timer, which the library's build protects from fakes. */
function nextIteration(): Promise<void> {
  return new Promise((resolve) => void setImmediate(resolve));
}

function refusalOf({ rows, expired, refused, refusals: [first] }: RowsWritten): TdnodeError {
  const reasons: string[] = [];
  if (expired > 0) reasons.push(`${expired} older than the database's keep`);
  if (first !== undefined)
    reasons.push(`${refused} invalid, as in table "${first.table}": ${first.reason}`);
  return new TdnodeError({
    code: refused > 0 ? ErrorCode.TSC_INVALID_OPERATION : ErrorCode.TDB_TIMESTAMP_OUT_OF_RANGE,
    message: `${expired + refused} of ${rows + expired + refused} rows were refused`,
    detail: reasons.join('; '),
  });
}
