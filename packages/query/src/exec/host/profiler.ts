import type { Batch, Clock, ScratchFile } from '@tdnode/common';
import { noMeasures, operatorsOf } from '../../physical/measures.ts';
import type { Measures, TreeMeasures } from '../../physical/measures.ts';
import { inputsOf, type PhysicalNode, type PlanTarget } from '../../physical/nodes.ts';

/** The services through which an operator waits or spills. */
interface Services {
  readonly open: (target: PlanTarget) => AsyncIterable<Uint8Array>;
  readonly pause: (iterationsAfter?: number) => Promise<void>;
  readonly newFile?: () => ScratchFile;
}

/**
 * Measures a tree of operators from outside, for `explain analyze`.
 *
 * Operators take turns on one thread, so each moment belongs to one of them or to none. The turn
 * passes to an operator when it is asked for a batch, when its input returns one, and when its
 * pause or its wait for a vgroup ends. Once the thread has no microtasks left, all operators are
 * waiting: the plan is *suspended*, and the time until the next turn counts in no operator's
 * `ownMs`.
 */
export class Profiler {
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #root: PhysicalNode;
  readonly #reader: Measures = noMeasures();
  readonly #measures = new Map<PhysicalNode, Measures>();
  readonly #parents = new Map<PhysicalNode, PhysicalNode>();
  /** The operator that runs or, while the plan is suspended, ran last. */
  #current: Measures = this.#reader;
  #isSuspended = true;
  /** When the present turn or suspension began. */
  #sinceMs: number;
  #pendingPauses = 0;

  constructor(root: PhysicalNode, clock: Pick<Clock, 'monotonic'>) {
    this.#root = root;
    this.#clock = clock;
    this.#sinceMs = clock.monotonic();
    for (const node of operatorsOf(root)) {
      this.#measures.set(node, noMeasures());
      for (const input of inputsOf(node)) this.#parents.set(input, node);
    }
  }

  /** The measures of a node so far or, without one, those of the root's reader. */
  measuresOf(node: PhysicalNode | undefined): Measures {
    return node === undefined ? this.#reader : this.#measures.get(node)!;
  }

  /** Passes on the rows of a node, and gives it the time that they take. */
  async *measured(node: PhysicalNode, rows: AsyncIterable<Batch>): AsyncGenerator<Batch> {
    const own = this.measuresOf(node);
    const parent = this.measuresOf(this.#parents.get(node));
    this.#turnTo(own);
    try {
      for await (const batch of rows) {
        own.rows += batch.rows;
        this.#turnTo(parent);
        yield batch;
        this.#turnTo(own);
      }
    } finally {
      this.#turnTo(parent);
    }
  }

  /** The host for a node, or for the root's reader, which notes its waits and spills. */
  hostOf<Host extends Services>(node: PhysicalNode | undefined, host: Host): Host {
    const own = this.measuresOf(node);
    const { open, pause, newFile } = host;
    return {
      ...host,
      open: (target: PlanTarget) => this.#awaited(open(target), own),
      pause: (iterationsAfter?: number) => this.#paused(pause(iterationsAfter), own),
      ...(newFile && { newFile: () => countingFile(newFile(), own) }),
    };
  }

  /** Continues the last turn, for a caller that runs the operators in slices. */
  resume(): void {
    this.#turnTo(this.#current);
  }

  /** Ends the present turn, if there is one. */
  readonly suspend = (): void => {
    if (this.#isSuspended) return;
    this.#current.ownMs += this.#lapMs();
    this.#isSuspended = true;
  };

  /** Ends the present turn, and returns a copy of all measures. */
  result(): TreeMeasures {
    this.suspend();
    const operators = operatorsOf(this.#root).map((node) => ({ ...this.measuresOf(node) }));
    return { operators, reader: { ...this.#reader } };
  }

  #turnTo(next: Measures): void {
    const elapsedMs = this.#lapMs();
    // A `nextTick` callback that is queued from a microtask runs after all microtasks.
    if (this.#isSuspended) queueMicrotask(() => process.nextTick(this.suspend));
    else this.#current.ownMs += elapsedMs;
    this.#isSuspended = false;
    this.#current = next;
  }

  #lapMs(): number {
    const beforeMs = this.#sinceMs;
    this.#sinceMs = this.#clock.monotonic();
    return this.#sinceMs - beforeMs;
  }

  async #paused(pause: Promise<void>, own: Measures): Promise<void> {
    this.#pendingPauses++;
    try {
      await pause;
    } finally {
      this.#pendingPauses--;
      this.#turnTo(own);
    }
  }

  /**
   * Wraps a vgroup's stream to measure the waits for it. This is not an async generator, because
   * one could not be closed while it waits.
   */
  #awaited(stream: AsyncIterable<Uint8Array>, own: Measures): AsyncIterable<Uint8Array> {
    const source = stream[Symbol.asyncIterator]();
    const iterator: AsyncIterator<Uint8Array> = {
      next: () => source.next().finally(() => this.#onArrival(own)),
      return: async () => (await source.return?.()) ?? { done: true, value: undefined },
    };
    return { [Symbol.asyncIterator]: () => iterator };
  }

  #onArrival(gather: Measures): void {
    // A batch that was requested in advance does not interrupt the operator that runs.
    if (!this.#isSuspended) return;
    // While a pause is pending, the plan is waiting for the thread's other work, not for a vgroup.
    if (this.#pendingPauses === 0) gather.waitMs += this.#lapMs();
    this.#turnTo(gather);
  }
}

function countingFile(file: ScratchFile, own: Measures): ScratchFile {
  return {
    append(bytes) {
      own.spilledBytes += bytes.length;
      return file.append(bytes);
    },
    read: (into, position) => file.read(into, position),
    close: () => file.close(),
  };
}
