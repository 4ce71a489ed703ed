/** Decides which failed S3 requests are repeated, and when. All of them are idempotent. */
import { backoffMs, sleep, type Backoff } from '@tdnode/common';
import { targetError } from './object-store.ts';

const BACKOFF: Backoff = { firstMs: 200, maxMs: 10_000 };
/** With their pauses, so many attempts outlast an outage of 30 s. */
const MAX_ATTEMPTS = 10;
/** Attempts after a fault that is more likely a wrong setting than an outage. */
const FEW_ATTEMPTS = 3;
/** A lost request is repeated soon, and a slow server gets more time with each timeout. */
const TIMEOUTS_MS = [10_000, 20_000, 120_000];
/** A timeout is extended by the time that the request's bytes take at this rate. */
const SLOWEST_BYTES_PER_MS = 256;
const MAX_RETRY_AFTER_MS = 30_000;

/** Faults of the network, and those that S3 reports with a status below 500, which may pass. */
const TRANSIENT = new Set([
  'EAI_AGAIN',
  'ECONNABORTED',
  'ECONNREFUSED',
  'ECONNRESET',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'EPIPE',
  'ETIMEDOUT',
  'TimeoutError',
  'BadDigest',
  'IncompleteBody',
  'OperationAborted',
  'RequestTimeout',
  'SlowDown',
  'XAmzContentSHA256Mismatch',
]);

/** A response that cannot be used. Its message is safe to show. */
export class InvalidResponse extends Error {}

/** What a request does, for its error message and its timeout. */
export interface S3Request {
  readonly action: string;
  readonly key: string;
  /** How many bytes it transfers, if that is known. */
  readonly bytes?: number;
  readonly signal: AbortSignal;
}

/** The members that the SDK and Node.js add to errors. */
interface Fault extends Error {
  readonly code?: string;
  readonly $metadata?: { readonly httpStatusCode?: number; readonly clockSkewCorrected?: boolean };
  readonly $response?: { readonly headers?: Readonly<Record<string, string>> };
}

/**
 * Runs `attempt`, which includes reading and checking the response, until it succeeds. Rejects with
 * the reason of the request's signal, or with a TaosError that names the last fault.
 */
export async function withRetries<T>(
  { action, key, bytes = 0, signal }: S3Request,
  attempt: (abortSignal: AbortSignal) => Promise<T>,
): Promise<T> {
  for (let attempts = 1, timeouts = 0; ; attempts++) {
    signal.throwIfAborted();
    const timeoutMs = TIMEOUTS_MS[timeouts]! + bytes / SLOWEST_BYTES_PER_MS;
    const deadline = abortAfter(timeoutMs, signal);
    let fault: Fault;
    try {
      return await attempt(deadline.signal);
    } catch (error) {
      fault = error as Fault;
    } finally {
      deadline.cancel();
    }
    signal.throwIfAborted();
    if (deadline.signal.aborted) {
      if (++timeouts < TIMEOUTS_MS.length && attempts < MAX_ATTEMPTS) continue;
      throw targetError(action, key, `no response in ${Math.round(timeoutMs / 1000)} s`);
    }
    if (attempts >= attemptsAfter(fault)) throw targetError(action, key, causeOf(fault));
    await sleep(pauseMs(fault, attempts), signal);
  }
}

function attemptsAfter({ name, code = name, $metadata = {} }: Fault): number {
  const { httpStatusCode: status = 0, clockSkewCorrected } = $metadata;
  const isBusy = status === 408 || status === 429 || (status >= 500 && status !== 501);
  if (isBusy || TRANSIENT.has(code) || clockSkewCorrected === true) return MAX_ATTEMPTS;
  return status >= 300 ? 1 : FEW_ATTEMPTS;
}

function pauseMs({ $response }: Fault, attempts: number): number {
  const askedMs = Number($response?.headers?.['retry-after']) * 1000 || 0;
  // The first fault is often a stale connection, so it gets no pause.
  const ownMs = attempts === 1 ? 0 : backoffMs(BACKOFF, attempts - 1) * (1 + Math.random() / 4);
  return Math.max(ownMs, Math.min(askedMs, MAX_RETRY_AFTER_MS));
}

/** Has only the fault's code: messages of servers and of the network can repeat the address or the access key. */
function causeOf(fault: Fault): string {
  const { name, code = name, $metadata: { httpStatusCode: status } = {} } = fault;
  if (fault instanceof InvalidResponse) return fault.message;
  if (status === undefined || fault.code !== undefined) return code;
  if (status < 300) return `the response (HTTP ${status}) is not S3's XML; check backupS3Endpoint`;
  return `${code} (HTTP ${status})`;
}

/** Returns a signal that aborts after a time or with `parent`, unless it is cancelled. */
function abortAfter(ms: number, parent: AbortSignal): { signal: AbortSignal; cancel: () => void } {
  const controller = new AbortController();
  const abort = (): void => controller.abort();
  const timer = setTimeout(abort, ms);
  parent.addEventListener('abort', abort);
  const cancel = (): void => {
    clearTimeout(timer);
    parent.removeEventListener('abort', abort);
  };
  return { signal: controller.signal, cancel };
}
