/** Reads the parts of a Dockerfile and a .dockerignore that the project uses; anything else is an error, not skipped. */
import { cpSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

export interface Instruction {
  readonly name: string;
  readonly text: string;
}

/** The instructions in order, with continued lines joined. */
export function readDockerfile(file: string): Instruction[] {
  const lines = readFileSync(file, 'utf8')
    .replaceAll(/^\s*#.*\n/gmu, '')
    .replaceAll('\\\n', '')
    .split('\n');
  return lines
    .filter((line) => line.trim() !== '')
    .map((line) => ({ name: line.split(' ')[0]!, text: line.slice(line.indexOf(' ')).trim() }));
}

/** A pattern matches a path and everything below it. */
function matcher(pattern: string): RegExp {
  if (/[?[\\]/u.test(pattern)) throw new Error(`.dockerignore: unsupported pattern ${pattern}`);
  const source = pattern.replaceAll(/\*\*\/|\*|\./gu, (wildcard) => {
    if (wildcard === '.') return '\\.';
    return wildcard === '*' ? '[^/]*' : '(?:.*/)?';
  });
  return new RegExp(`^${source}(?:/|$)`, 'u');
}

/** Copies the files that `root`/.dockerignore lets through. The last pattern that matches decides. */
export function copyBuildContext(root: string, target: string): void {
  const rules = readFileSync(path.join(root, '.dockerignore'), 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => ({ isKept: line.startsWith('!'), pattern: line.replace(/^!/u, '') }))
    .map((rule) => ({ ...rule, matches: matcher(rule.pattern) }));
  const copy = (folder: string): void => {
    mkdirSync(path.join(target, folder), { recursive: true });
    for (const entry of readdirSync(path.join(root, folder), { withFileTypes: true })) {
      const name = path.join(folder, entry.name);
      const isKept = rules.findLast(({ matches }) => matches.test(name))?.isKept ?? true;
      const holdsKept = rules.some((rule) => rule.isKept && rule.pattern.startsWith(`${name}/`));
      if (entry.isDirectory() && (isKept || holdsKept)) copy(name);
      else if (isKept) cpSync(path.join(root, name), path.join(target, name));
    }
  };
  copy('');
}
