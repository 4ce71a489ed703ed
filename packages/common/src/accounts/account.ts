import { performance } from 'node:perf_hooks';
import { ErrorCode } from '../errors/codes.ts';
import { TaosError } from '../errors/taos-error.ts';
import { threadWatch, type WorkName } from '../threads/thread-watch.ts';
import { isTimeSliceOver, yieldToEventLoop } from '../threads/time-slices.ts';
import { AdmissionQueue, boundsOf } from './admission-queue.ts';
import { Claim } from './claim.ts';
import { newOwner, type Owner } from './owner.ts';
import {
  diskIsFull,
  neverFits,
  sessionsAreFull,
  tooManyAccounts,
  type Growth,
} from './refusals.ts';
import { PAGE_BYTES, type Resource, type ResourcePool } from './resource-pool.ts';
import { StopController, type StopSignal } from './stop-signal.ts';

/** The share of a limit that reading ahead may fill. */
const SPARE_SHARE = 1 / 2;
/** Work may take back this much of what it has freed without a new turn, as a stream does per batch. */
const SLACK_BYTES = 4 * 1024 * 1024;

const CLOSED = new TaosError(ErrorCode.TSC_QUERY_CANCELLED, undefined, {
  detail: 'the request ended while it waited for its turn',
});

/**
 * What one request, session or background job uses on one thread: memory, spill space and CPU time.
 * It is also the signal that cancels the work. The creator must call `close`, which gives back
 * everything.
 *
 * Only whole pages count, so that a short statement never waits and never touches the pool.
 */
export class Account extends StopController {
  /** The account whose CPU time is being measured, and since when. */
  static #running: Account | undefined;
  static #since = 0;

  readonly owner: Owner;
  /** Undefined if nothing limits the account, or once it is closed. */
  #pool: ResourcePool | undefined;
  #row = -1;
  readonly #bytes: Record<Resource, number> = {
    queries: 0,
    buffers: 0,
    disk: 0,
    input: 0,
    threads: 0,
  };
  /** The bytes that were taken without a turn. Negative for those that may be taken back. */
  #debts: Map<Resource, number> | undefined;
  #hasWaited = false;
  /** CPU time that the pool does not have yet. */
  #cpuMs = 0;
  /** A short query ends within these, and measuring them would slow it down. */
  #unmeasuredResumes = 4;
  /** The thread's current work when the account was created. */
  readonly #name: WorkName = threadWatch.current;
  readonly #parent: StopSignal | undefined;
  readonly #onParentAbort = (): void => this.abort(this.#parent?.reason as Error);

  /** The account is aborted when `parent` is. */
  constructor(pool?: ResourcePool, owner: Owner = newOwner(''), parent?: StopSignal) {
    super();
    this.#pool = pool;
    this.owner = owner;
    this.#parent = parent;
    if (parent?.aborted === true) this.#onParentAbort();
    else parent?.addEventListener('abort', this.#onParentAbort);
  }

  /** Creates an empty claim on a resource. */
  claim(resource: Resource = 'buffers'): Claim {
    return new Claim({
      add: (bytes) => this.add(resource, bytes),
      tryAdd: (bytes) => this.tryAdd(resource, bytes),
      waitFor: (bytes) => this.waitFor(resource, bytes),
    });
  }

  /**
   * Creates a claim that is never refused, for memory that is in use already or that the work cannot
   * do without. Other work waits instead.
   */
  forcedClaim(): Claim {
    const add = (bytes: number): undefined => {
      this.force('buffers', bytes);
    };
    return new Claim({ add, waitFor: add, tryAdd: (bytes) => this.tryAdd('buffers', bytes) });
  }

  /** Whether any work on this dnode waits for memory, so that idle work should give up its own. */
  get isMemoryWanted(): boolean {
    const pool = this.#pool;
    return pool !== undefined && pool.waiting('buffers') + pool.waiting('queries') > 0;
  }

  /** The size of a resource on this dnode. */
  capBytes(resource: Resource): number {
    return this.#pool?.capBytes(resource) ?? Infinity;
  }

  /** Whether buffers are so plentiful that the work may read ahead. */
  get hasSpareMemory(): boolean {
    const pool = this.#pool;
    if (pool === undefined) return true;
    if (pool.takenBytes('buffers') >= pool.limitBytes('buffers') * SPARE_SHARE) return false;
    const cap = pool.userCapBytes;
    return cap === Infinity || pool.memoryOf(this.owner.user) < cap * SPARE_SHARE;
  }

  /** Changes what the account holds, as `Claim.trySet` does. */
  tryAdd(resource: Resource, bytes: number): boolean {
    const pool = this.#pool;
    const pages = this.#pagesFor(resource, bytes);
    if (pages <= 0 || pool === undefined) {
      this.force(resource, bytes);
      return true;
    }
    if (pool.waiting(resource) > 0 || !this.#hasRow(pool)) return false;
    const { limit, userLimit } = boundsOf(pool, resource);
    if (userLimit < Infinity && pool.memoryOf(this.owner.user) + pages * PAGE_BYTES > userLimit)
      return false;
    if (!pool.tryAdd(this.#row, resource, pages, limit)) return false;
    this.#bytes[resource] += bytes;
    this.#debts?.delete(resource);
    return true;
  }

  /** Changes what the account holds, as `Claim.set` does, but returns the error. */
  add(resource: Resource, bytes: number): TaosError | undefined {
    if (this.tryAdd(resource, bytes)) return undefined;
    const pool = this.#pool!;
    if (!this.#hasRow(pool)) return tooManyAccounts();
    if (resource === 'disk') return diskIsFull(pool);
    const growth = this.#growth(pool, resource, bytes);
    const isQuery = (this.owner.since ?? 0) > 0;
    const refusal = neverFits(growth) ?? (isQuery ? undefined : sessionsAreFull(growth));
    if (refusal !== undefined) return refusal;
    this.force(resource, bytes);
    this.#debts ??= new Map();
    this.#debts.set(resource, (this.#debts.get(resource) ?? 0) + growth.bytes);
    return undefined;
  }

  /** Changes what the account holds, as `Claim.wait` does. */
  waitFor(resource: Resource, bytes: number): Promise<void> | undefined {
    if (this.tryAdd(resource, bytes)) return undefined;
    const pool = this.#pool!;
    const refusal = neverFits(this.#growth(pool, resource, bytes));
    return refusal === undefined ? this.#enqueue(pool, resource, bytes) : Promise.reject(refusal);
  }

  /** Changes what the account holds, whatever the limits are. */
  force(resource: Resource, bytes: number): void {
    const pool = this.#pool;
    const pages = this.#pagesFor(resource, bytes);
    if (pages !== 0 && pool !== undefined) {
      if (!this.#hasRow(pool)) return;
      pool.tryAdd(this.#row, resource, pages, Infinity);
      if (pages < 0) this.#onFreed(pool, resource, -pages * PAGE_BYTES);
    }
    this.#bytes[resource] += bytes;
  }

  /**
   * Waits until the account may keep what it has taken on debt. Returns undefined if the work may go
   * on at once. Rejects as `Claim.wait` does.
   */
  turn(): Promise<void> | undefined {
    if (this.#debts === undefined || this.#pool === undefined) return undefined;
    for (const [resource, debt] of this.#debts) {
      const turn = debt > 0 ? this.#enqueue(this.#pool, resource, 0) : undefined;
      if (turn !== undefined) return turn.then(() => this.turn());
    }
    return undefined;
  }

  addCpu(ms: number): void {
    this.#cpuMs += ms;
    const pool = this.#pool;
    if (this.#cpuMs < 1 || pool === undefined || !this.#hasRow(pool)) return;
    pool.addCpu(this.#row, Math.floor(this.#cpuMs));
    this.#cpuMs %= 1;
  }

  /**
   * Marks that the work continues after a wait. The thread's time until it next waits, or until
   * another account resumes, is then this account's, also in the reports of stalls.
   */
  resume(): void {
    const now = performance.now();
    threadWatch.begin(this.#name, now);
    if (this.#unmeasuredResumes-- > 0) return;
    if (Account.#running === undefined) queueMicrotask(Account.#suspendSoon);
    else Account.#running.addCpu(now - Account.#since);
    Account.#running = this;
    Account.#since = now;
  }

  /** Whether the thread's time slice is over or the account is in debt, so that the work should `pause`. */
  readonly isDue = (): boolean => isTimeSliceOver(performance.now()) || this.#isInDebt();

  /** Lets other work run; see `yieldToEventLoop` and `turn`. Throws if the account is aborted by then. */
  readonly pause = async (iterationsAfter?: number): Promise<void> => {
    await yieldToEventLoop(iterationsAfter);
    if (this.#debts !== undefined) await this.turn();
    this.throwIfAborted();
    this.resume();
  };

  /** Gives back everything. Later charges have no effect. */
  close(): void {
    this.#parent?.removeEventListener('abort', this.#onParentAbort);
    const pool = this.#pool;
    if (pool === undefined) return;
    this.#pool = undefined;
    if (this.#hasWaited) AdmissionQueue.of(pool).cancel(this, (this.reason ?? CLOSED) as Error);
    if (this.#row < 0) return;
    pool.closeRow(this.#row);
    AdmissionQueue.of(pool).wake();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** A tick that a microtask queues runs once all microtasks have. */
  static #suspendSoon = (): void => process.nextTick(Account.#suspend);

  static #suspend = (): void => {
    Account.#running?.addCpu(performance.now() - Account.#since);
    Account.#running = undefined;
  };

  #hasRow(pool: ResourcePool): boolean {
    if (this.#row < 0) this.#row = pool.openRow(this.owner);
    return this.#row >= 0;
  }

  #isInDebt(): boolean {
    const debts = this.#debts;
    if (debts === undefined || this.#pool === undefined) return false;
    return (debts.get('queries') ?? 0) > 0 || (debts.get('buffers') ?? 0) > 0;
  }

  #pagesFor(resource: Resource, bytes: number): number {
    const before = this.#bytes[resource];
    return Math.floor((before + bytes) / PAGE_BYTES) - Math.floor(before / PAGE_BYTES);
  }

  #growth(pool: ResourcePool, resource: Resource, more: number): Growth {
    const bytes = this.#pagesFor(resource, more) * PAGE_BYTES;
    return { pool, resource, census: pool.census(resource), owner: this.owner, bytes };
  }

  #enqueue(pool: ResourcePool, resource: Resource, bytes: number): Promise<void> | undefined {
    this.#hasWaited = true;
    const pages = this.#pagesFor(resource, bytes);
    const take = (): void => {
      this.force(resource, bytes);
      this.#debts?.set(resource, 0);
    };
    return AdmissionQueue.of(pool).enter({ account: this, resource, pages, take });
  }

  #onFreed(pool: ResourcePool, resource: Resource, bytes: number): void {
    const debts = this.#debts;
    debts?.set(resource, Math.max(-SLACK_BYTES, (debts.get(resource) ?? 0) - bytes));
    if (pool.waiting(resource) > 0) AdmissionQueue.of(pool).wake();
  }
}
