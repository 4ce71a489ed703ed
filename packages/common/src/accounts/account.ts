import { performance } from 'node:perf_hooks';
import { ErrorCode } from '../errors/codes.ts';
import { TaosError } from '../errors/taos-error.ts';
import { threadWatch, type WorkName } from '../threads/thread-watch.ts';
import { isTimeSliceOver, yieldToEventLoop } from '../threads/time-slices.ts';
import { Claim } from './claim.ts';
import { MAX_ACCOUNTS, PAGE_BYTES, type Resource, type ResourcePool } from './resource-pool.ts';
import { StopController, type StopSignal } from './stop-signal.ts';

/** Whose work an account is for. The parts of a query on other threads and dnodes share it. */
export interface Owner {
  /** A hash of the user's name. */
  readonly user: number;
  /** Identifies the request, session or job. */
  readonly id: number;
}

/** An account that holds more than this leaves the end of a limit to smaller ones. */
const SMALL_BYTES = 4 * 1024 * 1024;
/** The shares of a limit that reading ahead, large accounts, and the accounts of one user may fill. */
const SPARE_SHARE = 1 / 2;
const LARGE_SHARE = 7 / 8;
const USER_SHARE = 15 / 16;

const MAX_ID = 2 ** 31 - 1;
/** Starts at random, so that the ids of different threads and dnodes rarely meet. */
let lastId = Math.floor(Math.random() * MAX_ID);

/** The owner of a new request, session or job of this user. */
export function newOwner(user: string): Owner {
  let hash = 0x811c9dc5;
  for (let i = 0; i < user.length; i++) hash = Math.imul(hash ^ user.charCodeAt(i), 0x01000193);
  lastId = (lastId % MAX_ID) + 1;
  return { user: hash >>> 1, id: lastId };
}

/**
 * What one request, session or background job uses on one thread: memory, spill space and CPU time.
 * It is also the signal that cancels the work. The creator must call `close`, which gives back
 * everything.
 *
 * Only whole pages count, so that a short statement is never refused and never touches the pool.
 */
export class Account extends StopController {
  /** The account whose CPU time is being measured, and since when. */
  static #running: Account | undefined;
  static #since = 0;

  readonly owner: Owner;
  /** Undefined if nothing limits the account, or once it is closed. */
  #pool: ResourcePool | undefined;
  #row = -1;
  readonly #bytes: Record<Resource, number> = { queries: 0, buffers: 0, disk: 0 };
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
    return new Claim({ add: (bytes) => this.add(resource, bytes) });
  }

  /**
   * Creates a claim that is never refused, for memory that is in use already or that the work cannot
   * do without. Other work is refused instead.
   */
  forcedClaim(): Claim {
    return new Claim({ add: (bytes) => this.add('buffers', bytes, true) });
  }

  /** Whether buffers are so plentiful that the work may read ahead. */
  get hasSpareMemory(): boolean {
    const pool = this.#pool;
    if (pool === undefined) return true;
    if (pool.takenBytes('buffers') >= pool.limitBytes('buffers') * SPARE_SHARE) return false;
    const cap = pool.userCapBytes;
    return cap === Infinity || pool.memoryOf(this.owner.user) < cap * SPARE_SHARE;
  }

  /** Changes what the account holds. If that exceeds a limit, changes nothing and returns the error. */
  add(resource: Resource, bytes: number, isForced = false): TaosError | undefined {
    const before = this.#bytes[resource];
    const pages = Math.floor((before + bytes) / PAGE_BYTES) - Math.floor(before / PAGE_BYTES);
    const pool = this.#pool;
    if (pages !== 0 && pool !== undefined) {
      if (!this.#hasRow(pool))
        return isForced || pages < 0
          ? undefined
          : refused(`${MAX_ACCOUNTS} requests and sessions hold memory: retry later`);
      if (isForced || pages < 0) pool.tryAdd(this.#row, resource, pages, Infinity);
      else {
        const refusal = this.#grow(pool, resource, pages);
        if (refusal !== undefined) return refusal;
      }
    }
    this.#bytes[resource] = before + bytes;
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

  /** Whether the thread's time slice is over, so that the work should `pause`. */
  readonly isDue = (): boolean => isTimeSliceOver(performance.now());

  /** Lets other work run; see `yieldToEventLoop`. Throws if the account is aborted by then. */
  readonly pause = async (iterationsAfter?: number): Promise<void> => {
    await yieldToEventLoop(iterationsAfter);
    this.throwIfAborted();
    this.resume();
  };

  /** Gives back everything. Later charges have no effect. */
  close(): void {
    this.#parent?.removeEventListener('abort', this.#onParentAbort);
    if (this.#row >= 0) this.#pool?.closeRow(this.#row);
    this.#pool = undefined;
  }

  /** A tick that a microtask queues runs once all microtasks have. */
  static #suspendSoon = (): void => process.nextTick(Account.#suspend);

  static #suspend = (): void => {
    Account.#running?.addCpu(performance.now() - Account.#since);
    Account.#running = undefined;
  };

  #hasRow(pool: ResourcePool): boolean {
    if (this.#row < 0) this.#row = pool.openRow(this.owner.user, this.owner.id);
    return this.#row >= 0;
  }

  #grow(pool: ResourcePool, resource: Resource, pages: number): TaosError | undefined {
    const more = pages * PAGE_BYTES;
    const held = this.#bytes[resource] + more;
    let share = 1;
    if (resource !== 'disk') {
      const cap = pool.userCapBytes;
      const limit = pool.limitBytes(resource);
      const isNearLimit = pool.takenBytes(resource) + more > limit * USER_SHARE;
      const ofUser = isNearLimit || cap < Infinity ? pool.memoryOf(this.owner.user) : 0;
      if (ofUser + more > cap)
        return refused(
          `this user holds ${ofUser} of ${cap} bytes on this dnode (userMemoryLimit), and needs ${more} more: close results, statements or consumers, or retry when other queries have finished`,
        );
      share = held > SMALL_BYTES ? LARGE_SHARE : ofUser > limit / 2 ? USER_SHARE : 1;
    }
    return pool.tryAdd(this.#row, resource, pages, share)
      ? undefined
      : exhausted(pool, resource, held);
  }
}

function exhausted(pool: ResourcePool, resource: Resource, held: number): TaosError {
  const limit = pool.limitBytes(resource);
  const use = `${pool.takenBytes(resource)} of ${limit} bytes`;
  switch (resource) {
    case 'queries': {
      const bound =
        limit < pool.capBytes(resource) ? 'what memoryLimit leaves them' : 'queryBufferSize';
      return refused(
        `the queries of this dnode hold ${use} (${bound}), and this one would hold ${held}: retry when others have finished, or use fewer groups`,
      );
    }
    case 'buffers':
      return refused(
        `the requests and sessions of this dnode hold ${use} (what memoryLimit leaves them), and this one would hold ${held}: close results, statements or consumers, or retry later`,
      );
    case 'disk':
      return new TaosError(ErrorCode.QRY_NO_DISKSPACE, undefined, {
        detail: `rows that do not fit in memory spill to disk, but the queries of this dnode use ${use} there (maxTmpDirGB); narrow the time range, or add a limit`,
      });
  }
}

function refused(detail: string): TaosError {
  return new TaosError(ErrorCode.QRY_NOT_ENOUGH_BUFFER, undefined, { detail });
}
