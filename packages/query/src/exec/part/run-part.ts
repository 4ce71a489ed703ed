/**
 * Runs a part of a plan in a vnode. The engine resumes fragments synchronously, and operators are
 * asynchronous generators, so the two take turns: the source fills a queue, and the operators then
 * run until they pause or have emptied it. They never touch the vnode's storage.
 */
import type { Account, Clock, ScratchDisk } from '@tdnode/common';
import type { PlanPart } from '@tdnode/contracts';
import { treeOf } from '../../physical/nodes.ts';
import { QueryMemory } from '../host/query-memory.ts';
import { PLAN_ENDED } from '../run-plan.ts';
import { PartProfile } from './part-profile.ts';
import { partResults } from './part-results.ts';
import { smallBytesOf, smallSourceMarker } from './small-source.ts';
import { TURN_BYTES } from '../../tuning/thresholds.ts';

/** A time slice that runs as microtasks, and ends soon after `isDue` is true. It never rejects. */
export type AsyncSlice = (isDue: () => boolean) => Promise<void>;

/** What the operators of a part draw on. */
export interface PartServices {
  readonly account: Account;
  /** If undefined, nothing spills. */
  readonly scratch: ScratchDisk | undefined;
  /** Read only if the part `isMeasured`. */
  readonly clock: Pick<Clock, 'monotonic'>;
}

/**
 * `source` is the part's running source. Yields encoded batches, undefined between time slices, and
 * slices that the caller must run before it goes on. `return()` ends the source and the operators.
 */
export function* runPart(
  part: PlanPart,
  source: Generator<Uint8Array | undefined>,
  services: PartServices,
): Generator<Uint8Array | AsyncSlice | undefined> {
  const run = new PartRun(part, source, services);
  try {
    if (part.source.kind !== 'counted' && (yield* run.endsWithin(smallBytesOf(part.source))))
      yield smallSourceMarker();
    while (!run.isDone) {
      while (run.needsInput) if (!run.readSource()) yield undefined;
      yield run.slice;
      yield* run.takeResults();
    }
    if (part.source.kind === 'counted') yield* run.counters();
    if (run.profile !== undefined) yield run.profile.encode();
  } finally {
    run.close();
  }
}

class PartRun {
  readonly profile: PartProfile | undefined;
  readonly #source: Generator<Uint8Array | undefined>;
  readonly #memory: QueryMemory;
  readonly #queue: Uint8Array[] = [];
  /**
   * How many batches are kept from the operators: 1 for a counted source, whose last batch has its
   * counters.
   */
  readonly #heldBack: number;
  #hasSourceEnded = false;
  readonly #results: Uint8Array[] = [];
  #resultBytes = 0;
  #failure: { readonly error: unknown } | undefined;
  /** What the operators wait for, besides their next slice. */
  #state: 'starved' | 'paused' | 'done' = 'starved';
  /** Continue the operators that wait. */
  readonly #waiting: (() => void)[] = [];
  #endSlice: (() => void) | undefined;
  #isDue: () => boolean = () => false;

  constructor(
    part: PlanPart,
    source: Generator<Uint8Array | undefined>,
    { account, scratch, clock }: PartServices,
  ) {
    const fragment = part.source.kind === 'counted' ? part.source.fragment : part.source;
    this.#source = source;
    this.#heldBack = part.source.kind === 'counted' ? 1 : 0;
    this.#memory = new QueryMemory(fragment.memoryBudgetBytes, account, part.memoryShare);
    const root = treeOf(part);
    this.profile = part.isMeasured === true ? new PartProfile(root, clock) : undefined;
    const results = partResults(part, root, this.#input(), {
      profiler: this.profile?.profiler,
      memory: this.#memory,
      pause: () => this.#wait('paused'),
      isDue: () => this.#isDue(),
      ...(scratch && { newFile: () => scratch.newFile(account) }),
    });
    void this.#collect(results);
  }

  get isDone(): boolean {
    return this.#state === 'done';
  }

  get needsInput(): boolean {
    return this.#state === 'starved' && !this.#hasInput;
  }

  /** Whether the next batch is there, or it is known that there is none. */
  get #hasInput(): boolean {
    return this.#queue.length > this.#heldBack || this.#hasSourceEnded;
  }

  /** Before the first slice: reads ahead to find out whether the source has at most this many bytes. */
  *endsWithin(maxBytes: number): Generator<undefined, boolean> {
    for (;;) {
      this.readSource();
      if (this.#queue.reduce((sum, { length }) => sum + length, 0) > maxBytes) return false;
      if (this.#hasSourceEnded) return true;
      yield undefined;
    }
  }

  /** Runs the source for one time slice at most. Returns whether the operators can go on. */
  readSource(): boolean {
    for (let bytes = 0; bytes < TURN_BYTES.value;) {
      const step = this.profile?.stepSource(this.#source) ?? this.#source.next();
      this.#hasSourceEnded = step.done === true;
      if (step.done === true || step.value === undefined) break;
      this.#queue.push(step.value);
      bytes += step.value.length;
    }
    return this.#hasInput;
  }

  readonly slice: AsyncSlice = (isDue) =>
    this.profile?.runSlice(() => this.#runSlice(isDue)) ?? this.#runSlice(isDue);

  /** Yields the batches of the last slice, and throws if that has failed. */
  *takeResults(): Generator<Uint8Array> {
    this.#resultBytes = 0;
    yield* this.#results.splice(0);
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** Yields the last batch of a counted source. It runs to its end, even if a limit needs no more rows. */
  *counters(): Generator<Uint8Array | undefined> {
    let last = this.#queue.at(-1);
    for (const bytes of this.#source) {
      last = bytes ?? last;
      yield undefined;
    }
    yield last;
  }

  /** Operators that still run fail where they wait, which closes their files. */
  close(): void {
    this.#state = 'done';
    this.#resume();
    this.#source.return(undefined);
    this.#memory.release();
  }

  #runSlice(isDue: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      this.#isDue = isDue;
      this.#endSlice = resolve;
      if (this.isDone) resolve();
      this.#resume();
    });
  }

  async *#input(): AsyncGenerator<Uint8Array> {
    for (;;) {
      while (!this.#hasInput) await this.#wait('starved');
      if (this.#queue.length <= this.#heldBack) return;
      yield this.#queue.shift()!;
    }
  }

  async #collect(results: AsyncIterable<Uint8Array>): Promise<void> {
    try {
      await this.#wait('starved');
      for await (const bytes of results) {
        this.#results.push(bytes);
        this.#resultBytes += bytes.length;
        if (this.#resultBytes >= TURN_BYTES.value) await this.#wait('paused');
      }
    } catch (error) {
      this.#failure = { error };
    }
    this.#state = 'done';
    this.#endSlice?.();
  }

  /** Ends the current slice, and resolves in the next. */
  async #wait(state: 'starved' | 'paused'): Promise<void> {
    if (!this.isDone) {
      this.#state = state;
      this.#endSlice?.();
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    if (this.isDone) throw PLAN_ENDED;
  }

  #resume(): void {
    for (const resume of this.#waiting.splice(0)) resume();
  }
}
