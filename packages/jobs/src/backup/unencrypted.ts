import type { Listed, Repository } from '@tdnode/backup-store';

/**
 * The warning, if any, for a job that has used unencrypted objects although a key is set. Anyone
 * who can write to the target can make those. Call it after the last read.
 */
export function unencryptedWarning(repository: Repository, manifests: readonly Listed[]): string[] {
  const keys = repository.unencryptedKeys(manifests);
  if (keys.length === 0) return [];
  return [
    `warning: ${keys.length} objects are not encrypted, so the backup key does not authenticate them, such as ${keys[0]}`,
  ];
}
