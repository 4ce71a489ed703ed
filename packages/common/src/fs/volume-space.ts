/** Reads the size and the free space of a file system. */
import fs from 'node:fs';

/** In bytes. */
export interface VolumeSpace {
  readonly totalBytes: number;
  /** What a user other than root may take. It takes no account of that user's quota. */
  readonly freeBytes: number;
}

/** The result of `statfs`. Node.js has `frsize` from 26.1 on. */
export interface BlockCounts {
  readonly blocks: number;
  readonly bavail: number;
  readonly bsize: number;
  readonly frsize?: number;
}

/** Blocks are counted in units of `frsize`. On virtiofs, `bsize` is the much larger size of a transfer. */
export function volumeSpaceOf({ blocks, bavail, bsize, frsize = 0 }: BlockCounts): VolumeSpace {
  const blockBytes = frsize > 0 ? frsize : bsize;
  return { totalBytes: blocks * blockBytes, freeBytes: bavail * blockBytes };
}

/** Blocks while the disk hangs. */
export function readVolumeSpaceSync(path: string): VolumeSpace {
  return volumeSpaceOf(fs.statfsSync(path));
}

/** Waits for the disk on another thread. */
export async function readVolumeSpace(path: string): Promise<VolumeSpace> {
  return volumeSpaceOf(await fs.promises.statfs(path));
}
