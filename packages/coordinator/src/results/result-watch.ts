import { ErrorCode, TaosError, type ResourcePool, type ScratchDisk } from '@tdnode/common';
import { OpenResult, TICK_MS, type ResultSource } from './open-result.ts';
import { Spool } from './spool.ts';

/** The ticks for which memory must be wanted, and a client idle, before a blocked query is ended. */
const PATIENCE_TICKS = 50;
/** The share of the buffers that blocked queries may keep even then. With more, their user's next query would wait. */
const BLOCKED_SHARE = 1 / 3;

/**
 * Watches the streamed results of one thread, whatever their protocol, for clients that pause or
 * read slowly. Its timer runs only while there are results.
 */
export class ResultWatch {
  readonly #pool: ResourcePool | undefined;
  readonly #spool: Spool | undefined;
  readonly #results = new Set<OpenResult>();
  #timer: NodeJS.Timeout | undefined;
  /** For how many ticks in a row other work has waited for memory. */
  #wantedTicks = 0;
  /** The memory of accounts by id, read at most once in a tick. */
  #usage: ReadonlyMap<number, number> | undefined;

  constructor(pool: ResourcePool | undefined, disk: ScratchDisk | undefined) {
    this.#pool = pool;
    this.#spool = pool && disk && new Spool(disk, pool);
  }

  /** The caller must call the result's `return`. */
  open(source: ResultSource): OpenResult {
    const result = new OpenResult(source, this.#spool, () => void this.#results.delete(result));
    this.#results.add(result);
    this.#timer ??= setInterval(() => this.#tick(), TICK_MS).unref();
    return result;
  }

  #tick(): void {
    const [first] = this.#results;
    const isMemoryWanted = first?.account.isMemoryWanted ?? false;
    this.#wantedTicks = isMemoryWanted ? this.#wantedTicks + 1 : 0;
    this.#usage = undefined;
    for (const result of this.#results) result.tick(isMemoryWanted, this.#memoryOf);
    if (this.#wantedTicks >= PATIENCE_TICKS) this.#endLargestBlocked();
    if (first !== undefined) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  /** The last resort, for results that the spool cannot take. One alone is never ended. */
  #endLargestBlocked(): void {
    const blocked = [...this.#results].filter(({ blockedTicks }) => blockedTicks >= PATIENCE_TICKS);
    const total = blocked.reduce((sum, result) => sum + this.#memoryOf(result), 0);
    if (blocked.length < 2 || total <= this.#pool!.limitBytes('buffers') * BLOCKED_SHARE) return;
    const largest = blocked.reduce((a, b) => (this.#memoryOf(a) > this.#memoryOf(b) ? a : b));
    const detail = `this result was ended while its client paused: tempDir had no room for its rows (maxTmpDirGB), and ${blocked.length} such results held ${total} bytes of memory that other work waited for`;
    largest.endQuery(new TaosError(ErrorCode.QRY_NOT_ENOUGH_BUFFER, undefined, { detail }));
  }

  readonly #memoryOf = ({ account }: OpenResult): number => {
    this.#usage ??= new Map(this.#pool?.usage().map(({ id, memoryBytes }) => [id, memoryBytes]));
    return this.#usage.get(account.owner.id) ?? 0;
  };
}
