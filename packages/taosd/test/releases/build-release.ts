/** Builds a release from the git history, as a user would from a checkout. */
import { execFile, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { onTestFinished } from 'vitest';

const run = promisify(execFile);

/** This checkout. */
export const CHECKOUT = path.resolve(import.meta.dirname, '../../../..');

/** False in a shallow clone, in an unpacked archive, and without git. */
export function hasCommit(commit: string): boolean {
  return spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: CHECKOUT }).status === 0;
}

/** Returns the folder of the built release, which is removed after the running test. */
export async function buildRelease(commit: string): Promise<string> {
  const folder = mkdtempSync(path.join(tmpdir(), `tdnode-${commit}-`));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const archive = path.join(folder, 'source.tar');
  await run('git', ['archive', '--output', archive, commit], { cwd: CHECKOUT });
  await run('tar', ['-x', '-f', archive], { cwd: folder });
  // The variables of an enclosing `npm run` describe this checkout.
  const env = Object.fromEntries(
    Object.entries(process.env).filter(
      ([name]) => !/^npm_(?:package|lifecycle|config_local_prefix)/u.test(name),
    ),
  );
  await run('npm', ['ci', '--prefer-offline', '--no-audit', '--no-fund'], { cwd: folder, env });
  return folder;
}
