/** Classifies the errors of file system calls. */

const NO_SPACE: ReadonlySet<unknown> = new Set(['ENOSPC', 'EDQUOT']);
const NO_DESCRIPTOR: ReadonlySet<unknown> = new Set(['EMFILE', 'ENFILE']);
/** Answers to what the caller asked for, which a sound disk gives too. */
const ORDINARY: ReadonlySet<unknown> = new Set(['ENOENT', 'EEXIST', 'ENOTSUP', 'EXDEV']);

/** Whether the disk or the user's quota is full. */
export function isOutOfSpace(
  error: unknown,
): error is Error & { readonly code: 'ENOSPC' | 'EDQUOT' } {
  return NO_SPACE.has(codeOf(error));
}

/** Whether the process or the system has no free file descriptor. */
export function isOutOfDescriptors(error: unknown): boolean {
  return NO_DESCRIPTOR.has(codeOf(error));
}

/** Whether the error says something about the disk. */
export function isDiskFault(error: unknown): boolean {
  return !ORDINARY.has(codeOf(error)) && !isOutOfDescriptors(error);
}

function codeOf(error: unknown): unknown {
  return error instanceof Error && 'code' in error ? error.code : undefined;
}
