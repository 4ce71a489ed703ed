/** The lock of a data folder with a working, missing or failing `flock`. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { lockDataDir } from './data-lock.ts';
import { lockFile } from './file-lock.ts';

let folder = '';
let file = '';
beforeEach(() => {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'taosd-'));
  file = path.join(folder, 'dnode/.lock');
  fs.mkdirSync(path.dirname(file));
});
afterEach(() => {
  vi.unstubAllEnvs();
  fs.rmSync(folder, { recursive: true });
});

test.each([
  ['missing', undefined],
  ['failing', 'exit 127'],
  ['failing with the status of a busy lock', 'echo unknown option >&2; exit 1'],
])("servers exclude each other if one's flock program is %s", (_name, script) => {
  if (script !== undefined)
    fs.writeFileSync(path.join(folder, 'flock'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const paths = [process.env['PATH'], folder];
  for (const first of paths) {
    vi.stubEnv('PATH', first);
    using _lock = lockDataDir(folder);
    for (const second of paths) {
      vi.stubEnv('PATH', second);
      expect(() => lockDataDir(folder)).toThrow(
        `another taosd (process ${process.pid}) is using the data folder ${folder}`,
      );
    }
  }
  // Other users cannot open the file, so they cannot lock it.
  expect(fs.statSync(file).mode & 0o777).toBe(0o600);
});

test('an error of the kernel does not pass as a lock', () => {
  vi.stubEnv('PATH', folder);
  const neverOpened = 1_000_000;
  expect(() => lockFile(neverOpened)).toThrow('refuses locks (EBADF)');
});

test('the process id that a killed holder has left does not lock the folder', () => {
  fs.writeFileSync(file, `${process.ppid}\n`);
  const lock = lockDataDir(folder);
  expect(fs.readFileSync(file, 'utf8')).toBe(`${process.pid}\n`);
  lock[Symbol.dispose]();
  expect(fs.readFileSync(file, 'utf8')).toBe('');
});
