// Part of `npm run build`: the commit that a build is made of.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';

const DIGITS = 8;

/** The image's build stage has no git program, and of .git only the files that .dockerignore lets through. */
function commitFromFiles(root) {
  const read = (name) => {
    const file = path.join(root, '.git', name);
    return existsSync(file) ? readFileSync(file, 'utf8').trim() : '';
  };
  const head = read('HEAD');
  if (!head.startsWith('ref: ')) return head;
  const ref = head.slice('ref: '.length);
  const packed = read('packed-refs')
    .split('\n')
    .find((line) => line.endsWith(` ${ref}`));
  return read(ref) || (packed ?? '');
}

/** The abbreviated commit, with `-dirty` if tracked files differ from it; `unknown` outside a repository. */
export function commitOf(root) {
  // Without --git-dir, git would use a repository that merely contains this folder.
  const git = (...words) =>
    spawnSync('git', ['--git-dir=.git', ...words], { cwd: root, encoding: 'utf8' });
  const head = git('rev-parse', 'HEAD');
  if (head.status !== 0) return commitFromFiles(root).slice(0, DIGITS) || 'unknown';
  // npm rewrites the lockfile when it installs.
  const changes = git('status', '--porcelain', '--untracked-files=no', '--', ':!package-lock.json');
  return head.stdout.slice(0, DIGITS) + (changes.stdout === '' ? '' : '-dirty');
}
