/** What a `TdnodeError` is made from. */
interface Failure {
  readonly code: number;
  readonly message: string;
  readonly detail: string | undefined;
  readonly cause?: unknown;
}

/** A failure of the server, the network or an argument. Its message includes the detail. */
export class TdnodeError extends Error {
  override readonly name = 'TdnodeError';
  /** TDengine's error code, such as 866 for a missing table. */
  readonly code: number;
  /** Names the value or the cause. */
  readonly detail: string | undefined;
  /** Whether the request may have been executed all the same, because its answer is missing. */
  readonly isOutcomeUnknown: boolean;

  constructor({ code, message, detail, cause }: Failure, isOutcomeUnknown = false) {
    super(
      detail === undefined ? message : `${message}: ${detail}`,
      cause === undefined ? {} : { cause },
    );
    this.code = code;
    this.detail = detail;
    this.isOutcomeUnknown = isOutcomeUnknown;
  }
}
