/**
 * Takes the kernel's exclusive lock on an open file (flock(2)), for which Node.js has no call. The
 * lock lasts until the file is closed, however its process ends.
 */
import { spawnSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { constants } from 'node:os';
import { nameOfErrno } from '@tdnode/common';
import type Koffi from 'koffi';

/** The same values on Linux, macOS and the BSDs. */
const LOCK_EX = 2;
const LOCK_NB = 4;
/** Exit status of `flock` when another process holds the lock. */
const EXIT_BUSY = 1;

/** `busy`: the file is locked through another descriptor. */
export type LockOutcome = 'locked' | 'busy';

/** Does not wait. Throws if the kernel cannot be asked, or the file system has no locks. */
export function lockFile(descriptor: number): LockOutcome {
  // The program comes first, because the addon would stay in memory.
  return lockByProgram(descriptor) ?? lockByAddon(descriptor);
}

/**
 * The lock belongs to the open file description, so it outlives the child. Returns undefined if
 * the program is missing or fails.
 */
function lockByProgram(descriptor: number): LockOutcome | undefined {
  const { status, stderr } = spawnSync('flock', ['-x', '-n', '3'], {
    stdio: ['ignore', 'ignore', 'pipe', descriptor],
  });
  if (status === 0) return 'locked';
  // BusyBox has this status for errors too, but prints those.
  return status === EXIT_BUSY && stderr.length === 0 ? 'busy' : undefined;
}

function lockByAddon(descriptor: number): LockOutcome {
  const koffi = loadAddon();
  const flock = koffi.load(null).func('int flock(int fd, int operation)');
  if (flock(descriptor, LOCK_EX | LOCK_NB) === 0) return 'locked';
  const errno = koffi.errno();
  if (errno === constants.errno.EWOULDBLOCK) return 'busy';
  throw new Error(`its file system refuses locks (${nameOfErrno(errno) ?? errno})`);
}

function loadAddon(): typeof Koffi {
  try {
    return createRequire(import.meta.url)('koffi') as typeof Koffi;
  } catch (cause) {
    const [reason] = (cause as Error).message.split('\n');
    throw new Error(`neither the flock program nor the koffi package works (${reason})`, { cause });
  }
}
