/** The lock of a data folder with a working, missing or failing `flock`, and the files of 0.3.0. */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { skipUnless } from '@tdnode/testkit';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { lockDataDir } from './data-lock.ts';
import { lockFile } from './file-lock.ts';

let folder = '';
let running = '';
beforeEach(() => {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'taosd-'));
  running = path.join(folder, 'dnode/.running');
  fs.mkdirSync(path.dirname(running));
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
    const lock = lockDataDir(folder);
    for (const second of paths) {
      vi.stubEnv('PATH', second);
      expect(() => lockDataDir(folder)).toThrow(
        `another taosd (process ${process.pid}) is using the data folder ${folder}`,
      );
    }
    lock.release();
  }
  // Other users cannot open the file, so they cannot lock it.
  expect(fs.statSync(path.join(folder, 'dnode/.lock')).mode & 0o777).toBe(0o600);
});

test('an error of the kernel does not pass as a lock', () => {
  vi.stubEnv('PATH', folder);
  const neverOpened = 1_000_000;
  expect(() => lockFile(neverOpened)).toThrow('refuses locks (EBADF)');
});

test('a holder is stale if its process has exited or its pid was reused', () => {
  const gone = spawnSync(process.execPath, ['-e', '']).pid;
  const reused = [`${process.ppid} 1 locked`, `${process.ppid}  locked`];
  for (const holder of [`${gone} 12345`, `${gone} `, ...reused, '0', 'nonsense', '']) {
    fs.writeFileSync(running, holder);
    lockDataDir(folder).release();
    expect(fs.existsSync(running)).toBe(false);
  }
});

test('release 0.3.0 without flock holds the folder by its pid and start time', (context) => {
  skipUnless(context, fs.existsSync('/proc/self/stat'), 'there is no /proc');
  const holder = (pid: number): string =>
    `${pid} ${fs.readFileSync(`/proc/${pid}/stat`, 'latin1').split(') ').at(-1)!.split(' ')[19]}`;
  fs.writeFileSync(running, `${holder(process.ppid)}\n`);
  expect(() => lockDataDir(folder)).toThrow(`process ${process.ppid}`);
  fs.writeFileSync(running, `${process.ppid} 1\n`);
  const lock = lockDataDir(folder);
  // That release reads the first two words.
  expect(fs.readFileSync(running, 'utf8')).toBe(`${holder(process.pid)} locked\n`);
  lock.release();
});

test('release 0.3.0 without /proc holds the folder by its pid', () => {
  fs.writeFileSync(running, `${process.ppid} \n`);
  expect(() => lockDataDir(folder)).toThrow(`if that process is no taosd, delete ${running}`);
});
