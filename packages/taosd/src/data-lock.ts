/**
 * One taosd per dataDir. The lock is the kernel's own on a file that only the owner can open (`flock`): it belongs to one
 * process and ends with it, however it ends. Where there is no program `flock`, and to name the holder, `dnode/.running` has the
 * holder's pid and start time: it holds while that process lives.
 */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { reasonOf, StartupError } from './startup-error.ts';

const OWNER_ONLY = 0o600;
/** Exit status of `flock` for a lock that another process has. */
const REFUSED = 1;

/** Another process holds the lock. */
export class LockedError extends StartupError {}

/** A held lock. */
export interface DataLock {
  release(): void;
}

/** Takes the lock of a folder that exists; throws a LockedError that names the holder. */
export function lockDataDir(dataDir: string): DataLock {
  const folder = path.join(dataDir, 'dnode');
  const file = path.join(folder, '.running');
  fs.mkdirSync(folder, { recursive: true });
  const lock = fs.openSync(path.join(folder, '.lock'), 'a', OWNER_ONLY);
  const holder = readHolder(file);
  if (!isLocked(lock) || (holder !== undefined && isAlive(holder))) {
    fs.closeSync(lock);
    const who = holder === undefined ? '' : ` (process ${holder.pid})`;
    throw new LockedError(`another taosd${who} is using the data folder ${dataDir}`);
  }
  fs.writeFileSync(file, `${process.pid} ${startTimeOf(process.pid)}\n`);
  return {
    release: () => {
      try {
        fs.rmSync(file, { force: true });
      } catch (error) {
        // The disk has failed. The file names this process, so it holds nothing once the process has ended.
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
    return undefined; // no file: nobody
  }
}

function isAlive({ pid, startTime }: Holder): boolean {
  return pid !== process.pid && startTime !== '' && startTimeOf(pid) === startTime;
}

/** Ticks since boot at which a process began; empty when there is none, or when it has ended and nobody asked how. */
function startTimeOf(pid: number): string {
  try {
    const stat = fs.readFileSync(`/proc/${pid}/stat`, 'latin1');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' '); // from field 3, behind the name
    return fields[0] === 'Z' ? '' : (fields[19] ?? '');
  } catch {
    return '';
  }
}

/**
 * Whether the open file is locked now. The lock belongs to the open file, not to the program that sets it: it stays when that has
 * ended. Only a refusal of the kernel counts as one.
 */
function isLocked(descriptor: number): boolean {
  const { status } = spawnSync('flock', ['-x', '-n', '3'], {
    stdio: ['ignore', 'ignore', 'ignore', descriptor],
  });
  return status !== REFUSED;
}
