export { checkTarget, openTarget } from './target.ts';
export type { ObjectStore, StoredObject } from './object-store.ts';
export { Repository, backupId, databaseId } from './repository.ts';
export type * from './manifest.ts';
export { compareBackups } from './order.ts';
export { objectsOf, pruneBackups } from './prune.ts';
export { verifyBackup } from './verify.ts';
export { ChainChecker, reachOf, type Chain, type Gap } from './chain.ts';
export { isDamage } from './object-store.ts';
