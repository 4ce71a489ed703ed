/** Builds a release from the git history, with its own dependencies and build script. */
import { execFile, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** This checkout. */
export const CHECKOUT = path.resolve(import.meta.dirname, '../../../..');

/** False in a shallow clone, in an unpacked archive, and without git. */
export function hasCommit(commit: string): boolean {
  return spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: CHECKOUT }).status === 0;
}

const builds = new Map<string, Promise<string>>();
const folders: string[] = [];

/** Returns the folder of the built release, which the tests of a file share until `removeReleases`. */
export function buildRelease(commit: string): Promise<string> {
  if (!builds.has(commit)) builds.set(commit, build(commit));
  return builds.get(commit)!;
}

export function removeReleases(): void {
  builds.clear();
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true });
}

async function build(commit: string): Promise<string> {
  const folder = mkdtempSync(path.join(tmpdir(), `tdnode-${commit}-`));
  folders.push(folder);
  const archive = path.join(folder, 'source.tar');
  await run('git', ['archive', '--output', archive, commit], { cwd: CHECKOUT });
  await run('tar', ['-x', '-f', archive], { cwd: folder });
  // The variables of an enclosing `npm run` describe this checkout.
  const env = Object.fromEntries(
    Object.entries(process.env).filter(
      ([name]) => !/^npm_(?:package|lifecycle|config_local_prefix)/u.test(name),
    ),
  );
  const options = { cwd: folder, env };
  await run(
    'npm',
    ['ci', '--prefer-offline', '--no-audit', '--no-fund', '--ignore-scripts'],
    options,
  );
  await run('npm', ['exec', '--call', buildScriptOf(folder)], options);
  return folder;
}

/** A release's types have been checked. Without that step, the same files take half the time. */
function buildScriptOf(folder: string): string {
  const manifest = readFileSync(path.join(folder, 'package.json'), 'utf8');
  const { scripts } = JSON.parse(manifest) as { scripts: { build: string } };
  return scripts.build.replace('tsc -b', 'tsc -b --noCheck');
}
