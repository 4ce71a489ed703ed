/** `TaosError` and constructors for its most common codes. */
import { cutText } from '../text/cut-text.ts';
import { reportIfBug } from '../threads/bugs.ts';
import { ErrorCode, errorText } from './codes.ts';

/** An error that a client may see. Its message is cut to `ERROR_LENGTH_MAX`, so it may quote any input. */
export class BoundedError extends Error {
  constructor(message: string, options?: ErrorOptions) {
    super(cutText(message), options);
  }
}

/** The optional fields of a `TaosError`. */
export interface TaosErrorOptions {
  /**
   * One sentence that names the offending name or value. It is never part of the `desc` field of a
   * REST response.
   */
  readonly detail?: string;
  /** 0-based offset of the offending token in the statement, in bytes or characters. */
  readonly position?: number;
  readonly cause?: unknown;
}

/**
 * The error for any failure that a user, a peer or a disk can cause. It has a numeric code,
 * TDengine's text for it (the `desc` of a REST response), and optionally a detail that explains the
 * particular cause (shown in `X-Taos-Detail`, the shell and the log). Match errors by `code`, never
 * by text. Text and detail are each cut to `ERROR_LENGTH_MAX`.
 */
export class TaosError extends BoundedError {
  override readonly name = 'TaosError';
  readonly code: number;
  readonly detail: string | undefined;
  readonly position: number | undefined;
  #code3: readonly [code: number, text: string] | undefined;

  /** `text` is the REST `desc`, and defaults to the code's standard text. */
  constructor(code: number, text?: string, options: TaosErrorOptions = {}) {
    super(
      text ?? errorText(code),
      options.cause === undefined ? undefined : { cause: options.cause },
    );
    this.code = code;
    this.detail = options.detail && cutText(options.detail);
    this.position = options.position;
  }

  /**
   * TDengine 3's code, if `code` has several causes that TDengine 3 tells apart. It is not sent to
   * other threads or dnodes.
   */
  get code3(): readonly [code: number, text: string] | undefined {
    return this.#code3;
  }

  /** Sets `code3` to a member of `ErrorCode3`. */
  withCode3(code3: readonly [code: number, text: string] | undefined): this {
    this.#code3 = code3;
    return this;
  }
}

/**
 * Returns the most specific message of an error, for logs and for the detail of another error. The
 * stack is lost here, so a bug is reported.
 */
export function errorMessageOf(error: unknown): string {
  // `using` wraps a failure if the close fails too.
  if (error instanceof Error && 'suppressed' in error) return errorMessageOf(error.suppressed);
  reportIfBug(error);
  return error instanceof TaosError ? (error.detail ?? error.message) : cutText(String(error));
}

/**
 * Creates a `TSC_SQL_SYNTAX_ERROR` (`Syntax error in SQL`). The detail names the token, and
 * `position` locates it.
 */
export function syntaxError(detail: string, position?: number): TaosError {
  return new TaosError(ErrorCode.TSC_SQL_SYNTAX_ERROR, undefined, {
    detail,
    ...(position === undefined ? {} : { position }),
  });
}

const INVALID_OPERATION = 'invalid SQL: invalid operation: ';

/** The `reason` of an error that `invalidOperation` made, here or on another dnode. */
export function reasonOf({ code, message }: TaosError): string | undefined {
  const hasReason =
    code === ErrorCode.TSC_INVALID_OPERATION && message.startsWith(INVALID_OPERATION);
  return hasReason ? message.slice(INVALID_OPERATION.length) : undefined;
}

/**
 * Creates a `TSC_INVALID_OPERATION` with the text `invalid SQL: invalid operation: <reason>`, for a
 * statement that parses but is semantically invalid.
 */
export function invalidOperation(reason: string, detail?: string, position?: number): TaosError {
  const text = INVALID_OPERATION + reason;
  return new TaosError(ErrorCode.TSC_INVALID_OPERATION, text, {
    ...(detail !== undefined && { detail }),
    ...(position !== undefined && { position }),
  });
}

/** The same error, with a hint at the end of its detail. */
export function withHint(error: TaosError, hint: string): TaosError {
  const { code, message, position, code3 } = error;
  const cause = error.detail ?? reasonOf(error) ?? message;
  return new TaosError(code, message, {
    detail: `${cause}; ${hint}`,
    ...(position !== undefined && { position }),
  }).withCode3(code3);
}
