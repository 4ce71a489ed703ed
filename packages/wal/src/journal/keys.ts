/**
 * A WAL's key is an empty file in its folder, which its entries in the journal name. They are valid
 * for as long as it exists.
 */
import { randomUUID } from 'node:crypto';
import type { FileSystem } from '@tdnode/common';

const PREFIX = 'journal-';

/** Returns the path of the folder's key, which is created durably if there is none. */
export function ensureKey(fs: FileSystem, folder: string): string {
  const [found] = keysIn(fs, folder);
  if (found !== undefined) return found;
  const path = `${folder}/${PREFIX}${randomUUID()}`;
  fs.open(path, 'create').close();
  fs.syncFolder(folder);
  return path;
}

/** Makes the WAL's entries invalid, durably. Its own files must have all that they held. */
export function removeKey(fs: FileSystem, folder: string): void {
  const keys = keysIn(fs, folder);
  if (keys.length === 0) return;
  for (const path of keys) fs.unlink(path);
  fs.syncFolder(folder);
}

/** The folder of the WAL whose key has this path. */
export function folderOfKey(path: string): string {
  return path.slice(0, path.lastIndexOf('/'));
}

function keysIn(fs: FileSystem, folder: string): string[] {
  const names = fs.list(folder).filter((name) => name.startsWith(PREFIX));
  return names.map((name) => `${folder}/${name}`);
}
