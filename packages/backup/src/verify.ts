/** Reads a backup back from the target and compares every object with its checksum. */
import { ErrorCode, TaosError, errorMessageOf } from '@tdnode/common';
import type { DatabaseBackup, ObjectRef } from './manifest.ts';
import { objectsOf } from './prune.ts';
import type { Repository } from './repository.ts';

/**
 * Verifies a backup and the archived WAL after it. Returns a message for each missing or damaged
 * object, and rejects if the target fails. `onRead` is called with the byte counts as they are
 * read.
 */
export async function verifyBackup(
  repository: Repository,
  backup: DatabaseBackup,
  onRead: (bytes: number) => void,
): Promise<string[]> {
  const problems: string[] = [];
  const note = (error: unknown): void => {
    if (!(error instanceof TaosError) || error.code !== ErrorCode.COM_FILE_CORRUPTED) throw error;
    problems.push(errorMessageOf(error));
  };
  const verify = async (object: ObjectRef): Promise<void> => {
    for await (const piece of repository.read(object)) onRead(piece.length);
  };
  for (const object of objectsOf(backup)) await verify(object).catch(note);
  try {
    for await (const { chunks } of repository.indexes(backup))
      for (const chunk of chunks) await verify(chunk).catch(note);
  } catch (error) {
    note(error);
  }
  return problems;
}
