import type { FileSystem } from '../fs/file-system.ts';
import { DiskAccount } from './disk-account.ts';
import { DiskLedger } from './disk-ledger.ts';

const unwatchedLedgers = new WeakMap<FileSystem, DiskLedger>();

/** Returns the account of the disk that holds `folder`. Outside a server, the file system counts as one disk. */
export function diskAccountOf(fs: FileSystem, folder: string): DiskAccount {
  const watched = fs.accountOf?.(folder);
  if (watched !== undefined) return watched;
  const ledger = unwatchedLedgers.getOrInsertComputed(
    fs,
    () => new DiskLedger(DiskLedger.allocate(1)),
  );
  return new DiskAccount(ledger, 0, {
    freeBytes: () => fs.freeBytes?.(folder) ?? Infinity,
    totalBytes: () => 0,
  });
}
