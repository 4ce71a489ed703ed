/** The paths that statements name, and the errors that they cause. */
import { homedir } from 'node:os';
import path from 'node:path';

/** Expands `~` to the home directory. */
export function fullPath(file: string): string {
  return /^~(?=$|[\\/])/.test(file) ? path.join(homedir(), file.slice(1)) : file;
}
