/**
 * What the accounts of a dnode hold, in a buffer that all its threads share. The buffer has a
 * header with the totals and limits of each resource, the parent of each thread, and a row for each
 * open account and each wait. Since a row names its thread, nothing is lost when a thread is
 * terminated.
 */
import { queueTime, type Owner } from './owner.ts';

/**
 * `queries` is the state of operators (groups, sorted rows), `input` is received messages, and
 * `buffers` is all other memory of requests and sessions. `disk` is what has been spilled. `threads`
 * counts one page for each merge thread that computes.
 */
export type Resource = (typeof RESOURCES)[number];
const RESOURCES = ['queries', 'buffers', 'disk', 'input', 'threads'] as const;

/** Whether a resource counts as the memory of its user. */
export function isMemory(resource: Resource): boolean {
  return resource === 'queries' || resource === 'buffers';
}

/** The sizes of a pool, in bytes. Default: unlimited. */
export interface PoolCaps extends Readonly<Partial<Record<Resource, number>>> {
  /** The memory of all accounts of one user. */
  readonly user?: number;
  /** How long work waits for its turn. */
  readonly maxWaitMs?: number;
}

/** Who holds one resource, by id, and who waits for it. */
export interface Census {
  readonly holders: ReadonlyMap<number, Holder>;
  readonly tickets: readonly Ticket[];
}

/** The sum of one owner's accounts. */
export interface Holder extends Owner {
  readonly since: number;
  bytes: number;
  memoryBytes: number;
  /** Whether it waits for any resource. */
  isWaiting: boolean;
}

/** A wait for `bytes` more, which are 0 for an account in debt. */
export interface Ticket {
  readonly row: number;
  readonly holder: Holder;
  readonly bytes: number;
  /** When its query began, or else the wait. */
  readonly since: number;
}

/** The last owner that was allowed to exceed a limit, and whether that was within `LEASE_MS`. */
export interface Lease extends Owner {
  readonly isCurrent: boolean;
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
  /** The `Resource` for which one of them waits. */
  readonly waitsFor?: string;
}

/** The unit in which the pool counts. */
export const PAGE_BYTES = 64 * 1024;
/** The number of rows. */
export const MAX_ACCOUNTS = 65_536;

const MAX_THREADS = 1024;
const MAX_CELL = 2 ** 31 - 1;
const INDEXES: Readonly<Record<Resource, number>> = {
  queries: 0,
  buffers: 1,
  disk: 2,
  input: 3,
  threads: 4,
};
/** A lease ends when its owner has not grown for this long: it may be idle, or wait on another dnode. */
const LEASE_MS = 250;

/** Positions of cells. Those before `userCap`, and `pages`, have one cell per resource. */
const Header = {
  taken: 0,
  cap: 5,
  limit: 10,
  waiting: 15,
  leaseId: 20,
  leaseUser: 25,
  leasedAt: 30,
  userCap: 35,
  maxWaitMs: 36,
  waits: 37,
  timeouts: 38,
  rowsUsed: 39,
  pressurePercent: 40,
  /** Even, so that the times in the rows after it are aligned. */
  parents: 42,
} as const;
/** A time takes two cells, at an even position. `awaited` is a ticket's resource, counted from 1. */
const Row = {
  thread: 0,
  user: 1,
  id: 2,
  cpuMs: 3,
  since: 4,
  queuedAt: 6,
  awaited: 8,
  wantedPages: 9,
  pages: 10,
  length: 16,
} as const;
const FIRST_ROW = Header.parents + MAX_THREADS;
/** Threads count from 1, so that 0 marks a free row or an unused thread. */
const FIRST_THREAD = 1;

/** One thread's view of the shared buffer. Only `Account` and `AdmissionQueue` change rows. */
export class ResourcePool {
  readonly #cells: Int32Array;
  readonly #times: Float64Array;
  readonly #thread: number;
  /** Where the search for a free row begins. */
  #freeRow = 0;

  /** Creates a pool for the calling thread and its descendants. */
  static of({ user = Infinity, maxWaitMs = Infinity, ...sizes }: PoolCaps): ResourcePool {
    const cells = new SharedArrayBuffer(4 * rowAt(MAX_ACCOUNTS));
    const view = new Int32Array(cells);
    const caps = RESOURCES.map((resource) => pagesOf(sizes[resource] ?? Infinity));
    view.set(caps, Header.cap);
    view.set(caps, Header.limit);
    view[Header.userCap] = pagesOf(user);
    view[Header.maxWaitMs] = Math.min(maxWaitMs, MAX_CELL);
    view[Header.parents + FIRST_THREAD] = -1;
    return new ResourcePool({ cells, thread: FIRST_THREAD });
  }

  constructor({ cells, thread }: PoolHandle) {
    this.#cells = new Int32Array(cells);
    this.#times = new Float64Array(cells);
    this.#thread = thread;
  }

  /** The bytes that all accounts hold. */
  takenBytes(resource: Resource): number {
    return Atomics.load(this.#cells, Header.taken + INDEXES[resource]) * PAGE_BYTES;
  }

  capBytes(resource: Resource): number {
    return this.#cells[Header.cap + INDEXES[resource]]! * PAGE_BYTES;
  }

  /** The process's `memoryPressure`. */
  get pressure(): number {
    return Atomics.load(this.#cells, Header.pressurePercent) / 100;
  }

  set pressure(pressure: number) {
    Atomics.store(this.#cells, Header.pressurePercent, Math.ceil(pressure * 100));
  }

  /** Whether the process has too little memory left for accounts to fill their cap of buffers. */
  get isNearlyFull(): boolean {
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
    return pages === MAX_CELL ? Infinity : pages * PAGE_BYTES;
  }

  get maxWaitMs(): number {
    return this.#cells[Header.maxWaitMs]!;
  }

  /** The number of tickets for a resource. */
  waiting(resource: Resource): number {
    return Atomics.load(this.#cells, Header.waiting + INDEXES[resource]);
  }

  /** The waits that have begun, or that have lasted too long. */
  count(counter: 'waits' | 'timeouts'): number {
    return Atomics.load(this.#cells, Header[counter]) >>> 0;
  }

  increment(counter: 'waits' | 'timeouts'): void {
    Atomics.add(this.#cells, Header[counter], 1);
  }

  leaseOf(resource: Resource): Lease {
    const read = (field: number): number => Atomics.load(this.#cells, field + INDEXES[resource]);
    const leasedAt = read(Header.leasedAt);
    // The cell has the low 32 bits of the time.
    const age = (queueTime() - leasedAt) >>> 0;
    return { id: read(Header.leaseId), user: read(Header.leaseUser), isCurrent: age < LEASE_MS };
  }

  lease(resource: Resource, { id, user }: Owner): void {
    const index = INDEXES[resource];
    Atomics.store(this.#cells, Header.leaseId + index, id);
    Atomics.store(this.#cells, Header.leaseUser + index, user);
    Atomics.store(this.#cells, Header.leasedAt + index, queueTime());
  }

  /** Reads all rows. Other threads may change them meanwhile, which the next census corrects. */
  census(resource: Resource): Census {
    const cells = this.#cells;
    const index = INDEXES[resource];
    const holders = new Map<number, Holder>();
    const tickets: Ticket[] = [];
    for (let row = 0, rows = cells[Header.rowsUsed]!; row < rows; row++) {
      const at = rowAt(row);
      const id = Atomics.load(cells, at + Row.id);
      if (id === 0) continue;
      let holder = holders.get(id);
      if (holder === undefined) {
        const since = this.#times[(at + Row.since) / 2]!;
        holder = {
          id,
          user: cells[at + Row.user]!,
          since,
          bytes: 0,
          memoryBytes: 0,
          isWaiting: false,
        };
        holders.set(id, holder);
      }
      holder.bytes += cells[at + Row.pages + index]! * PAGE_BYTES;
      holder.memoryBytes += this.#memoryAt(at);
      const awaited = Atomics.load(cells, at + Row.awaited);
      holder.isWaiting ||= awaited > 0;
      if (awaited !== index + 1) continue;
      const since = holder.since || this.#times[(at + Row.queuedAt) / 2]!;
      tickets.push({ row, holder, since, bytes: cells[at + Row.wantedPages]! * PAGE_BYTES });
    }
    return { holders, tickets };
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
      const awaited = RESOURCES[cells[at + Row.awaited]! - 1];
      const { memoryBytes = 0, cpuMs = 0, waitsFor = awaited } = byId.get(id) ?? {};
      byId.set(id, {
        id,
        memoryBytes: memoryBytes + this.#memoryAt(at),
        cpuMs: cpuMs + cells[at + Row.cpuMs]!,
        ...(waitsFor !== undefined && { waitsFor }),
      });
    }
    return [...byId.values()];
  }

  /** Takes a row for an account of this thread. Returns -1 if all rows are in use. */
  openRow({ user, id, since = 0 }: Owner): number {
    const cells = this.#cells;
    for (let tried = 0; tried < MAX_ACCOUNTS; tried++) {
      const row = (this.#freeRow + tried) % MAX_ACCOUNTS;
      const at = rowAt(row);
      if (cells[at] !== 0 || Atomics.compareExchange(cells, at, 0, this.#thread) !== 0) continue;
      cells[at + Row.user] = user;
      this.#times[(at + Row.since) / 2] = since;
      Atomics.store(cells, at + Row.id, id);
      for (let used = cells[Header.rowsUsed]!; used <= row;)
        used = Atomics.compareExchange(cells, Header.rowsUsed, used, row + 1);
      this.#freeRow = row;
      return row;
    }
    return -1;
  }

  /** Takes a row for a wait, as `openRow` does. */
  openTicket(owner: Owner, resource: Resource, pages: number): number {
    const row = this.openRow(owner);
    if (row < 0) return row;
    const at = rowAt(row);
    this.#times[(at + Row.queuedAt) / 2] = queueTime();
    this.#cells[at + Row.wantedPages] = pages;
    Atomics.store(this.#cells, at + Row.awaited, INDEXES[resource] + 1);
    Atomics.add(this.#cells, Header.waiting + INDEXES[resource], 1);
    return row;
  }

  /**
   * Changes a row by `pages`. Returns false and changes nothing if growth would take the total
   * above `maxBytes`.
   */
  tryAdd(row: number, resource: Resource, pages: number, maxBytes: number): boolean {
    const cells = this.#cells;
    const index = INDEXES[resource];
    const taken = Atomics.add(cells, Header.taken + index, pages) + pages;
    if (pages > 0 && taken * PAGE_BYTES > maxBytes) {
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
    for (let index = 0; index < RESOURCES.length; index++)
      Atomics.sub(cells, Header.taken + index, Atomics.exchange(cells, at + Row.pages + index, 0));
    const awaited = Atomics.exchange(cells, at + Row.awaited, 0);
    if (awaited > 0) Atomics.sub(cells, Header.waiting + awaited - 1, 1);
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
  return Math.min(MAX_CELL, Math.ceil(bytes / PAGE_BYTES));
}
