/** An invalid request or an unusable dump, reported as one line without a stack trace. */
export class DumpError extends Error {
  override readonly name = 'DumpError';
}
