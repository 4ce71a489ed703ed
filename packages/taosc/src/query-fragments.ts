import type { VgId } from '@tdnode/common';
import type { ResponseStream, VnodeService } from '@tdnode/contracts';
import {
  canMergeSynchronously,
  mergeSynchronously,
  targetsOfPlan,
  type PlanHost,
  type PlanTarget,
  type QueryPlan,
} from '@tdnode/query';
import type { QueryActivity } from './query-activity.ts';
import type { StopSignal } from './stop-signal.ts';

/**
 * The running fragments of one query. Each starts on first use, and the caller must call `end` to
 * cancel them all.
 */
export class QueryFragments {
  readonly #vnodes: Pick<VnodeService, 'query'>;
  readonly #signal: StopSignal;
  readonly #activity: QueryActivity;
  readonly #streams = new Map<PlanTarget, ResponseStream>();
  readonly #cancel = (): void => this.#streams.forEach((stream) => stream.cancel());

  /** Aborting `signal` cancels the fragments. */
  constructor(vnodes: Pick<VnodeService, 'query'>, signal: StopSignal, activity: QueryActivity) {
    this.#vnodes = vnodes;
    this.#signal = signal;
    this.#activity = activity;
    signal.addEventListener('abort', this.#cancel);
  }

  /** Returns a target's stream, starting its fragment on first use. */
  stream(target: PlanTarget): ResponseStream {
    const existing = this.#streams.get(target);
    if (existing !== undefined) return existing;
    this.#signal.throwIfAborted();
    this.#activity.markActive(); // so that the watchdog attributes the fragment to this statement
    const stream = this.#vnodes.query({ vgId: target.vgId as VgId, fragment: target.fragment });
    this.#streams.set(target, stream);
    return stream;
  }

  /**
   * Returns the whole result if it is small and every fragment responded in one piece. Otherwise
   * returns undefined, and the caller must stream it.
   */
  async smallResult(
    plan: QueryPlan,
    pool: PlanHost['pool'],
  ): Promise<ReturnType<typeof mergeSynchronously>> {
    if (!canMergeSynchronously(plan)) return undefined;
    const streams = targetsOfPlan(plan).map((target) => this.stream(target));
    const parts: (readonly Uint8Array[])[] = [];
    for (const stream of streams) {
      const part = await stream.atOnce?.();
      this.#signal.throwIfAborted(); // a cancelled stream looks like a finished one
      if (part === undefined) return undefined;
      parts.push(part);
    }
    this.#activity.markActive();
    return mergeSynchronously(plan, parts, pool);
  }

  /** Cancels all fragments. Called when the query ends. */
  end(): void {
    this.#signal.removeEventListener('abort', this.#cancel);
    this.#cancel();
  }
}
