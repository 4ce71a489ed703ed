/** Ownership and permissions of the files that the server and the offline commands write. */
import { statSync } from 'node:fs';

/**
 * If running as root, switches to the folder's owner. Operators run `taosd --repair` as root, and a
 * root-owned file among the service's files would keep it from starting.
 */
export function becomeOwnerOf(folder: string): void {
  const owner = statSync(folder, { throwIfNoEntry: false });
  if (owner === undefined || owner.uid === 0 || process.getuid?.() !== 0) return;
  process.setgroups?.([owner.gid]);
  process.setgid?.(owner.gid);
  process.setuid?.(owner.uid);
}

/** No write access for the group and no access for others: 640 for files, 750 for folders. */
const PRIVATE_MASK = 0o027;

/**
 * Tightens the umask, so that only the owner and the group can read new data files, password hashes
 * and logs.
 */
export function restrictUmask(): void {
  process.umask(process.umask(PRIVATE_MASK) | PRIVATE_MASK);
}
