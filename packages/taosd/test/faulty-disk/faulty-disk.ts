/**
 * Disk faults for real taosd processes, without privileges:
 *
 *     const cluster = new TestCluster(settings, faultyTaosd(context)); // or newTaosd
 *     setDisk(dnode.dataDir, 'sync hangs'); // or secondDataDir
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { closeSync, constants, mkdirSync, openSync, renameSync, writeSync } from 'node:fs';
import path from 'node:path';
import { skipUnless } from '@tdnode/testkit';
import type { TestContext } from 'vitest';

/** In the order of `enum state` in preload.c. */
export const DISK_STATES = [
  'sound',
  'full', // no free space, and ENOSPC when a file grows or a folder is made; deleting frees nothing
  'read-only', // EROFS for every change and sync
  'sync fails', // EIO
  'all fails', // EIO, for reads too
  'sync hangs', // a call that hangs continues when the state changes
  'writes hang', // every change and sync
  'all hangs',
  'slow', // 100 ms for a sync, and 5 ms for a change
  'over quota', // as 'full', but with EDQUOT, and the free space stays
  'stale', // ESTALE for every call, as from an NFS server that has lost the folder
  'corrupt', // EUCLEAN for reads
] as const;

export type DiskState = (typeof DISK_STATES)[number];

const LIBRARY = path.resolve(import.meta.dirname, '../../../../var/faulty-disk.so');

/** Returns a replacement for `bin/taosd` that obeys `setDisk`. Skips the test if this machine cannot build it. */
export function faultyTaosd(context: TestContext): string {
  const canBuild = process.platform === 'linux' && spawnSync('cc', ['--version']).status === 0;
  skipUnless(context, canBuild, 'disk faults need Linux and a C compiler (`cc`)');
  // The servers of other test files may be loading the library, so it is replaced in one step.
  const draft = `${LIBRARY}.${process.pid}`;
  const source = path.join(import.meta.dirname, 'preload.c');
  mkdirSync(path.dirname(LIBRARY), { recursive: true });
  execFileSync('cc', ['-shared', '-fPIC', '-Wall', '-o', draft, source, '-ldl']);
  renameSync(draft, LIBRARY);
  return path.join(import.meta.dirname, 'taosd');
}

/** Takes effect at once, for open files too, and lasts across restarts. The test's own access to the folder is not affected. */
export function setDisk(dataDir: string, state: DiskState): void {
  // The server has mapped the file, so it must not be truncated.
  const fd = openSync(`${dataDir}.state`, constants.O_WRONLY | constants.O_CREAT);
  writeSync(fd, Uint8Array.of(DISK_STATES.indexOf(state)));
  closeSync(fd);
}
