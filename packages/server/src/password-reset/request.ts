/**
 * A pending reset of root's password: `dataDir/dnode/rootPasswordReset`, one line with the salted
 * hash of the new password. The offline command writes only this file. The metadata are replicated,
 * so they may change only through the mnode's log.
 */
import { replaceFile, type FileSystem } from '@tdnode/common';
import { readHash, writeHash, type PasswordHash } from '@tdnode/mnode';
import { StartupError } from '../startup-error.ts';

const OWNER_ONLY = 0o600;

function fileOf(dataDir: string): string {
  return `${dataDir}/dnode/rootPasswordReset`;
}

/** Stores the request durably, replacing an earlier one, and returns the path of its file. */
export function writeResetRequest(fs: FileSystem, dataDir: string, hash: PasswordHash): string {
  replaceFile(fs, fileOf(dataDir), Buffer.from(`${writeHash(hash)}\n`), OWNER_ONLY);
  return fileOf(dataDir);
}

/** Returns undefined if no reset is pending; throws StartupError if the file is damaged. */
export function readResetRequest(fs: FileSystem, dataDir: string): PasswordHash | undefined {
  const file = fileOf(dataDir);
  if (!fs.exists(file)) return undefined;
  const hash = readHash(new TextDecoder().decode(fs.readFile(file)).trim());
  if (hash !== undefined) return hash;
  throw new StartupError(
    `${file} holds no password hash: delete it, or run taosd --reset-root-password again`,
  );
}

/** Removes the request durably, so that a later start does not undo a later change of the password. */
export function removeResetRequest(fs: FileSystem, dataDir: string): void {
  if (fs.exists(fileOf(dataDir))) fs.unlink(fileOf(dataDir));
  fs.syncFolder(`${dataDir}/dnode`);
}
