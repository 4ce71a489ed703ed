/**
 * What the accounts of a dnode hold, in a buffer that all its threads share. The buffer has a
 * header with the totals and limits of each resource, the parent of each thread, and a row for each
 * open account. Since a row names its thread, nothing is lost when a thread is terminated.
 */

/**
 * `queries` is the state of operators (groups, sorted rows), `buffers` is all other memory of
 * requests and sessions, and `disk` is what sorts have spilled.
 */
export type Resource = 'queries' | 'buffers' | 'disk';

/** The sizes of a pool, in bytes. */
export interface PoolCaps extends Readonly<Record<Resource, number>> {
  /** The memory of all accounts of one user. Default: unlimited. */
  readonly user?: number;
}

/** One thread's handle on the pool. It can be sent to that thread. */
export interface PoolHandle {
  readonly cells: SharedArrayBuffer;
  readonly thread: number;
}

/** What the accounts with one id hold now, and the CPU time that they have used. */
export interface AccountUsage {
  readonly id: number;
  readonly memoryBytes: number;
  readonly cpuMs: number;
}

/** The unit in which the pool counts. */
export const PAGE_BYTES = 64 * 1024;
/** The number of rows. */
export const MAX_ACCOUNTS = 65_536;

const MAX_THREADS = 1024;
const MAX_PAGES = 2 ** 31 - 1;
const INDEXES: Readonly<Record<Resource, number>> = { queries: 0, buffers: 1, disk: 2 };

/** Positions of cells. `taken`, `cap`, `limit` and `pages` have one cell per resource. */
const Header = { taken: 0, cap: 3, limit: 6, userCap: 9, rowsUsed: 10, parents: 11 } as const;
const Row = { thread: 0, user: 1, id: 2, cpuMs: 3, pages: 4, length: 7 } as const;
const FIRST_ROW = Header.parents + MAX_THREADS;
/** Threads count from 1, so that 0 marks a free row or an unused thread. */
const FIRST_THREAD = 1;

/** One thread's view of the shared buffer. Only `Account` changes rows. */
export class ResourcePool {
  readonly #cells: Int32Array;
  readonly #thread: number;
  /** Where the search for a free row begins. */
  #freeRow = 0;

  /** Creates a pool for the calling thread and its descendants. */
  static of({ queries, buffers, disk, user = Infinity }: PoolCaps): ResourcePool {
    const cells = new SharedArrayBuffer(4 * rowAt(MAX_ACCOUNTS));
    const view = new Int32Array(cells);
    const caps = [queries, buffers, disk].map(pagesOf);
    view.set(caps, Header.cap);
    view.set(caps, Header.limit);
    view[Header.userCap] = pagesOf(user);
    view[Header.parents + FIRST_THREAD] = -1;
    return new ResourcePool({ cells, thread: FIRST_THREAD });
  }

  constructor({ cells, thread }: PoolHandle) {
    this.#cells = new Int32Array(cells);
    this.#thread = thread;
  }

  /** The bytes that all accounts hold. */
  takenBytes(resource: Resource): number {
    return Atomics.load(this.#cells, Header.taken + INDEXES[resource]) * PAGE_BYTES;
  }

  capBytes(resource: Resource): number {
    return this.#cells[Header.cap + INDEXES[resource]]! * PAGE_BYTES;
  }

  /** Whether the process has too little memory left for accounts to fill their cap of buffers. */
  get isTight(): boolean {
    return this.limitBytes('buffers') < this.capBytes('buffers');
  }

  /** The current limit, at most `capBytes`. */
  limitBytes(resource: Resource): number {
    return Atomics.load(this.#cells, Header.limit + INDEXES[resource]) * PAGE_BYTES;
  }

  /** Sets the current limit. Accounts keep what they hold. */
  setLimit(resource: Resource, bytes: number): void {
    const pages = pagesOf(Math.min(bytes, this.capBytes(resource)));
    Atomics.store(this.#cells, Header.limit + INDEXES[resource], pages);
  }

  get userCapBytes(): number {
    const pages = this.#cells[Header.userCap]!;
    return pages === MAX_PAGES ? Infinity : pages * PAGE_BYTES;
  }

  /** The memory that the accounts of one user hold. It reads all rows. */
  memoryOf(user: number): number {
    const cells = this.#cells;
    let bytes = 0;
    for (let at = FIRST_ROW, end = this.#end(); at < end; at += Row.length)
      if (cells[at + Row.user] === user) bytes += this.#memoryAt(at);
    return bytes;
  }

  /** The usage of the open accounts, summed by id. */
  usage(): AccountUsage[] {
    const cells = this.#cells;
    const byId = new Map<number, AccountUsage>();
    for (let at = FIRST_ROW, end = this.#end(); at < end; at += Row.length) {
      if (cells[at + Row.thread] === 0) continue;
      const id = cells[at + Row.id]!;
      const { memoryBytes = 0, cpuMs = 0 } = byId.get(id) ?? {};
      byId.set(id, {
        id,
        memoryBytes: memoryBytes + this.#memoryAt(at),
        cpuMs: cpuMs + cells[at + Row.cpuMs]!,
      });
    }
    return [...byId.values()];
  }

  /** Takes a row for an account of this thread. Returns -1 if all rows are in use. */
  openRow(user: number, id: number): number {
    const cells = this.#cells;
    for (let tried = 0; tried < MAX_ACCOUNTS; tried++) {
      const row = (this.#freeRow + tried) % MAX_ACCOUNTS;
      const at = rowAt(row);
      if (cells[at] !== 0 || Atomics.compareExchange(cells, at, 0, this.#thread) !== 0) continue;
      cells[at + Row.user] = user;
      cells[at + Row.id] = id;
      for (let used = cells[Header.rowsUsed]!; used <= row;)
        used = Atomics.compareExchange(cells, Header.rowsUsed, used, row + 1);
      this.#freeRow = row;
      return row;
    }
    return -1;
  }

  /**
   * Changes a row by `pages`. Returns false and changes nothing if growth would take the total
   * above `share` × the limit.
   */
  tryAdd(row: number, resource: Resource, pages: number, share: number): boolean {
    const cells = this.#cells;
    const index = INDEXES[resource];
    const taken = Atomics.add(cells, Header.taken + index, pages) + pages;
    if (pages > 0 && taken > Atomics.load(cells, Header.limit + index) * share) {
      Atomics.sub(cells, Header.taken + index, pages);
      return false;
    }
    Atomics.add(cells, rowAt(row) + Row.pages + index, pages);
    return true;
  }

  addCpu(row: number, ms: number): void {
    Atomics.add(this.#cells, rowAt(row) + Row.cpuMs, ms);
  }

  /** Frees a row and all that it holds. Its CPU time passes to another row with its id, if any. */
  closeRow(row: number): void {
    const cells = this.#cells;
    const at = rowAt(row);
    for (let index = 0; index < 3; index++)
      Atomics.sub(cells, Header.taken + index, Atomics.exchange(cells, at + Row.pages + index, 0));
    const id = Atomics.exchange(cells, at + Row.id, 0);
    const cpuMs = Atomics.exchange(cells, at + Row.cpuMs, 0);
    Atomics.store(cells, at + Row.thread, 0);
    this.#freeRow = Math.min(this.#freeRow, row);
    if (cpuMs === 0) return;
    for (let other = FIRST_ROW, end = this.#end(); other < end; other += Row.length)
      if (cells[other + Row.id] === id) return void Atomics.add(cells, other + Row.cpuMs, cpuMs);
  }

  /** Creates the handle for a child thread. */
  newThread(): PoolHandle {
    for (let thread = FIRST_THREAD; thread < MAX_THREADS; thread++)
      if (Atomics.compareExchange(this.#cells, Header.parents + thread, 0, this.#thread) === 0)
        return { cells: this.#cells.buffer as SharedArrayBuffer, thread };
    throw new RangeError(`${MAX_THREADS} threads cannot share one pool`);
  }

  /** Frees the rows of a thread that has exited, and those of its descendants. */
  releaseThread({ thread }: Pick<PoolHandle, 'thread'>): void {
    const cells = this.#cells;
    for (let row = 0; row < cells[Header.rowsUsed]!; row++)
      if (cells[rowAt(row) + Row.thread] === thread) this.closeRow(row);
    for (let child = FIRST_THREAD; child < MAX_THREADS; child++)
      if (cells[Header.parents + child] === thread) this.releaseThread({ thread: child });
    Atomics.store(cells, Header.parents + thread, 0);
  }

  #end(): number {
    return rowAt(Atomics.load(this.#cells, Header.rowsUsed));
  }

  #memoryAt(at: number): number {
    const pages = at + Row.pages;
    const cells = this.#cells;
    return (cells[pages + INDEXES.queries]! + cells[pages + INDEXES.buffers]!) * PAGE_BYTES;
  }
}

function rowAt(row: number): number {
  return FIRST_ROW + row * Row.length;
}

function pagesOf(bytes: number): number {
  return Math.min(MAX_PAGES, Math.ceil(bytes / PAGE_BYTES));
}
