import { ErrorCode, TaosError } from '@tdnode/common';
import { NetworkError, RedirectError } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { decideRetry, type FailedAttempt, type RetryDecision } from './retry-policy.ts';

const unsent = new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, false, 'connection refused');
const sent = new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, true, 'connection reset');
const redirect = new RedirectError([], 'not the leader');
const missing = new TaosError(ErrorCode.VND_INVALID_VGROUP_ID);
const damaged = new TaosError(ErrorCode.TDB_FILE_CORRUPTED);
const closing = new TaosError(ErrorCode.VND_IS_CLOSING);

/** A write that is not idempotent, and did not reach the first of three replicas. */
const write: FailedAttempt = {
  error: unsent,
  dnodeId: 1,
  redirectTo: undefined,
  isIdempotent: false,
  isClosed: false,
  isOnlyDnode: false,
  isExpired: false,
  replicas: [1, 2, 3],
  placement: 'cached',
  failed: new Set(),
  mayBeReachable: () => true,
};

// prettier-ignore
test.each<[string, RetryDecision, Partial<FailedAttempt>]>([
  ['a write that was not sent', 'next', {}],
  ['a write that was sent', 'fail', { error: sent }],
  ['an idempotent call that was sent', 'next', { error: sent, isIdempotent: true }],
  ['an interrupted write', 'fail', { error: closing }],
  ['an interrupted read', 'next', { error: closing, isIdempotent: true }],
  ['flow control', 'next', { error: new TaosError(ErrorCode.VND_IS_FLOWCTRL) }],
  ['a moving vnode', 'next', { error: new TaosError(ErrorCode.VND_IS_BALANCING) }],
  ['an invalid request', 'fail', { error: new TaosError(ErrorCode.TDB_INVALID_TABLE_ID), isIdempotent: true }],
  ['an I/O error in an idempotent call', 'next', { error: new TaosError(ErrorCode.VND_APP_ERROR), isIdempotent: true }],
  ['a bug', 'fail', { error: new TypeError('x'), isIdempotent: true }],
  ['a dnode that is shutting down', 'fail', { isClosed: true }],
  ['a cluster of one dnode', 'fail', { isOnlyDnode: true, replicas: [1] }],
  ['the deadline', 'timeout', { isExpired: true }],
  ['a write that was sent, at the deadline', 'fail', { error: sent, isExpired: true }],
  ['the last untried replica', 'backoff', { failed: new Set([2, 3]) }],
  ['only unreachable replicas left', 'backoff', { failed: new Set([2]), mayBeReachable: (id) => id !== 3 }],
  ['an unknown placement', 'backoff', { replicas: undefined }],
  ['a redirect', 'redirect', { error: redirect, redirectTo: 2 }],
  ['a redirect at the deadline', 'timeout', { error: redirect, redirectTo: 2, isExpired: true }],
  ['a redirect to a dnode that has failed', 'next', { error: redirect, redirectTo: 2, failed: new Set([2]) }],
  ['a redirect to a dnode that has died', 'next', { error: redirect, redirectTo: 2, mayBeReachable: (id) => id !== 2 }],
  ['a redirect without a leader', 'next', { error: redirect }],
  ['damage with other replicas', 'next', { error: damaged }],
  ['damage of the only replica', 'fail', { error: damaged, replicas: [1] }],
  ['a missing vnode', 'refresh', { error: missing }],
  ['a missing vnode in a cluster of one dnode', 'lost', { error: missing, isOnlyDnode: true }],
  ['a vnode that has moved', 'next', { error: missing, placement: 'refreshed', replicas: [2] }],
  ['a dropped vgroup', 'fail', { error: missing, placement: 'refreshed', replicas: undefined }],
  ['a missing sole replica', 'lost', { error: missing, placement: 'refreshed', replicas: [1] }],
  ['a missing vnode without an mnode', 'backoff', { error: missing, placement: 'unavailable', replicas: [1] }],
])('%s: %s', (_, decision, change) => {
  expect(decideRetry({ ...write, ...change })).toBe(decision);
});
