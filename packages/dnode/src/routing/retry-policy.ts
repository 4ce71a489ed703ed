import { ErrorCode, TaosError } from '@tdnode/common';
import { NetworkError, RedirectError } from '@tdnode/contracts';

/** A failed call to one replica of a vgroup, with everything that decides about a retry. */
export interface FailedAttempt {
  readonly error: unknown;
  /** The dnode that was called. */
  readonly dnodeId: number;
  /** The other dnode that a redirect names as leader, if this dnode knows its endpoint. */
  readonly redirectTo: number | undefined;
  /** Whether executing the call twice has the same effect as executing it once. */
  readonly isIdempotent: boolean;
  /** Whether this dnode is shutting down. */
  readonly isClosed: boolean;
  /** Whether the call went to the cluster's only dnode, and the metadata lists no replica elsewhere. */
  readonly isOnlyDnode: boolean;
  /** Whether the next backoff delay would end after the call's deadline. */
  readonly isExpired: boolean;
  /** The dnodes of the vgroup's replicas; undefined if the metadata has no such vgroup. */
  readonly replicas: readonly number[] | undefined;
  /**
   * The source of `replicas`: the cache, a reload from the mnode after this failure (`refreshed`),
   * or the cache because that reload failed (`unavailable`).
   */
  readonly placement: 'cached' | 'refreshed' | 'unavailable';
  /** The dnodes that have failed since the last backoff. */
  readonly failed: ReadonlySet<number>;
  /** False for a dnode that is known to be unreachable. */
  readonly mayBeReachable: (dnodeId: number) => boolean;
}

/**
 * What to do after a failed attempt:
 * - `fail`: pass the error on to the caller.
 * - `lost`: report that the vnode is missing from the only dnode that should have it.
 * - `timeout`: report that no replica served the call in time.
 * - `refresh`: reload the vgroup's list of replicas from the mnode, and decide again.
 * - `redirect`: call `redirectTo` now.
 * - `next`: call another replica now.
 * - `backoff`: wait, then start again with all replicas.
 */
export type RetryDecision =
  | 'fail'
  | 'lost'
  | 'timeout'
  | 'refresh'
  | 'redirect'
  | 'next'
  | 'backoff';

/** Errors after which the call is known not to have been executed. */
const NOT_EXECUTED: ReadonlySet<number> = new Set([
  ErrorCode.VND_INVALID_VGROUP_ID,
  ErrorCode.VND_IS_BALANCING,
  ErrorCode.VND_IS_FLOWCTRL,
  // The replica's dnode is stopping, or it has just joined and the next status response brings its
  // endpoint.
  ErrorCode.RPC_NETWORK_UNAVAIL,
  // The dnode has returned empty, and waits to be admitted.
  ErrorCode.RPC_NOT_READY,
]);

/** Errors that interrupt a running call, because the vnode is moving or installing a snapshot. */
const INTERRUPTED: ReadonlySet<number> = new Set([
  ErrorCode.VND_NOT_SYNCED,
  ErrorCode.VND_IS_DROPPING,
  ErrorCode.VND_IS_CLOSING,
]);

/** Errors of a replica's files or disk, after which a write is not in its WAL. */
const REFUSED_BY_DISK: ReadonlySet<number> = new Set([
  ErrorCode.TDB_FILE_CORRUPTED,
  ErrorCode.VND_NO_DISKSPACE,
]);

/** Any other failure of a replica, such as an I/O error or a bug. The call may have been executed. */
const FAILED: ReadonlySet<number> = new Set([ErrorCode.WAL_APP_ERROR, ErrorCode.VND_APP_ERROR]);

/**
 * Decides how a call to a vgroup continues after a failure. A call that may have been executed is
 * retried only if it is idempotent.
 */
export function decideRetry(attempt: FailedAttempt): RetryDecision {
  const { error, dnodeId, redirectTo, replicas, placement, failed } = attempt;
  const isMissing = isMissingVnode(error);
  if (attempt.isOnlyDnode) return isMissing ? 'lost' : 'fail';
  if (attempt.isClosed || !isRetryable(attempt)) return 'fail';
  if (attempt.isExpired) return 'timeout';
  // Until the election, followers still name a leader that has died.
  if (redirectTo !== undefined && !failed.has(redirectTo) && attempt.mayBeReachable(redirectTo))
    return 'redirect';
  if (isMissing) {
    if (placement === 'cached') return 'refresh';
    if (replicas === undefined) return 'fail';
    // The only replica does not have the vnode, so a retry cannot succeed.
    if (placement === 'refreshed' && replicas.every((id) => id === dnodeId)) return 'lost';
  }
  // Unreachable replicas are skipped: a replica that did respond may become the leader sooner than
  // a call to an unreachable one would time out.
  const isUntried = (id: number): boolean => id !== dnodeId && !failed.has(id);
  return replicas?.some((id) => isUntried(id) && attempt.mayBeReachable(id)) ? 'next' : 'backoff';
}

function isRetryable({ error, isIdempotent, replicas }: FailedAttempt): boolean {
  if (error instanceof RedirectError) return true;
  if (error instanceof NetworkError) return isIdempotent || !error.wasSent;
  if (!(error instanceof TaosError)) return false;
  if (isReplicaFault(error, replicas)) return isIdempotent || REFUSED_BY_DISK.has(error.code);
  return NOT_EXECUTED.has(error.code) || (isIdempotent && INTERRUPTED.has(error.code));
}

/** Whether the dnode that was called has no vnode of that vgroup. */
export function isMissingVnode(error: unknown): boolean {
  return error instanceof TaosError && error.code === ErrorCode.VND_INVALID_VGROUP_ID;
}

/**
 * Whether a call failed because of its replica, not because of what it asked for, and the vgroup
 * has another replica to serve it.
 */
export function isReplicaFault(
  { code }: TaosError,
  replicas: readonly number[] | undefined,
): boolean {
  return (REFUSED_BY_DISK.has(code) || FAILED.has(code)) && (replicas?.length ?? 0) > 1;
}
