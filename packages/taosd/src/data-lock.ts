/**
 * Ensures that only one taosd uses a data folder.
 *
 * The lock is a kernel `flock` on a file that only the owner can open, so it is released however
 * the process ends. `dnode/.running` also records the holder's pid and start time. It identifies
 * the holder in error messages and, if the `flock` program is missing, acts as the lock for as long
 * as that process is alive.
 */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { reasonOf, StartupError } from './startup-error.ts';

const OWNER_ONLY = 0o600;
/** Exit status of `flock` when another process holds the lock. */
const REFUSED = 1;

/** Another process holds the lock. */
export class LockedError extends StartupError {}

/** An acquired lock on a data folder. */
export interface DataLock {
  release(): void;
}

/** Locks an existing data folder. Throws a LockedError that names the holder. */
export function lockDataDir(dataDir: string): DataLock {
  const folder = path.join(dataDir, 'dnode');
  const file = path.join(folder, '.running');
  fs.mkdirSync(folder, { recursive: true });
  const lock = fs.openSync(path.join(folder, '.lock'), 'a', OWNER_ONLY);
  const holder = readHolder(file);
  if (!tryLock(lock) || (holder !== undefined && isAlive(holder))) {
    fs.closeSync(lock);
    const holderText = holder === undefined ? '' : ` (process ${holder.pid})`;
    throw new LockedError(`another taosd${holderText} is using the data folder ${dataDir}`);
  }
  fs.writeFileSync(file, `${process.pid} ${startTimeOf(process.pid)}\n`);
  return {
    release: () => {
      try {
        fs.rmSync(file, { force: true });
      } catch (error) {
        // The disk has failed. The file names this process, so it goes stale once the process
        // exits.
        process.stderr.write(`taosd: ${file} was not removed: ${reasonOf(error)}\n`);
      }
      fs.closeSync(lock);
    },
  };
}

interface Holder {
  readonly pid: number;
  readonly startTime: string;
}

function readHolder(file: string): Holder | undefined {
  try {
    const [pid, startTime = ''] = fs.readFileSync(file, 'utf8').trim().split(' ');
    return Number.isInteger(Number(pid)) && Number(pid) > 0
      ? { pid: Number(pid), startTime }
      : undefined;
  } catch {
    return undefined; // no file, no holder
  }
}

function isAlive({ pid, startTime }: Holder): boolean {
  return pid !== process.pid && startTime !== '' && startTimeOf(pid) === startTime;
}

/**
 * Returns a process's start time in ticks since boot, or '' if it does not exist or is a zombie.
 */
function startTimeOf(pid: number): string {
  try {
    const stat = fs.readFileSync(`/proc/${pid}/stat`, 'latin1');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' '); // from field 3, after the command name
    return fields[0] === 'Z' ? '' : (fields[19] ?? '');
  } catch {
    return '';
  }
}

/**
 * Tries to lock the open file, and returns false only if the kernel refuses. The lock belongs to
 * the open file description, so it outlives the `flock` child process.
 */
function tryLock(descriptor: number): boolean {
  const { status } = spawnSync('flock', ['-x', '-n', '3'], {
    stdio: ['ignore', 'ignore', 'ignore', descriptor],
  });
  return status !== REFUSED;
}
