/**
 * Lightweight query cancellation, for a client disconnect or `kill query`. Nearly every query runs
 * to completion, and an AbortController would cost each as much as parsing it.
 */

/** The subset of AbortSignal that queries use. A real AbortSignal satisfies it. */
export interface StopSignal {
  readonly aborted: boolean;
  /** Undefined until it is aborted. */
  readonly reason: unknown;
  /** Throws the reason if it is aborted. */
  throwIfAborted(): void;
  /** Calls the listener once on abort, but not if it is already aborted. */
  addEventListener(type: 'abort', listener: () => void): void;
  removeEventListener(type: 'abort', listener: () => void): void;
}

/** A cheap AbortController that is its own signal. */
export class StopController implements StopSignal {
  #listeners: (() => void)[] = [];
  #reason: Error | undefined;

  get aborted(): boolean {
    return this.#reason !== undefined;
  }

  get reason(): unknown {
    return this.#reason;
  }

  throwIfAborted(): void {
    if (this.#reason !== undefined) throw this.#reason;
  }

  addEventListener(_type: 'abort', listener: () => void): void {
    if (!this.aborted) this.#listeners.push(listener);
  }

  removeEventListener(_type: 'abort', listener: () => void): void {
    const at = this.#listeners.indexOf(listener);
    if (at >= 0) this.#listeners.splice(at, 1);
  }

  /** Calls all listeners. Only the first call has an effect. */
  abort(reason: Error): void {
    if (this.aborted) return;
    this.#reason = reason;
    const listeners = this.#listeners;
    this.#listeners = [];
    for (const listener of listeners) listener();
  }
}

const cancelRequests = new WeakSet<object>();

/**
 * Marks the reason of an abort as a client's explicit request to cancel, as opposed to a
 * disconnect.
 */
export function asCancelRequest<Reason extends Error>(reason: Reason): Reason {
  cancelRequests.add(reason);
  return reason;
}

/** Whether the signal was aborted with a reason of `asCancelRequest`. */
export function isCancelRequest({ reason }: StopSignal): boolean {
  return reason instanceof Error && cancelRequests.has(reason);
}
