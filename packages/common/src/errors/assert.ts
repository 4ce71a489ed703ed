/**
 * Begins the message of a failed assertion. Unlike an error's class, its message is preserved when
 * the error is passed to another thread.
 */
export const ASSERTION_FAILED = 'assertion failed: ';

/**
 * Throws a plain `Error` if an invariant does not hold. This is for bugs: unlike a `TaosError`,
 * which is returned to the client, a failure in a vnode stops that vnode.
 */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(ASSERTION_FAILED + message);
}
