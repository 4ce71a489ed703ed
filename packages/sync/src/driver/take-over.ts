/**
 * The marker file that orders a forced takeover. It is an empty file next to the state file, and is
 * removed once the takeover's new term (see core/epoch.ts) is durable. A crash before the removal
 * only repeats the takeover.
 */
import type { FileSystem } from '@tdnode/common';

const ORDER_FILE = 'take-over';

/** Makes the replica in `folder` take over its group when it is next opened. */
export function orderTakeOver(fs: FileSystem, folder: string): void {
  fs.open(`${folder}/${ORDER_FILE}`, 'create').close();
  fs.syncFolder(folder);
}

/** Whether a takeover is pending for the replica in `folder`. */
export function isTakeOverRequested(fs: FileSystem, folder: string): boolean {
  return fs.exists(`${folder}/${ORDER_FILE}`);
}

/** Removes the marker, if any, after the takeover is durable. */
export function endTakeOver(fs: FileSystem, folder: string): void {
  if (!isTakeOverRequested(fs, folder)) return;
  fs.unlink(`${folder}/${ORDER_FILE}`);
  fs.syncFolder(folder);
}
