/**
 * Runs a plan that can have parts. It has two forms: in parts, or *whole*, with all operators at
 * the coordinator, which is faster for small sources. It starts in the form that suited similar
 * selects, and may change to the other one as long as it has returned no row.
 */
import { ErrorCode, TaosError, assert, isTooLarge, type Batch } from '@tdnode/common';
import {
  isSmallSourceMarker,
  smallBytesOf,
  targetsOfPlan,
  type PlanTarget,
  type QueryPlan,
} from '@tdnode/query';
import type { Fragment } from '@tdnode/contracts';
import { planKeyOf } from './part-hints.ts';
import { draftParts, settleParts, type PartsContext } from './settle-parts.ts';

/** A small result is an array. */
export type Batches = AsyncGenerator<Batch> | readonly Batch[];

/** Sees each batch of a streamed plan's targets. Returns false to drop it. */
export type BatchWatcher = (target: PlanTarget, bytes: Uint8Array) => boolean;

/** Starts a plan as it is given. */
export type StartPlan = (plan: QueryPlan, watch?: BatchWatcher) => Promise<Batches>;

/** Thrown to end a whole plan that starts over in parts. It reaches no client. */
const NOT_SMALL = new TaosError(ErrorCode.TSC_QUERY_CANCELLED);

/** One execution of such a plan. */
export class SelectInParts {
  readonly #whole: QueryPlan;
  readonly #context: PartsContext;
  readonly #start: StartPlan;
  readonly #key: string;
  /** The fragments that would be the sources of parts. */
  #sources: ReadonlySet<Fragment> | undefined;

  constructor(whole: QueryPlan, context: PartsContext, start: StartPlan) {
    this.#whole = whole;
    this.#context = context;
    this.#start = start;
    this.#key = planKeyOf(whole.root, context.environment);
  }

  start(): Promise<Batches> {
    return this.#context.hints?.small.get(this.#key) ? this.#startAsSmall() : this.#startInParts();
  }

  /** Runs the whole plan, and starts over in parts if a source turns out to be large. */
  async #startAsSmall(): Promise<Batches> {
    const sent = new Map<PlanTarget, number>();
    let isLarge = false;
    let hasBegun = false;
    const batches = await this.#start(this.#whole, (target, { length }) => {
      const bytes = (sent.get(target) ?? 0) + length;
      sent.set(target, bytes);
      if (bytes <= smallBytesOf(target.fragment) || !this.#isSource(target)) return true;
      this.#context.hints?.small.delete(this.#key);
      isLarge = true;
      if (!hasBegun) throw NOT_SMALL;
      return true;
    });
    if (!('next' in batches)) return batches;
    return withFallback(batches, {
      isRetried: () => isLarge,
      mayGoOn: () => (hasBegun = !isLarge),
      startOther: () => this.#startInParts(),
    });
  }

  #isSource({ fragment }: PlanTarget): boolean {
    if (this.#sources === undefined) {
      const targets = draftParts(this.#whole)?.gathers.flatMap((gather) => gather.targets);
      this.#sources = new Set(targets?.map((target) => target.fragment));
    }
    return this.#sources.has(fragment);
  }

  /**
   * Runs the plan in parts. It starts over with the whole plan if the tags' spans have changed, or
   * if the parts, which all run at once, lack memory.
   */
  async #startInParts(): Promise<Batches> {
    const parts = await settleParts(this.#whole, this.#context);
    if (parts === undefined) return this.#start(this.#whole);
    const unmarked = new Set(targetsOfPlan(parts.plan).filter(({ part }) => part !== undefined));
    const batches = await this.#start(parts.plan, (target, bytes) => {
      if (target.part === undefined || !isSmallSourceMarker(bytes)) return true;
      unmarked.delete(target);
      if (unmarked.size === 0) this.#context.hints?.small.set(this.#key, true);
      return false;
    });
    assert('next' in batches, 'a plan with parts is streamed');
    return withFallback(batches, {
      isRetried: isTooLarge,
      mayGoOn: parts.holds,
      startOther: () => this.#start(this.#whole),
    });
  }
}

interface Fallback {
  /** Asked about a failure before the first batch. */
  readonly isRetried: (error: unknown) => boolean;
  /** Asked once the first batch or the end has arrived. False starts the other form instead. */
  readonly mayGoOn: () => boolean | Promise<boolean>;
  readonly startOther: () => Promise<Batches>;
}

async function* withFallback(
  batches: AsyncGenerator<Batch>,
  { isRetried, mayGoOn, startOther }: Fallback,
): AsyncGenerator<Batch> {
  try {
    const first = await batches.next().catch((error: unknown): undefined => {
      if (!isRetried(error)) throw error;
    });
    if (first !== undefined && (await mayGoOn())) {
      if (first.done !== true) yield first.value;
      return yield* batches;
    }
  } finally {
    await batches.return(undefined);
  }
  yield* await startOther();
}

/** The batches of a target that a watcher lets pass. Unlike a generator, it can be closed while it waits. */
export function watched(
  stream: AsyncIterableIterator<Uint8Array>,
  target: PlanTarget,
  watch: BatchWatcher,
): AsyncIterableIterator<Uint8Array> {
  const next = async (): Promise<IteratorResult<Uint8Array>> => {
    const step = await stream.next();
    return step.done === true || watch(target, step.value) ? step : next();
  };
  const own = { [Symbol.asyncIterator]: () => own, next, return: () => stream.return!() };
  return own;
}
