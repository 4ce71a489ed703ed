import type { Account, VgId } from '@tdnode/common';
import type { ResponseStream, RunnableFragment, VnodeService } from '@tdnode/contracts';
import {
  canMergeSynchronously,
  mergeSynchronously,
  targetsOfPlan,
  type PlanTarget,
  type QueryPlan,
} from '@tdnode/query';

/**
 * The running fragments of one query. Each starts on first use, and the caller must call `end` to
 * cancel them all.
 */
export class QueryFragments {
  readonly #vnodes: Pick<VnodeService, 'query'>;
  readonly #account: Account;
  readonly #streams = new Map<PlanTarget, ResponseStream>();
  readonly #cancel = (): void => this.#streams.forEach((stream) => stream.cancel());

  /** Aborting the account cancels the fragments. */
  constructor(vnodes: Pick<VnodeService, 'query'>, account: Account) {
    this.#vnodes = vnodes;
    this.#account = account;
    account.addEventListener('abort', this.#cancel);
  }

  /** Returns a target's stream, starting its fragment on first use. */
  stream(
    target: PlanTarget,
    fragment: RunnableFragment = target.part ?? target.fragment,
  ): ResponseStream {
    const existing = this.#streams.get(target);
    if (existing !== undefined) return existing;
    this.#account.throwIfAborted();
    this.#account.resume(); // so that the watchdog attributes the fragment to this statement
    const { owner } = this.#account;
    const stream = this.#vnodes.query({ vgId: target.vgId as VgId, fragment, owner });
    this.#streams.set(target, stream);
    return stream;
  }

  /**
   * Returns the whole result if it is small and every fragment responded in one piece. Otherwise
   * returns undefined, and the caller must stream it.
   */
  async smallResult(plan: QueryPlan): Promise<ReturnType<typeof mergeSynchronously>> {
    if (!canMergeSynchronously(plan)) return undefined;
    const targets = targetsOfPlan(plan);
    if (targets.some(({ part }) => part !== undefined)) return undefined;
    const streams = targets.map((target) => this.stream(target));
    const parts: (readonly Uint8Array[])[] = [];
    for (const stream of streams) {
      const part = await stream.atOnce?.();
      this.#account.throwIfAborted(); // a cancelled stream looks like a finished one
      if (part === undefined) return undefined;
      parts.push(part);
    }
    this.#account.resume();
    return mergeSynchronously(plan, parts, this.#account);
  }

  /** Cancels a target's fragment, so that `stream` starts it anew. */
  cancel(target: PlanTarget): void {
    this.#streams.get(target)?.cancel();
    this.#streams.delete(target);
  }

  /** Cancels all fragments. Called when the query ends. */
  end(): void {
    this.#account.removeEventListener('abort', this.#cancel);
    this.#cancel();
  }
}
