/** Which dnode gets a request, and when a failed request is sent again. */
import { ErrorCode, TaosError, sleep, systemClock } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';

/** The pause after all dnodes have failed. */
export const RETRY_PAUSE_MS = 200;
/** How long an unreachable dnode is tried last. */
const UNREACHABLE_MS = 2_000;

/** Errors during a failover or move, after which the same request may succeed. */
const TRANSIENT_CODES: ReadonlySet<number> = new Set([
  ErrorCode.RPC_NOT_READY,
  ErrorCode.RPC_REDIRECT,
  ErrorCode.RPC_NETWORK_UNAVAIL,
  ErrorCode.RPC_TOO_SLOW,
  ErrorCode.APP_NOT_READY,
  ErrorCode.MND_NOT_READY,
  ErrorCode.MND_VGROUP_NOT_READY,
  ErrorCode.VND_IS_BALANCING,
  ErrorCode.VND_IS_CLOSING,
  ErrorCode.VND_IS_FLOWCTRL,
  ErrorCode.VND_NOT_SYNCED,
  ErrorCode.SYN_NOT_ENABLED,
  ErrorCode.SYN_CONFIRM_EXPIRED,
]);

/** How one request is retried. */
export interface RetrySettings {
  /** Whether executing the request twice does no harm. */
  readonly isRepeatable?: boolean | undefined;
  /**
   * How long it is retried after its first failure; each dnode is tried at least once. By default,
   * only unreachable dnodes are skipped.
   */
  readonly retryTimeoutMs?: number | undefined;
  /** The dnode to try first, modulo their number. Default: the one that answered last. */
  readonly dnodeIndex?: number | undefined;
  /** Ends the request with `Query terminated`, and the server cancels it. */
  readonly signal?: AbortSignal | undefined;
}

/** Called the first time that one of several dnodes is unreachable. */
export type UnreachableListener = (endPoint: string, error: TaosError) => void;

/** Whether a request that failed so may succeed later, or on another dnode. */
export function isTransient(error: unknown): error is TaosError {
  if (error instanceof NetworkError) return true;
  return error instanceof TaosError && TRANSIENT_CODES.has(error.code);
}

/** Whether a request that failed so may have been executed all the same. */
export function isOutcomeUnknown(error: TaosError): boolean {
  if (error instanceof NetworkError) return error.wasSent;
  return error.code === ErrorCode.TSC_QUERY_CANCELLED || TRANSIENT_CODES.has(error.code);
}

/** The dnodes of a client. A request that is not repeatable is resent only if it certainly did not arrive. */
export class Failover {
  endPoints: readonly string[];
  #current: string;
  /** When each dnode was last unreachable, on the monotonic clock. */
  readonly #failedAt = new Map<string, number>();
  readonly #onUnreachable: UnreachableListener | undefined;

  constructor(endPoints: readonly string[], onUnreachable?: UnreachableListener) {
    this.endPoints = endPoints;
    this.#current = endPoints[0]!;
    this.#onUnreachable = onUnreachable;
  }

  /** The dnode that gets the next request. */
  get current(): string {
    return this.#current;
  }

  /** Calls `send` for one dnode after another, until it succeeds or must not be retried. */
  async run<T>(settings: RetrySettings, send: (endPoint: string) => Promise<T>): Promise<T> {
    const { isRepeatable = false, retryTimeoutMs, dnodeIndex, signal } = settings;
    let untried = this.#inOrder(dnodeIndex);
    let deadline: number | undefined;
    let mayHaveRun = false;
    for (;;) {
      const endPoint = untried.shift()!;
      try {
        const result = await send(endPoint);
        this.#current = endPoint;
        return result;
      } catch (error) {
        if (!isTransient(error)) throw error;
        this.noteFailure(endPoint, error);
        mayHaveRun ||= isOutcomeUnknown(error);
        if (mayHaveRun && !isRepeatable) throw error;
        if (retryTimeoutMs === undefined && !(error instanceof NetworkError)) throw error;

        deadline ??= systemClock.monotonic() + (retryTimeoutMs ?? 0);
        if (untried.length > 0) continue;
        if (systemClock.monotonic() >= deadline) throw lastError(error, mayHaveRun);
      }
      await sleep(RETRY_PAUSE_MS, signal);
      untried = this.#inOrder(dnodeIndex);
    }
  }

  /** After a transient error, makes later requests start with another dnode. */
  noteFailure(endPoint: string, error: TaosError): void {
    const { endPoints } = this;
    if (endPoint === this.#current)
      this.#current = endPoints[(endPoints.indexOf(endPoint) + 1) % endPoints.length]!;
    if (!(error instanceof NetworkError)) return;
    if (!this.#failedAt.has(endPoint) && endPoints.length > 1)
      this.#onUnreachable?.(endPoint, error);
    this.#failedAt.set(endPoint, systemClock.monotonic());
  }

  /** All dnodes in turn, with the unreachable ones last. */
  #inOrder(dnodeIndex: number | undefined): string[] {
    const { endPoints } = this;
    const first = (dnodeIndex ?? Math.max(0, endPoints.indexOf(this.#current))) % endPoints.length;
    const rotated = [...endPoints.slice(first), ...endPoints.slice(0, first)];
    const since = systemClock.monotonic() - UNREACHABLE_MS;
    const isUnreachable = (endPoint: string): boolean =>
      (this.#failedAt.get(endPoint) ?? -Infinity) > since;
    return rotated.sort((a, b) => Number(isUnreachable(a)) - Number(isUnreachable(b)));
  }
}

/** An earlier attempt may have arrived although the last one did not. */
function lastError(error: TaosError, mayHaveRun: boolean): TaosError {
  if (!(error instanceof NetworkError)) return error;
  return new NetworkError(error.code, mayHaveRun, error.detail!, error.cause);
}
