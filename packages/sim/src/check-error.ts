/** Thrown when the simulation finds a violated invariant. */
export class CheckError extends Error {
  override readonly name = 'CheckError';
}
