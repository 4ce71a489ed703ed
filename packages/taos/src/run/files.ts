/** The paths that statements name, and the errors that they cause. */
import { homedir } from 'node:os';
import path from 'node:path';

/** Expands `~` to the home directory. */
export function fullPath(file: string): string {
  return /^~(?=$|[\\/])/.test(file) ? path.join(homedir(), file.slice(1)) : file;
}

/** Returns an error's operating system code; undefined for other errors, including the server's. */
export function systemCodeOf(error: unknown): string | undefined {
  const code = (error as { code?: unknown } | undefined)?.code;
  return typeof code === 'string' ? code : undefined;
}
