/**
 * Names and classifies the errors of system calls. Other code must not judge an error by its `code`:
 * libuv has no name for some numbers, such as EDQUOT and ESTALE, and Node.js then sets `code` to
 * `UNKNOWN` or `Unknown system error -122`.
 */
import os from 'node:os';

/** What ext4 and XFS return for a corrupt structure. `os.constants` lacks it. */
const LINUX_EUCLEAN = 117;

/** Errors that libuv cannot name, in the words of its other messages. */
const DESCRIPTIONS: Readonly<Record<string, string>> = {
  EDQUOT: 'disk quota exceeded',
  ESTALE: 'stale file handle',
  EBADMSG: 'bad checksum',
  EUCLEAN: 'structure needs cleaning',
  ENOLCK: 'no locks available',
};
/** The start of the message of such an error, up to the name of the call. */
const UNNAMED_MESSAGE = /^(?:UNKNOWN|Unknown system error)[^,]*/u;

const NO_SPACE: ReadonlySet<unknown> = new Set(['ENOSPC', 'EDQUOT']);
const NO_DESCRIPTOR: ReadonlySet<unknown> = new Set(['EMFILE', 'ENFILE']);
const UNREADABLE: ReadonlySet<unknown> = new Set(['EIO', 'EBADMSG', 'EUCLEAN']);
/** Errors that result from the request itself, and that a healthy disk returns too. */
const ORDINARY: ReadonlySet<unknown> = new Set(['ENOENT', 'EEXIST', 'ENOTSUP', 'EXDEV']);

/** Returns the name of a system error, such as `EDQUOT`, and undefined for any other value. */
export function systemCodeOf(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  // `using` throws this if the close fails too. The first failure is the cause.
  if (error instanceof SuppressedError) return systemCodeOf(error.suppressed);
  const { code, errno, syscall } = error as NodeJS.ErrnoException;
  if (typeof code !== 'string') return undefined;
  // TDnode's own errors, such as `NoRoomError`, have a system error's name but no call.
  if (Object.hasOwn(os.constants.errno, code)) return code;
  // `readFile` refuses a file above 2 GiB by itself.
  if (code === 'ERR_FS_FILE_TOO_LARGE') return 'EFBIG';
  if (syscall === undefined) return undefined;
  // Node.js has names of its own for some failures, such as `ENOTFOUND` for a host name.
  if (/^E[A-Z_]+$/u.test(code)) return code;
  if (errno === undefined) return undefined;
  return nameOfErrno(errno) ?? 'UNKNOWN';
}

/** Returns the name of an error number, which libuv negates. */
export function nameOfErrno(errno: number): string | undefined {
  const number = Math.abs(errno);
  if (process.platform === 'linux' && number === LINUX_EUCLEAN) return 'EUCLEAN';
  return Object.entries(os.constants.errno).find(([, value]) => value === number)?.[0];
}

/** Puts the name into the code and the message of an error that libuv could not name. Returns that error. */
export function withErrorName<Thrown>(error: Thrown): Thrown {
  if (!isSystemError(error) || !UNNAMED_MESSAGE.test(error.message)) return error;
  const code = systemCodeOf(error)!;
  if (code === 'UNKNOWN') return error;
  const start = `${code}: ${DESCRIPTIONS[code] ?? 'system error'}`;
  return Object.assign(error, { code, message: error.message.replace(UNNAMED_MESSAGE, start) });
}

/** Whether the operating system has refused a call. Any other error of a file operation is a bug. */
export function isSystemError(error: unknown): error is Error & { readonly code: string } {
  return systemCodeOf(error) !== undefined;
}

/** Whether the disk or the user's quota has no space or no inode left. */
export function isOutOfSpace(error: unknown): error is Error & { readonly code: string } {
  return NO_SPACE.has(systemCodeOf(error));
}

/** Whether a quota is exhausted, which the file system's free space does not show. */
export function isOverQuota(error: unknown): boolean {
  return systemCodeOf(error) === 'EDQUOT';
}

/** Whether the process or the system has no free file descriptor. */
export function isOutOfDescriptors(error: unknown): boolean {
  return NO_DESCRIPTOR.has(systemCodeOf(error));
}

/** Whether the file or folder does not exist. */
export function isMissingFile(error: unknown): boolean {
  return systemCodeOf(error) === 'ENOENT';
}

/** Whether the disk cannot return the stored bytes, or the file system has found them corrupt. */
export function isUnreadable(error: unknown): boolean {
  return UNREADABLE.has(systemCodeOf(error));
}

/** Whether the error says something about the disk. */
export function isDiskFault(error: unknown): boolean {
  return !ORDINARY.has(systemCodeOf(error)) && !isOutOfDescriptors(error);
}
