/**
 * Ensures that only one taosd uses a data folder.
 *
 * The lock is the kernel's, on `dnode/.lock`, which only the owner can open. A folder that cannot
 * be locked is not used. The holder writes its process id into the file, only for error messages.
 */
import fs from 'node:fs';
import path from 'node:path';
import { reasonOf, StartupError } from '@tdnode/server';
import { lockFile } from './file-lock.ts';

const OWNER_ONLY = 0o600;

/** Another process holds the lock. */
export class LockedError extends StartupError {}

/**
 * Locks an existing data folder. Throws a LockedError that names the holder, or a StartupError if
 * locks do not work.
 */
export function lockDataDir(dataDir: string): Disposable {
  const file = path.join(dataDir, 'dnode', '.lock');
  fs.mkdirSync(path.dirname(file), { recursive: true });
  const lock = fs.openSync(file, 'a', OWNER_ONLY);
  try {
    if (!tryLock(lock, dataDir))
      throw new LockedError(`another taosd${holderText(file)} is using the data folder ${dataDir}`);
    fs.ftruncateSync(lock);
    fs.writeSync(lock, `${process.pid}\n`);
  } catch (error) {
    fs.closeSync(lock);
    throw error;
  }
  return {
    [Symbol.dispose]: () => {
      try {
        fs.ftruncateSync(lock);
      } catch (error) {
        // The disk has failed. The next holder replaces the id.
        process.stderr.write(`taosd: ${file} was not emptied: ${reasonOf(error)}\n`);
      }
      fs.closeSync(lock);
    },
  };
}

function tryLock(descriptor: number, dataDir: string): boolean {
  try {
    return lockFile(descriptor) === 'locked';
  } catch (cause) {
    const message = `the data folder ${dataDir} cannot be locked: ${reasonOf(cause)}`;
    throw new StartupError(message, { cause });
  }
}

/** Empty if the holder has not written its id. */
function holderText(file: string): string {
  const pid = fs.readFileSync(file, 'utf8').trim();
  return /^\d+$/u.test(pid) ? ` (process ${pid})` : '';
}
