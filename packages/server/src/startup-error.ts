/** Turns startup failures into one-line messages for the operator. */
import {
  CorruptionError,
  TaosError,
  reportIfBug,
  systemCodeOf,
  withErrorName,
} from '@tdnode/common';

/** An expected startup failure. Its message is printed and logged without a stack trace. */
export class StartupError extends Error {
  override readonly name = 'StartupError';
}

/**
 * Returns the message for any value thrown at startup. Unexpected errors keep their stack trace.
 */
export function startupMessage(error: unknown): string {
  if (error instanceof StartupError) return error.message;
  if (error instanceof CorruptionError) {
    return `${error.message}: run taosd --check to list the damage, or taosd --repair to recover what it can`;
  }
  if (error instanceof TaosError && error.detail !== undefined) return error.detail;
  reportIfBug(error);
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

const reasons: Readonly<Record<string, string>> = {
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  EROFS: 'the file system is read-only',
  ENOSPC: 'the disk is full',
  EDQUOT: 'the disk quota is exceeded',
  ENOENT: 'it does not exist and cannot be created',
  ENOTDIR: 'part of the path is not a folder',
  EIO: 'the disk reports an error',
};

/** Describes a system error in plain words, followed by its code. */
export function reasonOf(error: unknown): string {
  const code = systemCodeOf(error);
  const words = reasons[code ?? ''];
  // The numeric uid also works with `chown` on a container's host.
  if (code === 'EACCES') return `${words} (${code}) for user ${process.getuid?.()}`;
  if (words !== undefined) return `${words} (${code})`;
  reportIfBug(error);
  return error instanceof Error ? withErrorName(error).message : String(error);
}

/** Creates the error for a port that cannot be opened. */
export function portError(port: number, purpose: string, error: unknown): StartupError {
  const code = systemCodeOf(error);
  if (code === 'EADDRINUSE') {
    return new StartupError(`port ${port} (${purpose}) is in use by another program`);
  }
  return new StartupError(`port ${port} (${purpose}) cannot be opened: ${reasonOf(error)}`);
}
