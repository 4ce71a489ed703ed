import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { removeAfterFile } from './leftovers.ts';

/** Far more than the file operations that a job has in progress at one time. */
const REMOVAL_ATTEMPTS = 100;

/**
 * Creates a real folder for an in-process test. It is removed after the file's last test, when the
 * file's servers have stopped.
 */
export function temporaryFolder(name: string): string {
  const folder = mkdtempSync(path.join(tmpdir(), `tdnode-${name}-`));
  removeAfterFile(() => removeFolder(folder));
  return folder;
}

/**
 * A dnode that stops cancels its backups without waiting for them, so one may still be writing here.
 * The removal is synchronous, which keeps that backup from starting further file operations.
 */
function removeFolder(folder: string): void {
  for (let attempt = 1; ; attempt++) {
    try {
      return rmSync(folder, { recursive: true });
    } catch (error) {
      // An operation that had already started has added a file. The next attempt finds that file.
      const hasNewFile = (error as NodeJS.ErrnoException).code === 'ENOTEMPTY';
      if (!hasNewFile || attempt === REMOVAL_ATTEMPTS) throw error;
    }
  }
}
