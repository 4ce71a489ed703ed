import { performance } from 'node:perf_hooks';
import { admit, type Bounds } from './admission.ts';
import type { Owner } from './owner.ts';
import { tooManyAccounts, waitedTooLong } from './refusals.ts';
import { isMemory, type Resource, type ResourcePool } from './resource-pool.ts';
import type { StopSignal } from './stop-signal.ts';

/** How soon waiters notice what other threads have freed. */
const POLL_MS = 10;
/** The share of a memory limit that is handed out freely. The rest is for growth and small work. */
const FREE_SHARE = 3 / 4;

/** What an account waits for. */
export interface Demand {
  readonly account: StopSignal & { readonly owner: Owner };
  readonly resource: Resource;
  readonly pages: number;
  /** Charges the account, at the moment at which it is admitted. */
  readonly take: () => void;
}

interface Waiter extends Demand {
  readonly deadline: number;
  settle?: (error?: unknown) => void;
}

/** One thread's part of the dnode's queue. Each waiter has a ticket in the pool, which all threads see. */
export class AdmissionQueue {
  static readonly #queues = new WeakMap<ResourcePool, AdmissionQueue>();

  readonly #pool: ResourcePool;
  /** By the row of the ticket. */
  readonly #waiters = new Map<number, Waiter>();
  #timer: NodeJS.Timeout | undefined;
  #isPollDue = false;

  static of(pool: ResourcePool): AdmissionQueue {
    return this.#queues.getOrInsertComputed(pool, () => new AdmissionQueue(pool));
  }

  private constructor(pool: ResourcePool) {
    this.#pool = pool;
  }

  /** Returns undefined if the demand is admitted at once. */
  enter(demand: Demand): Promise<void> | undefined {
    const pool = this.#pool;
    const { account, resource, pages } = demand;
    const row = pool.openTicket(account.owner, resource, pages);
    if (row < 0) return Promise.reject(tooManyAccounts());
    const waiter: Waiter = { ...demand, deadline: performance.now() + pool.maxWaitMs };
    this.#waiters.set(row, waiter);
    this.#admit(resource);
    if (!this.#waiters.has(row)) return undefined;
    pool.increment('waits');
    this.#timer ??= setInterval(this.#poll, POLL_MS);
    return new Promise((resolve, reject) => {
      const onAbort = (): void => this.#leave(row, account.reason);
      waiter.settle = (error) => {
        account.removeEventListener('abort', onAbort);
        if (error === undefined) resolve();
        else reject(error);
      };
      if (account.aborted) onAbort();
      else account.addEventListener('abort', onAbort);
    });
  }

  /** Rejects the waits of an account. */
  cancel(account: StopSignal, reason: Error): void {
    for (const [row, waiter] of this.#waiters)
      if (waiter.account === account) this.#leave(row, reason);
  }

  /** Called when this thread has freed something. */
  wake(): void {
    if (this.#waiters.size === 0 || this.#isPollDue) return;
    this.#isPollDue = true;
    setImmediate(this.#poll);
  }

  readonly #poll = (): void => {
    this.#isPollDue = false;
    const resources = new Set<Resource>();
    for (const { resource } of this.#waiters.values()) resources.add(resource);
    for (const resource of resources) this.#admit(resource);
    const now = performance.now();
    for (const [row, { deadline, resource, account }] of this.#waiters) {
      if (deadline > now) break;
      this.#pool.increment('timeouts');
      this.#leave(row, waitedTooLong(this.#pool, resource, account.owner));
    }
  };

  #admit(resource: Resource): void {
    const pool = this.#pool;
    const bounds = boundsOf(pool, resource);
    const { tickets, leased } = admit(pool.census(resource), bounds, pool.leaseOf(resource));
    for (const ticket of tickets) {
      // Other threads admit their own waiters.
      const waiter = this.#waiters.get(ticket.row);
      if (waiter === undefined) continue;
      if (ticket === leased) pool.lease(resource, ticket.holder);
      waiter.take();
      this.#leave(ticket.row);
    }
  }

  #leave(row: number, error?: unknown): void {
    const waiter = this.#waiters.get(row);
    // An earlier listener of the same abort may have closed the account.
    if (waiter === undefined) return;
    this.#waiters.delete(row);
    this.#pool.closeRow(row);
    waiter.settle?.(error);
    if (this.#waiters.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}

/** The current bounds of a resource. */
export function boundsOf(pool: ResourcePool, resource: Resource): Bounds {
  const cap = pool.capBytes(resource);
  const limit = pool.limitBytes(resource);
  return isMemory(resource)
    ? { isMemory: true, cap, limit: limit * FREE_SHARE, userLimit: pool.userCapBytes * FREE_SHARE }
    : { isMemory: false, cap, limit, userLimit: Infinity };
}
