/**
 * Throws if an invariant does not hold. This is for bugs: a failure stops the vnode instead of
 * being hidden in a response.
 */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(`assertion failed: ${message}`);
}
