import type { DnodeOperations, DnodeWork, WorkTarget } from '@tdnode/contracts';
import type { RunningWork } from '@tdnode/taosc';

/**
 * Combines the connections and queries of all threads of a dnode, for `show queries` and
 * `kill query`.
 */
export class AllWork {
  /** The work of the main thread's clients. */
  readonly own: RunningWork;
  readonly #doors = new Set<DnodeOperations>();

  constructor(own: RunningWork) {
    this.own = own;
  }

  /** Registers an HTTP worker. The returned function unregisters it. */
  add(door: DnodeOperations): () => void {
    this.#doors.add(door);
    return () => void this.#doors.delete(door);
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
    const others = await Promise.all(this.#ask((door) => door.work()));
    const there = [this.own.list(), ...others.filter((one) => one !== undefined)];
    return {
      connections: there.flatMap(({ connections }) => connections),
      queries: there.flatMap(({ queries }) => queries),
    };
  }

  async #kill(target: WorkTarget): Promise<boolean> {
    if (this.own.kill(target)) return true;
    const killed = await Promise.all(this.#ask((door) => door.kill(target)));
    return killed.includes(true);
  }

  /**
   * Calls every worker. A worker that exits during the call has no clients left and yields
   * undefined.
   */
  #ask<T>(ask: (door: DnodeOperations) => Promise<T>): Promise<T | undefined>[] {
    return Array.from(this.#doors, (door) => ask(door).catch(() => undefined));
  }
}
