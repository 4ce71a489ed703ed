/** An invalid option or job file, reported as one line without a stack trace. */
export class JobError extends Error {
  override readonly name = 'JobError';
}
