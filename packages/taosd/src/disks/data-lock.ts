/**
 * Ensures that only one taosd uses a data folder.
 *
 * The lock is the kernel's, on `dnode/.lock`, which only the owner can open. A folder that cannot
 * be locked is not used. `dnode/.running` names the holder. Releases up to 0.3.0 have only that
 * file if the `flock` program is missing, so it is written and obeyed too.
 */
import fs from 'node:fs';
import path from 'node:path';
import { isMissingFile, readKernelFile, systemCodeOf } from '@tdnode/common';
import { reasonOf, StartupError } from '@tdnode/server';
import { lockFile } from './file-lock.ts';

const OWNER_ONLY = 0o600;
/** The third word of `.running`: its writer had the kernel's lock. */
const LOCKED = 'locked';
/** The index of `starttime` among the fields of /proc/<pid>/stat after the command's name. */
const START_TIME_FIELD = 19;

/** Another process holds the lock. */
export class LockedError extends StartupError {}

/** An acquired lock on a data folder. */
export interface DataLock {
  release(): void;
}

/** The content of `.running`. */
interface Holder {
  readonly pid: number;
  /** In ticks since boot; empty if the writer had no /proc. */
  readonly startTime: string;
  readonly hadLock: boolean;
}

/**
 * Locks an existing data folder. Throws a LockedError that names the holder, or a StartupError if
 * locks do not work.
 */
export function lockDataDir(dataDir: string): DataLock {
  const folder = path.join(dataDir, 'dnode');
  const file = path.join(folder, '.running');
  fs.mkdirSync(folder, { recursive: true });
  const lock = fs.openSync(path.join(folder, '.lock'), 'a', OWNER_ONLY);
  try {
    if (!tryLock(lock, dataDir)) throw inUse(dataDir, readHolder(file));
    requireEnded(file, dataDir);
    fs.writeFileSync(file, `${process.pid} ${startTimeOf(process.pid)} ${LOCKED}\n`);
  } catch (error) {
    fs.closeSync(lock);
    throw error;
  }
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

function tryLock(descriptor: number, dataDir: string): boolean {
  try {
    return lockFile(descriptor) === 'locked';
  } catch (cause) {
    const message = `the data folder ${dataDir} cannot be locked: ${reasonOf(cause)}`;
    throw new StartupError(message, { cause });
  }
}

/** Throws if the process that `file` names may still run, although the kernel's lock was free. */
function requireEnded(file: string, dataDir: string): void {
  const holder = readHolder(file);
  // A restarted container gives its server the same pid.
  if (holder === undefined || holder.pid === process.pid) return;
  const canCompare = holder.startTime !== '' && startTimeOf(process.pid) !== '';
  if (canCompare) {
    if (startTimeOf(holder.pid) === holder.startTime) throw inUse(dataDir, holder);
  } else if (!holder.hadLock && processExists(holder.pid)) {
    // Without start times, a reused pid cannot be told from an earlier release that still runs.
    throw inUse(dataDir, holder, `; if that process is no taosd, delete ${file}`);
  }
}

function inUse(dataDir: string, holder: Holder | undefined, advice = ''): LockedError {
  const holderText = holder === undefined ? '' : ` (process ${holder.pid})`;
  return new LockedError(`another taosd${holderText} is using the data folder ${dataDir}${advice}`);
}

function readHolder(file: string): Holder | undefined {
  let text: string;
  try {
    text = fs.readFileSync(file, 'utf8');
  } catch (error) {
    if (isMissingFile(error)) return undefined;
    throw error;
  }
  const [pid = '', startTime = '', mark] = text.trim().split(' ');
  // A crash may leave the file empty or torn.
  if (!/^[1-9]\d*$/u.test(pid)) return undefined;
  return { pid: Number(pid), startTime, hadLock: mark === LOCKED };
}

function processExists(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return systemCodeOf(error) === 'EPERM'; // it is another user's
  }
}

/** Returns '' if the process does not exist or is a zombie, and on a system without /proc. */
function startTimeOf(pid: number): string {
  const stat = readKernelFile(`/proc/${pid}/stat`) ?? '';
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [state] = fields;
  return state === 'Z' ? '' : (fields[START_TIME_FIELD] ?? '');
}
