/**
 * The errors of calls, and their wire format, which preserves an error's code, text, detail and
 * position.
 */
import { count, list, optional, struct, text, type TypeOf } from '@tdnode/codec';
import { cutText, ErrorCode, TaosError, reportIfBug } from '@tdnode/common';

/** Holds any text of `ERROR_LENGTH_MAX`. */
const MAX_TEXT_BYTES = 4096;
const MAX_REDIRECT_ENDPOINTS = 16;

/** The receiver is not the leader. A handler throws it, and the caller receives the same error. */
export class RedirectError extends TaosError {
  /**
   * Endpoints to try instead, the most likely first. Empty if no leader is known, in which case the
   * caller should retry soon.
   */
  readonly where: readonly string[];

  constructor(where: readonly string[], detail?: string) {
    // A failover raises thousands of these, and their stacks would be most of their cost.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(ErrorCode.RPC_REDIRECT, undefined, detail === undefined ? {} : { detail });
    Error.stackTraceLimit = stackTraceLimit;
    this.where = where;
  }
}

/** A call got no response. */
export class NetworkError extends TaosError {
  /** Whether the request may have arrived, and so may have been executed. */
  readonly wasSent: boolean;

  constructor(code: number, wasSent: boolean, detail: string, cause?: unknown) {
    super(code, undefined, { detail, cause });
    this.wasSent = wasSent;
  }
}

/** A failure on the wire. */
export const failureShape = struct({
  code: count,
  text: text(MAX_TEXT_BYTES),
  detail: optional(text(MAX_TEXT_BYTES)),
  position: optional(count),
  /** Only in a redirect. */
  where: optional(list(text(256), MAX_REDIRECT_ENDPOINTS)),
});
export type Failure = TypeOf<typeof failureShape>;

/** Converts any error to a `Failure`. An error that is not a TaosError reveals only its message. */
export function failureOf(error: unknown): Failure {
  if (!(error instanceof TaosError)) {
    reportIfBug(error);
    const detail = error instanceof Error ? error.message : String(error);
    return {
      code: ErrorCode.RPC_APP_ERROR,
      text: 'Unexpected generic error in RPC',
      detail: cutText(detail),
    };
  }
  return {
    code: error.code,
    text: error.message,
    ...(error.detail === undefined ? {} : { detail: error.detail }),
    ...(error.position === undefined ? {} : { position: error.position }),
    ...(error instanceof RedirectError
      ? { where: error.where.slice(0, MAX_REDIRECT_ENDPOINTS) }
      : {}),
  };
}

/** The inverse of `failureOf`. */
export function errorOf({ code, text: message, detail, position, where }: Failure): TaosError {
  if (where !== undefined) return new RedirectError(where, detail);
  return new TaosError(code, message, {
    ...(detail === undefined ? {} : { detail }),
    ...(position === undefined ? {} : { position }),
  });
}
