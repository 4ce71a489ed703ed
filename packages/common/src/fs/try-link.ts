import { isSystemError } from './system-errors.ts';
import type { FileSystem } from './file-system.ts';

/**
 * Makes a hard link, or returns false, and the caller then copies the file. File systems without
 * links refuse them with many codes, such as EPERM, ENOTSUP, ENOSYS, EMLINK and even EIO. So no code
 * is an error here: if the disk is at fault, the copy fails too.
 */
export function tryLink(fs: FileSystem, from: string, to: string): boolean {
  if (fs.link === undefined) return false;
  try {
    fs.link(from, to);
    return true;
  } catch (error) {
    if (!isSystemError(error)) throw error;
    return false;
  }
}
