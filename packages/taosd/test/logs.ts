/** The logs of servers under test. They are written below `var/test-logs`, where `keep-failed-logs.ts` leaves those of a failure. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync } from 'node:fs';
import { testLogsFolder, until } from '@tdnode/testkit';
import path from 'node:path';

let folder = testLogsFolder();
let count = 0;

/** Creates the folder for the logs of one test file, and returns it. */
export function openLogFolder(name: string): string {
  mkdirSync(testLogsFolder(), { recursive: true });
  folder = mkdtempSync(path.join(testLogsFolder(), `${name}-`));
  return folder;
}

/** A new `logDir`. They are numbered in the order of their creation. */
export function newLogDir(name: string | number): string {
  const logDir = path.join(folder, `${String(++count).padStart(3, '0')}-${name}`);
  mkdirSync(logDir, { recursive: true });
  return logDir;
}

/** Copies the log files below `from`, for servers whose `logDir` the test does not choose. */
export function copyLogs(from: string, name: string): void {
  if (!existsSync(from)) return;
  const copy = ['-exec', 'cp', '--parents', '-t', newLogDir(name), '{}', '+'];
  const find = ['.', '-ignore_readdir_race', '-name', '*log.[01]', ...copy];
  spawnSync('find', find, { cwd: from, stdio: 'inherit' });
}

/** All that the servers with this `logDir` have logged, across restarts. Tests use `waitForLog` or `Taosd.finalLog`. */
export function readLog(logDir: string): string {
  return readdirSync(logDir)
    .filter((name) => /log\.[01]$/u.test(name))
    .toSorted()
    .map((name) => readFileSync(path.join(logDir, name), 'utf8'))
    .join('');
}

interface Logging {
  readonly logDir: string;
}

/** Waits until the whole log of a server, or of one of several, has a text or a pattern. Returns the match and its groups. */
export async function waitForLog(
  servers: Logging | readonly Logging[],
  wanted: string | RegExp,
): Promise<readonly string[]> {
  const logDirs = [servers].flat().map(({ logDir }) => logDir);
  let match: readonly string[] | null = null;
  await until(() => {
    const log = logDirs.map(readLog).join('');
    if (typeof wanted !== 'string') match = wanted.exec(log);
    else if (log.includes(wanted)) match = [wanted];
    return match !== null;
  }).catch((cause: unknown) => {
    throw new Error(`no log in ${logDirs.join(', ')} has ${String(wanted)}`, { cause });
  });
  return match!;
}
