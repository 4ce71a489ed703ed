/** Which glibc function a file call reaches depends on the version of Node.js, and a call that is missed would hide faults. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { faultyTaosd, setDisk, type DiskState } from './faulty-disk.ts';

const GROWING = ['write', 'writev', 'writeSync', 'appendFile', 'mkdir'];
const SYNCING = ['sync', 'datasync', 'fsyncSync'];
const WRITING = [...GROWING, ...SYNCING, 'overwrite', 'truncate', 'rename'];
const READING = ['read', 'readv', 'readdir', 'stat', 'statfs'];

test("faults reach Node's file calls in one folder, also on an unlinked file", async (context) => {
  const program = faultyTaosd(context);
  const dir = mkdtempSync(`${tmpdir()}/tdnode-`);
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const NODE_OPTIONS = `--import=${new URL('try-calls.mjs', import.meta.url).href}`;
  const child = spawn(program, ['-c', `${dir}/cfg`], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    env: { ...process.env, NODE: process.execPath, NODE_OPTIONS },
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  await once(child, 'message');

  const expectFailures = async (state: DiskState, calls: string[], code = ''): Promise<void> => {
    setDisk(`${dir}/data`, state);
    child.send('try');
    const [codes] = await once(child, 'message');
    expect(codes, state).toEqual(Object.fromEntries(calls.map((call) => [call, code])));
  };
  await expectFailures('full', GROWING, 'ENOSPC');
  await expectFailures('read-only', WRITING, 'EROFS');
  await expectFailures('sync fails', SYNCING, 'EIO');
  await expectFailures('all fails', [...WRITING, ...READING], 'EIO');
  // libuv has no names for these.
  await expectFailures('over quota', GROWING, 'EDQUOT');
  await expectFailures('stale', [...WRITING, ...READING], 'ESTALE');
  await expectFailures('corrupt', READING, 'EUCLEAN');
  await expectFailures('slow', []);
  await expectFailures('sound', []);
});
