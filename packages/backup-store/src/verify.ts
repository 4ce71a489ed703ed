/** Reads a backup back from the target and compares every object with its checksum. */
import { errorMessageOf } from '@tdnode/common';
import type { DatabaseBackup, ObjectRef } from './manifest.ts';
import { isDamage } from './object-store.ts';
import { objectsOf } from './prune.ts';
import type { Repository } from './repository.ts';

/** What `verifyBackup` found, by key. */
export interface Verified {
  readonly sound: Set<string>;
  /** A message for each missing or damaged object. */
  readonly damaged: Map<string, string>;
}

/**
 * Reads a backup and the archived WAL after it. Rejects if the target fails. `onRead` is called with
 * the byte counts as they are read.
 */
export async function verifyBackup(
  repository: Repository,
  backup: DatabaseBackup,
  onRead: (bytes: number) => void,
): Promise<Verified> {
  const verified: Verified = { sound: new Set(), damaged: new Map() };
  const attempt = async <T>(key: string, read: () => Promise<T>): Promise<T | undefined> => {
    try {
      const result = await read();
      verified.sound.add(key);
      return result;
    } catch (error) {
      if (!isDamage(error)) throw error;
      verified.damaged.set(key, errorMessageOf(error));
      return undefined;
    }
  };
  const verify = (object: ObjectRef): Promise<void> =>
    attempt(object.key, async () => {
      for await (const piece of repository.read(object)) onRead(piece.length);
    });
  for (const object of objectsOf(backup)) await verify(object);
  for (const key of await repository.indexKeys(backup))
    for (const chunk of (await attempt(key, () => repository.index(key)))?.chunks ?? [])
      await verify(chunk);
  return verified;
}
