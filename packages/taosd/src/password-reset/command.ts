/** `taosd --reset-root-password`: the owner of a stopped dnode's data folder requests a new password for root. */
import { statSync } from 'node:fs';
import { isMissingFile, nodeFileSystem } from '@tdnode/common';
import { hashPassword, passwordProblem } from '@tdnode/mnode';
import { reasonOf, StartupError, writeResetRequest } from '@tdnode/server';
import { lockDataDir } from '../disks/data-lock.ts';
import { readNewPassword } from './read-password.ts';

/**
 * Resolves with the exit status; throws StartupError while a server runs on the folder, and for an
 * invalid password.
 */
export async function runPasswordReset(
  dataDir: string,
  print: (line: string) => void,
): Promise<number> {
  requireOwnDnode(dataDir);
  using _lock = lockDataDir(dataDir);
  const password = await readNewPassword();
  const problem = passwordProblem(password);
  if (problem !== undefined) throw new StartupError(`${problem}; nothing was changed`);
  const file = writeResetRequest(nodeFileSystem, dataDir, await hashPassword(password));
  print(
    "Start taosd. It sets the new password and drops root's tokens as soon as it reaches the mnode master.",
  );
  print(`To cancel before that, delete ${file}.`);
  return 0;
}

function requireOwnDnode(dataDir: string): void {
  let owner: number;
  try {
    owner = statSync(dataDir).uid;
    statSync(`${dataDir}/dnode/dnodeCfg.json`);
  } catch (error) {
    const cause = isMissingFile(error) ? 'it holds no dnode of a cluster' : reasonOf(error);
    throw new StartupError(`cannot reset root's password in dataDir ${dataDir}: ${cause}`);
  }
  if ((process.getuid?.() ?? owner) !== owner)
    throw new StartupError(
      `only the owner of dataDir ${dataDir} (user id ${owner}) may reset root's password`,
    );
}
