import {
  ErrorCode,
  TaosError,
  batchBytes,
  reportIfBug,
  type Account,
  type Batch,
} from '@tdnode/common';
import type { ResultReader, RightsCheck } from '../sql-service.ts';
import type { Spool } from './spool.ts';
import { UnreadRows } from './unread-rows.ts';

/** The interval at which the pace of clients is looked at. */
export const TICK_MS = 100;
/** The ticks over which it is measured, unless other work waits for memory. */
const PERIOD_TICKS = 10;
/** A client that takes less in a tick is slow. A faster one soon frees its query by itself. */
const SLOW_BYTES = 200 * 1024;
/**
 * Rows for which the spool has no room may take this share of the query's memory, up to a limit. If
 * they are its last, that frees the rest.
 */
const IN_MEMORY_SHARE = 1 / 4;
const MAX_IN_MEMORY_BYTES = 4 * 1024 * 1024;

const REFUSALS: ReadonlySet<number> = new Set([
  ErrorCode.MND_NO_RIGHTS,
  ErrorCode.MND_INVALID_USER,
  ErrorCode.MND_INVALID_DB,
]);

const END = { done: true, value: undefined } as const;

/** A running query. */
export interface ResultSource {
  /** A batch must stay valid after the next is read. */
  readonly batches: AsyncIterator<Batch>;
  readonly account: Account;
  readonly checkRights: RightsCheck | undefined;
}

/**
 * A query's result between the query and its client. While the client keeps up, batches pass
 * straight through. Once it is slow, the query runs ahead into the spool, and so reaches its end,
 * where it gives up its thread, sockets and memory. If the spool has no room, the query waits for the
 * client. An error reaches the client after the rows that precede it.
 */
export class OpenResult implements ResultReader {
  readonly account: Account;
  readonly #checkRights: RightsCheck | undefined;
  readonly #unread: UnreadRows;
  readonly #onClose: () => void;
  /** Undefined once the query has ended. */
  #source: AsyncIterator<Batch> | undefined;
  #failure: unknown;
  /** The pending read from the source. It never rejects. */
  #pulling: Promise<void> | undefined;
  #isClientWaiting = false;
  #isClientSlow = false;
  #isRunningAhead = false;
  #idleTicks = 0;
  /** The length of the current period, and what the client has taken in it. */
  #periodTicks = 0;
  #periodBytes = 0;

  constructor(source: ResultSource, spool: Spool | undefined, onClose: () => void) {
    this.account = source.account;
    this.#checkRights = source.checkRights;
    this.#source = source.batches;
    this.#unread = new UnreadRows(spool, source.account.forcedClaim());
    this.#onClose = onClose;
  }

  /** If the query cannot run ahead: the ticks since its client last read. Otherwise 0. */
  get blockedTicks(): number {
    return this.#source === undefined || this.#isRunningAhead ? 0 : this.#idleTicks;
  }

  async next(maxRows = Infinity): Promise<IteratorResult<Batch>> {
    const hasPaused = this.#idleTicks >= PERIOD_TICKS;
    this.#idleTicks = 0;
    this.#isClientWaiting = true;
    if (hasPaused) await this.#checkRights?.().catch(throwIfRefused);
    while (this.#unread.isEmpty && this.#source !== undefined) await this.#pull();
    this.#isClientWaiting = false;
    if (this.#unread.isEmpty) {
      if (this.#failure !== undefined) throw this.#failure;
      return END;
    }
    const batch = this.#unread.take(maxRows);
    this.#periodBytes += batchBytes(batch);
    return { done: false, value: batch };
  }

  /** Gives back everything. The owner must call it, also after the last batch or an error. */
  async return(): Promise<IteratorResult<Batch>> {
    this.endQuery(undefined);
    this.#onClose();
    this.#unread.clear();
    return END;
  }

  /** Ends the query. The client gets the rows that it has produced, and then `failure`. */
  endQuery(failure: unknown): void {
    const source = this.#source;
    if (source === undefined) return;
    this.#source = undefined;
    this.#failure = failure;
    // Not awaited, because the source may still be waiting for a vnode. It has no reader left.
    source.return?.().catch(reportIfBug);
  }

  /** Called every `TICK_MS`. `memoryOf` tells what a query holds on this dnode. */
  tick(isMemoryWanted: boolean, memoryOf: (result: OpenResult) => number): void {
    if (this.#isClientWaiting) return this.#startPeriod(false);
    this.#idleTicks++;
    this.#periodTicks++;
    if (this.#periodTicks < PERIOD_TICKS && !isMemoryWanted) return;
    this.#startPeriod(this.#periodBytes < this.#periodTicks * SLOW_BYTES);
    if (!this.#isClientSlow || this.#isRunningAhead) return;
    void this.#runAhead(Math.min(MAX_IN_MEMORY_BYTES, memoryOf(this) * IN_MEMORY_SHARE));
  }

  #startPeriod(isClientSlow: boolean): void {
    this.#isClientSlow = isClientSlow;
    this.#periodTicks = 0;
    this.#periodBytes = 0;
  }

  async #runAhead(memoryBytes: number): Promise<void> {
    this.#isRunningAhead = true;
    try {
      while (this.#isClientSlow && !this.#isClientWaiting) {
        this.#unread.spill();
        if (this.#source === undefined || !this.#unread.hasRoom(memoryBytes)) return;
        await this.#pull();
      }
    } catch (error) {
      this.endQuery(error);
    } finally {
      this.#isRunningAhead = false;
    }
  }

  /** Moves the source's next batch to the unread rows, or notes its end. */
  #pull(): Promise<void> {
    return (this.#pulling ??= this.#source!.next().then(
      (step) => this.#receive(step),
      (error: unknown) => this.endQuery(error),
    ));
  }

  #receive(step: IteratorResult<Batch>): void {
    this.#pulling = undefined;
    if (step.done === true) this.#source = undefined;
    else if (this.#source !== undefined) this.#unread.add(step.value);
  }
}

/** Other failures, such as an mnode without a leader, must not break a response that has begun. */
function throwIfRefused(error: unknown): void {
  if (!(error instanceof TaosError) || REFUSALS.has(error.code)) throw error;
}
