export { openTarget } from './target.ts';
export type { ObjectStore, StoredObject } from './object-store.ts';
export { Repository, backupId } from './repository.ts';
export type * from './manifest.ts';
export { RateLimit } from './rate-limit.ts';
export { objectsOf, pruneBackups } from './prune.ts';
export { verifyBackup } from './verify.ts';
