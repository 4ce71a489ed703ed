/** The fragments of one query: each begins when it is first asked for, and all end with the query. */
import type { VgId } from '@tdnode/common';
import type { ResponseStream, VnodeService } from '@tdnode/contracts';
import {
  mayMergeAtOnce,
  mergeAtOnce,
  targetsOfPlan,
  type PlanHost,
  type PlanTarget,
  type QueryPlan,
} from '@tdnode/query';
import type { QueryWork } from './query-work.ts';
import type { StopSignal } from './stop-signal.ts';

/** See the head of this file. Whoever asks for a stream calls `end`, too. */
export class QueryFragments {
  readonly #vnodes: Pick<VnodeService, 'query'>;
  readonly #signal: StopSignal;
  readonly #work: QueryWork;
  readonly #streams = new Map<PlanTarget, ResponseStream>();
  readonly #cancel = (): void => this.#streams.forEach((stream) => stream.cancel());

  /** Aborting `signal` ends them. */
  constructor(vnodes: Pick<VnodeService, 'query'>, signal: StopSignal, work: QueryWork) {
    this.#vnodes = vnodes;
    this.#signal = signal;
    this.#work = work;
    signal.addEventListener('abort', this.#cancel);
  }

  /** The rows of a target. */
  stream(target: PlanTarget): ResponseStream {
    const begun = this.#streams.get(target);
    if (begun !== undefined) return begun;
    this.#signal.throwIfAborted();
    this.#work.goesOn(); // the fragment gets its name
    const stream = this.#vnodes.query({ vgId: target.vgId as VgId, fragment: target.fragment });
    this.#streams.set(target, stream);
    return stream;
  }

  /** The whole answer, where it is short and its fragments answered at once; undefined: draw it batch by batch. */
  async shortAnswer(
    plan: QueryPlan,
    pool: PlanHost['pool'],
  ): Promise<ReturnType<typeof mergeAtOnce>> {
    if (!mayMergeAtOnce(plan)) return undefined;
    const streams = targetsOfPlan(plan).map((target) => this.stream(target));
    const parts: (readonly Uint8Array[])[] = [];
    for (const stream of streams) {
      const part = await stream.atOnce?.();
      this.#signal.throwIfAborted(); // one that was ended looks like one that has ended
      if (part === undefined) return undefined;
      parts.push(part);
    }
    this.#work.goesOn();
    return mergeAtOnce(plan, parts, pool);
  }

  /** The query is over: nobody reads any more. */
  end(): void {
    this.#signal.removeEventListener('abort', this.#cancel);
    this.#cancel();
  }
}
