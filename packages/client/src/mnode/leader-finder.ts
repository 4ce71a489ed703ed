import {
  ErrorCode,
  TaosError,
  backoffMs,
  leaderSearchMs,
  withJitter,
  type Backoff,
  type Clock,
  type Random,
} from '@tdnode/common';
import {
  NetworkError,
  RedirectError,
  type Call,
  type CallClient,
  type CallLimits,
} from '@tdnode/contracts';

/** Backoff between rounds over all mnodes, doubling from the first value to the maximum. */
const BACKOFF: Backoff = { firstMs: 50, maxMs: 500 };

/** Dependencies of `LeaderFinder`. */
export interface LeaderFinderOptions {
  readonly client: Pick<CallClient, 'call'>;
  /** The mnodes' endpoints, the most likely leader first. They may change at any time. */
  readonly mnodes: () => readonly string[];
  /** Returns false for an endpoint that is known to be unreachable, which is then deprioritized. */
  readonly mayAnswer?: (endPoint: string) => boolean;
  /** Returns what an operator can do if no leader is found, and some endpoints are unreachable. */
  readonly remedy?: () => string;
  readonly clock: Clock;
  readonly random: Random;
  /**
   * How long a call may search for a leader. The default is 10 s, or more with a long election
   * timeout.
   */
  readonly searchMs?: number;
  /** `electionTimeout` from taos.cfg; if omitted, its default. */
  readonly electionTimeoutMs?: number | undefined;
}

/**
 * Sends calls to the mnode leader. It tries the last known leader first, follows redirects, and
 * cycles through the other mnodes until the deadline. A call that is not idempotent is resent only
 * if it certainly was not executed.
 */
export class LeaderFinder {
  readonly #options: LeaderFinderOptions;
  #leader: string | undefined;

  constructor(options: LeaderFinderOptions) {
    this.#options = options;
  }

  /** The endpoint that last responded as the leader. */
  get leader(): string | undefined {
    return this.#leader;
  }

  /** Calls the leader, searching for it if necessary. */
  async call<Q, R>(call: Call<Q, R>, request: Q, limits: CallLimits = {}): Promise<R> {
    const {
      clock,
      electionTimeoutMs,
      searchMs = leaderSearchMs(10_000, electionTimeoutMs),
    } = this.#options;
    const begin = clock.monotonic();
    const end = begin + searchMs;
    for (let round = 1; ; round++) {
      const isEarly = clock.monotonic() < begin + searchMs / 2;
      const outcome = await this.#round(call, request, { ...limits, isEarly });
      if ('value' in outcome) return outcome.value;
      const pauseMs = backoffMs(BACKOFF, round);
      if (limits.signal?.aborted === true || clock.monotonic() + pauseMs > end)
        throw this.#withUnreachable(outcome.error);
      await clock.sleep(withJitter(pauseMs, this.#options.random), limits.signal);
    }
  }

  /** The last error names one dnode, but the lack of a leader is usually due to several. */
  #withUnreachable(error: TaosError): TaosError {
    const { mnodes, remedy, mayAnswer = () => true } = this.#options;
    const unreachable = [...new Set(mnodes())].filter((endPoint) => !mayAnswer(endPoint));
    if (unreachable.length === 0) return error;
    const advice = remedy === undefined ? '' : `; ${remedy()}`;
    const detail = `${error.detail ?? error.message}; this dnode finds no mnode master, and has no connection to ${unreachable.join(', ')}${advice}`;
    return error instanceof NetworkError
      ? new NetworkError(error.code, error.wasSent, detail, error)
      : new TaosError(error.code, undefined, { detail, cause: error });
  }

  /**
   * Tries each mnode once, the last known leader and redirect targets first, and throws any error
   * that a retry would not fix. With `isEarly` (the first half of the search time), the round ends
   * before an mnode that is known to be unreachable if another has responded: the one that
   * responded may be elected sooner than the call would time out.
   */
  async #round<Q, R>(
    call: Call<Q, R>,
    request: Q,
    { isEarly, ...limits }: CallLimits & { readonly isEarly: boolean },
  ): Promise<{ readonly value: R } | { readonly error: TaosError }> {
    const tried = new Set<string>();
    const queue = [...this.#options.mnodes()];
    const { mayAnswer = () => true } = this.#options;
    const tryFirst = (endPoints: readonly string[]): void => {
      queue.unshift(...endPoints.filter((endPoint) => mayAnswer(endPoint)));
      queue.push(...endPoints);
    };
    if (this.#leader !== undefined) tryFirst([this.#leader]);
    let hasAnswered = false;
    let last: TaosError | undefined;
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      if (tried.has(next)) continue;
      if (isEarly && hasAnswered && !mayAnswer(next)) break;
      tried.add(next);
      try {
        const value = await this.#options.client.call(next, call, request, limits);
        this.#leader = next;
        return { value };
      } catch (error) {
        if (!isRetryable(error, call.isIdempotent)) throw error;
        if (this.#leader === next) this.#leader = undefined;
        hasAnswered ||= !(error instanceof NetworkError);
        if (error instanceof RedirectError) tryFirst(error.where);
        else last = error;
      }
    }
    last ??= new TaosError(ErrorCode.MND_NOT_READY, undefined, {
      detail: 'this dnode does not know where the mnodes are yet',
    });
    return { error: last };
  }
}

function isRetryable(error: unknown, isIdempotent: boolean): error is TaosError {
  if (error instanceof NetworkError) return isIdempotent || !error.wasSent;
  // That dnode has returned empty, and waits to be admitted.
  if (error instanceof TaosError && error.code === ErrorCode.RPC_NOT_READY) return true;
  return isLeaderChangeError(error, isIdempotent);
}

/**
 * Whether a failed call may be retried on another mnode. That is so if the call was not executed
 * because the mnode was not the leader or there was no leader, or if the call is idempotent and its
 * outcome is unknown (`MND_ACTION_IN_PROGRESS`).
 */
export function isLeaderChangeError(error: unknown, isIdempotent: boolean): error is TaosError {
  if (error instanceof RedirectError) return true;
  if (!(error instanceof TaosError)) return false;
  const { code } = error;
  return (
    code === ErrorCode.MND_NOT_READY || (isIdempotent && code === ErrorCode.MND_ACTION_IN_PROGRESS)
  );
}
