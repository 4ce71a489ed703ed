/**
 * Opens the data folders: locks them, replays their journals and, for the server, prepares and marks
 * the secondary ones.
 */
import fs from 'node:fs';
import path from 'node:path';
import { nodeFileSystem } from '@tdnode/common';
import type { DnodeIdentity } from '@tdnode/dnode';
import { reasonOf, StartupError } from '@tdnode/server';
import { recoverJournal } from '@tdnode/wal';
import { unusable, type DataDirs } from './data-dir.ts';
import { LockedError, lockDataDir } from './data-lock.ts';
import { addUsedFolders, readContents, readIdentity, writeOwner } from './disk-files.ts';
import { makeFolder } from '../host/startup-checks.ts';

/** Locked folders. A secondary one that could not be locked is among the failures. */
export interface DataDisks extends DataDirs, Disposable {}

/**
 * Opens the folders for the server; the primary one must exist. Throws StartupError if another
 * taosd uses one of them.
 */
export function openDisks(dirs: DataDirs): DataDisks {
  const identity = dirs.secondary.length > 0 ? readIdentity(dirs.primary) : undefined;
  const disks = lockAll(dirs, (folder) => {
    makeFolder(path.join(folder, 'vnode'));
    fs.accessSync(path.join(folder, 'vnode'), fs.constants.W_OK);
    if (identity !== undefined) markDisk(folder, identity);
  });
  try {
    if (disks.secondary.length > 0) addUsedFolders(disks.primary, disks.secondary);
  } catch (error) {
    disks[Symbol.dispose]();
    throw error;
  }
  return disks;
}

/** Locks the folders for an offline command, skipping those that the server has not used yet. */
export function lockDisks(dirs: DataDirs): DataDisks {
  if (fs.statSync(dirs.primary, { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new StartupError(`there is no data folder ${dirs.primary}`);
  const secondary = dirs.secondary.filter((folder) => fs.existsSync(path.join(folder, 'vnode')));
  return lockAll({ ...dirs, secondary });
}

/**
 * A new dnode marks its secondary folders when it joins. If that fails it must stop, through `onLost`:
 * unmarked vnodes block the next start.
 */
export function markAtJoin(
  secondaryDirs: readonly string[],
  identity: DnodeIdentity,
  onLost: (error: Error) => void,
): void {
  try {
    for (const folder of secondaryDirs) markDisk(folder, identity);
  } catch (error) {
    onLost(error as Error);
  }
}

function markDisk(folder: string, identity: DnodeIdentity): void {
  if (readContents(folder).owner === undefined) writeOwner(folder, identity);
}

function lockAll(dirs: DataDirs, prepare?: (folder: string) => void): DataDisks {
  using locks = new DisposableStack();
  locks.use(lockDataDir(dirs.primary));
  replayJournal(dirs.primary);
  const secondary: string[] = [];
  const failures = [...dirs.failures];
  for (const folder of dirs.secondary) {
    try {
      makeFolder(folder);
      locks.use(lockDataDir(folder));
      replayJournal(folder);
      prepare?.(folder);
      secondary.push(folder);
    } catch (error) {
      if (error instanceof LockedError) throw error;
      failures.push(unusable(folder, reasonOf(error)));
    }
  }
  const held = locks.move();
  return { primary: dirs.primary, secondary, failures, [Symbol.dispose]: () => held.dispose() };
}

/** Without its journal, a folder's WALs may lack acknowledged writes, so it must not be used. */
function replayJournal(folder: string): void {
  try {
    recoverJournal(nodeFileSystem, folder);
  } catch (error) {
    throw new StartupError(
      `the newest writes in ${folder}/journal cannot be copied into their WALs: ${reasonOf(error)}; do not delete that folder, but repair the disk or free some space, and try again`,
    );
  }
}
