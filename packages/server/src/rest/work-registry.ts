import type { ResourcePool } from '@tdnode/common';
import type { DnodeOperations, DnodeWork, WorkTarget } from '@tdnode/contracts';
import type { RunningWork } from '@tdnode/coordinator';

/**
 * Combines the connections and queries of all threads of a dnode, for `show queries` and
 * `kill query`.
 */
export class WorkRegistry {
  /** The work of the main thread's clients. */
  readonly own: RunningWork;
  readonly #workers = new Set<DnodeOperations>();
  readonly #pool: ResourcePool | undefined;

  constructor(own: RunningWork, pool?: ResourcePool) {
    this.#pool = pool;
    this.own = own;
  }

  /** Registers an HTTP worker. The returned function unregisters it. */
  add(worker: DnodeOperations): () => void {
    this.#workers.add(worker);
    return () => void this.#workers.delete(worker);
  }

  /** Returns operations that cover all threads of the dnode. */
  operations(setVariable: (name: string, value: string | undefined) => void): DnodeOperations {
    return {
      work: () => this.list(),
      kill: (target) => this.#kill(target),
      setVariable: async ({ name, value }) => setVariable(name, value),
    };
  }

  /** Lists the current connections and queries of all threads. */
  async list(): Promise<DnodeWork> {
    const others = await Promise.all(this.#callAll((worker) => worker.work()));
    const lists = [this.own.list(), ...others.filter((one) => one !== undefined)];
    return {
      connections: lists.flatMap(({ connections }) => connections),
      queries: lists.flatMap(({ queries }) => queries),
      accounts: this.#pool?.usage() ?? [],
      writes: lists.flatMap(({ writes = [] }) => writes),
    };
  }

  async #kill(target: WorkTarget): Promise<boolean> {
    if (this.own.kill(target)) return true;
    const killed = await Promise.all(this.#callAll((worker) => worker.kill(target)));
    return killed.includes(true);
  }

  /**
   * Calls every worker. A worker that exits during the call has no clients left and yields
   * undefined.
   */
  #callAll<T>(call: (worker: DnodeOperations) => Promise<T>): Promise<T | undefined>[] {
    return Array.from(this.#workers, (worker) => call(worker).catch(() => undefined));
  }
}
