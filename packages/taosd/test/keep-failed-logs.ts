/**
 * Runs before each end-to-end test file (`setupFiles`). A bug in its logs fails it, and they are
 * removed only if all of it passes.
 */
import { readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import path from 'node:path';
import { afterAll, afterEach, beforeEach, expect, type RunnerTask } from 'vitest';
import { newBugsIn } from './logged-bugs.ts';
import { openLogFolder } from './logs.ts';

const PRINTED_LINES = 25;

const folder = openLogFolder(path.basename(expect.getState().testPath!, '.test.ts'));

function hasFailed(task: RunnerTask): boolean {
  return task.result?.state === 'fail' || (task.type === 'suite' && task.tasks.some(hasFailed));
}

/** Prints recent logs, for runs of which only the output is available. */
function printLogsChangedSince(time: number): void {
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    const file = path.join(folder, name);
    const stats = statSync(file);
    if (!stats.isFile() || stats.mtimeMs < time) continue;
    const lines = readFileSync(file, 'utf8').split('\n').slice(-PRINTED_LINES);
    process.stderr.write(`==> ${file} <==\n${lines.join('\n')}\n`);
  }
}

function failOnBugs(): void {
  const bugs = newBugsIn(folder);
  if (bugs.length > 0) throw new Error(`a server has logged a bug:\n${bugs.join('\n')}`);
}

afterEach(failOnBugs);

beforeEach(({ onTestFailed }) => {
  const start = Date.now();
  onTestFailed(() => printLogsChangedSince(start));
});

// Vitest requires the first parameter to be destructured.
// oxlint-disable-next-line no-empty-pattern
afterAll(({}, file) => {
  failOnBugs();
  if (hasFailed(file)) process.stderr.write(`the logs of ${file.name} are kept in ${folder}\n`);
  else rmSync(folder, { recursive: true });
});
