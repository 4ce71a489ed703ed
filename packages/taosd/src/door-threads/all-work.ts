/** What the clients of a dnode do, through whichever thread they came: `show queries` lists it, `kill query` ends it. */
import type { DnodeOperations, DnodeWork, WorkTarget } from '@tdnode/contracts';
import type { RunningWork } from '@tdnode/taosc';

/** See the head of this file. */
export class AllWork {
  /** Of the main thread's clients. */
  readonly own: RunningWork;
  readonly #doors = new Set<DnodeOperations>();

  constructor(own: RunningWork) {
    this.own = own;
  }

  /** Another door serves; the result says that it does no more. */
  add(door: DnodeOperations): () => void {
    this.#doors.add(door);
    return () => void this.#doors.delete(door);
  }

  /** The operations of the whole dnode. */
  operations(setVariable: (name: string, value: string | undefined) => void): DnodeOperations {
    return {
      work: () => this.list(),
      kill: (target) => this.#kill(target),
      setVariable: async ({ name, value }) => setVariable(name, value),
    };
  }

  /** Everything that runs now. */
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

  /** A door that ends while it is asked has no clients left: it is undefined. */
  #ask<T>(ask: (door: DnodeOperations) => Promise<T>): Promise<T | undefined>[] {
    return Array.from(this.#doors, (door) => ask(door).catch(() => undefined));
  }
}
