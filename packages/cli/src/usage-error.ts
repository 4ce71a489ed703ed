/** A wrong command line. The message names the argument and the cause, and is printed without a stack. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}
