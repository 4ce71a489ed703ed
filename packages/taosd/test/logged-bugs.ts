/** Finds the bugs that servers under test have logged. Each fails a test, unless it is allowed. */
import { spawnSync } from 'node:child_process';
import { BUG_LOG_PREFIX } from '@tdnode/common';

const allowed: string[] = [];
const seen = new Set<string>();

/** Declares that this test file provokes a bug whose log line contains `text`. */
export function allowBug(text: string): void {
  allowed.push(text);
}

/** The lines of bugs in the logs below `folder`. Each is returned once. */
export function newBugsIn(folder: string): string[] {
  // Servers may still run, so files come and go: `-s` skips those.
  const words = ['-rsaF', '--include=*log.[01]', BUG_LOG_PREFIX, folder];
  const { stdout, error } = spawnSync('grep', words, { encoding: 'utf8' });
  if (error !== undefined) throw error;
  const lines = stdout.split('\n').filter((line) => line !== '' && !seen.has(line));
  for (const line of lines) seen.add(line);
  return lines.filter((line) => !allowed.some((text) => line.includes(text)));
}
